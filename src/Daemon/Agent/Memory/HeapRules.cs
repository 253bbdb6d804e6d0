namespace Consul.Fast.Daemon.Agent.Memory;

/// <summary>What is to be done about the heap.</summary>
internal enum HeapAction
{
    Nothing,

    /// <summary>Collect in the background.</summary>
    Collect,

    /// <summary>The same, unless the collector finds so many holes that it pauses all threads to close them.</summary>
    CollectOrCompact,

    /// <summary>Compact the heap and give the free memory back to the system. All threads are paused meanwhile.</summary>
    Trim,
}

/// <summary>
/// Decides when memory that was needed once goes back to the system. The collector runs when something is allocated: an agent
/// whose data was deleted allocates little, and would keep its largest size for ever. The first look follows the start, the
/// others are evenly spaced. Not thread safe.
/// </summary>
internal sealed class HeapRules
{
    /// <summary>Waste below this is not worth a pause.</summary>
    internal const long WasteMin = 64L << 20;

    /// <summary>Moving takes about a millisecond for each MiB in use; beyond this a leader's followers might notice.</summary>
    internal const long TrimLiveMax = 256L << 20;

    /// <summary>An agent that uses more of a core has requests that would wait for a trim. Reads allocate too little to show.</summary>
    internal const double BusyShare = 0.01;

    /// <summary>A busy agent is paused only when it wastes so many times the bytes in use.</summary>
    internal const int BusyWasteFactor = 2;

    /// <summary>For each such part in use another minute passes between collections: they cost below a hundredth of a core.</summary>
    internal const long BytesPerMinute = 512L << 20;

    /// <summary>Up to this much in use, a trim takes a few milliseconds.</summary>
    internal const long RestLiveMax = 8L << 20;

    /// <summary>An agent that allocates less between two looks is at rest; it is worth a pause when so much has gathered.</summary>
    internal const long RestBytes = 512L << 10;

    /// <summary>A start allocates less unless it reads a large state.</summary>
    internal const long StartBytes = 16L << 20;

    private long _allocated;
    private long _allocatedAtTrim;
    private int _fullCollections;
    private TimeSpan _sinceFull;
    private TimeSpan _cpu;

    /// <param name="elapsed">Time since the look before.</param>
    public HeapAction Look(HeapState heap, TimeSpan elapsed)
    {
        long allocated = heap.Allocated - _allocated;
        bool isQuiet = allocated < (_allocated == 0 ? StartBytes : RestBytes);
        bool isBusy = heap.Cpu - _cpu > elapsed * BusyShare;
        (_allocated, _cpu) = (heap.Allocated, heap.Cpu);
        _sinceFull = heap.FullCollections == _fullCollections ? _sinceFull + elapsed : TimeSpan.Zero;
        _fullCollections = heap.FullCollections;
        if (isQuiet && heap.Live <= RestLiveMax && heap.Committed <= WasteMin) return TrimWhenIdle(heap.Allocated);
        long waste = heap.Committed - heap.Live;
        bool isWorthAPause = waste > Math.Max(WasteMin, isBusy ? BusyWasteFactor * heap.Live : heap.Live);
        // Under load the free memory is needed soon.
        if (isWorthAPause && heap.Live <= TrimLiveMax && allocated < waste / 4) return HeapAction.Trim;
        // What was deleted shows only after a collection.
        bool isDue = _sinceFull >= TimeSpan.FromMinutes(1 + (heap.Live / BytesPerMinute));
        if (!isDue || heap.Committed <= WasteMin) return HeapAction.Nothing;
        return isWorthAPause ? HeapAction.CollectOrCompact : HeapAction.Collect;
    }

    private HeapAction TrimWhenIdle(long allocated)
    {
        if (allocated - _allocatedAtTrim < RestBytes) return HeapAction.Nothing;
        _allocatedAtTrim = allocated;
        return HeapAction.Trim;
    }
}
