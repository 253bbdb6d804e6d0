namespace Consul.Fast.Daemon.Agent.Memory;

/// <summary>The action to take after a heap check.</summary>
internal enum HeapAction
{
    Nothing,

    /// <summary>Run a background GC.</summary>
    Collect,

    /// <summary>Compact the heap and return free memory to the OS. Pauses all threads.</summary>
    Trim,
}

/// <summary>
/// Decides when to return unused memory to the OS. The GC is triggered by allocation, so an agent that allocates little after its data is
/// deleted would otherwise stay at its peak size forever. The first check runs right after startup, and later checks run at a fixed
/// interval. Not thread safe.
/// </summary>
/// <param name="heartbeatTimeout">Raft's heartbeat timeout. A trim pauses the agent for at most a quarter of it.</param>
internal sealed class HeapRules(TimeSpan heartbeatTimeout)
{
    /// <summary>Less unused memory than this is not worth a GC pause.</summary>
    internal const long WasteMin = 64L << 20;

    /// <summary>A compaction pauses all threads for up to this many milliseconds per live MiB.</summary>
    internal const int PauseMillisecondsPerMiB = 4;

    /// <summary>The longest pause for a trim, however long the heartbeat timeout, because requests and gossip also wait.</summary>
    internal const int PauseMillisecondsMax = 1000;

    /// <summary>
    /// The fraction of a core above which an agent is busy, so a trim would delay requests. Reads allocate too little to be detected by
    /// allocation.
    /// </summary>
    internal const double BusyShare = 0.01;

    /// <summary>A busy agent is paused only when its unused memory exceeds this multiple of the live bytes.</summary>
    internal const int BusyWasteFactor = 2;

    /// <summary>The GC interval grows by one minute for this many live bytes, which keeps the cost below 1% of a core.</summary>
    internal const long BytesPerMinute = 512L << 20;

    /// <summary>Up to this live heap size, a trim takes a few milliseconds.</summary>
    internal const long RestLiveMax = 8L << 20;

    /// <summary>
    /// An agent that allocates less than this between two checks is idle. An idle agent is trimmed once it has allocated this much since
    /// the last trim.
    /// </summary>
    internal const long RestBytes = 512L << 10;

    /// <summary>Startup allocates less than this, unless it loads a large state.</summary>
    internal const long StartBytes = 16L << 20;

    /// <summary>Up to this live heap size, a trim is short enough for a busy agent.</summary>
    internal const long SmallLiveMax = 16L << 20;

    /// <summary>Less unused memory or growth than this is not worth a GC, however small the heap.</summary>
    internal const long SmallWasteMin = 16L << 20;

    /// <summary>Up to this committed size, a background GC is cheap enough to run under load.</summary>
    internal const long SmallCommittedMax = 128L << 20;

    /// <summary>The largest live size for a trim. A larger heap shrinks only by the regions that a background GC empties.</summary>
    private readonly long _trimLiveMax =
        (long)(Math.Min(heartbeatTimeout.TotalMilliseconds / 4, PauseMillisecondsMax) / PauseMillisecondsPerMiB) << 20;

    private long _allocated;
    private long _allocatedAtTrim;
    private int _fullCollections;
    private TimeSpan _sinceFull;
    private TimeSpan _cpu;

    /// <summary>The smallest committed size since the last forced GC.</summary>
    private long _baseline;

    /// <summary>Whether the previous check forced a GC, so that the live size no longer includes old garbage.</summary>
    private bool _hasCollected;

    /// <param name="elapsed">Time since the previous check.</param>
    public HeapAction Evaluate(HeapState heap, TimeSpan elapsed)
    {
        _baseline = Math.Min(_baseline, heap.Committed);
        HeapAction action = Decide(heap, elapsed);
        if (action != HeapAction.Nothing) _baseline = action == HeapAction.Trim ? heap.Live : heap.Committed;
        _hasCollected = action == HeapAction.Collect;
        return action;
    }

    private HeapAction Decide(HeapState heap, TimeSpan elapsed)
    {
        long allocated = heap.Allocated - _allocated;
        // Load that triggers no full GC lives in the young generations, and does not reuse the old generations' free memory.
        bool isSettled = heap.FullCollections - _fullCollections <= (_hasCollected ? 1 : 0);
        bool isQuiet = allocated < (_allocated == 0 ? StartBytes : RestBytes);
        bool isBusy = heap.Cpu - _cpu > elapsed * BusyShare;
        (_allocated, _cpu) = (heap.Allocated, heap.Cpu);
        _sinceFull = heap.FullCollections == _fullCollections ? _sinceFull + elapsed : TimeSpan.Zero;
        _fullCollections = heap.FullCollections;
        if (isQuiet && heap.Live <= RestLiveMax && heap.Committed <= WasteMin) return TrimWhenIdle(heap.Allocated);
        long waste = heap.Committed - heap.Live;
        bool justifiesPause = waste > Math.Max(WasteMin, isBusy ? BusyWasteFactor * heap.Live : heap.Live);
        // Don't trim under load, because the free memory will be needed again soon.
        if (justifiesPause && heap.Live <= _trimLiveMax && allocated < waste / 4) return HeapAction.Trim;
        if (isSettled && _hasCollected && heap.Live <= SmallLiveMax && waste > SmallWasteMin) return HeapAction.Trim;
        if (isSettled && HasPeaked(heap, allocated)) return HeapAction.Collect;
        // Deleted data shows up as free memory only after a GC.
        bool isDue = _sinceFull >= TimeSpan.FromMinutes(1 + (heap.Live / BytesPerMinute));
        return isDue && heap.Committed > WasteMin ? HeapAction.Collect : HeapAction.Nothing;
    }

    /// <summary>Returns whether the heap has grown by half, and a GC can now measure how much of that growth is still live.</summary>
    private bool HasPeaked(HeapState heap, long allocated) =>
        heap.Committed - _baseline > Math.Max(SmallWasteMin, _baseline / 2)
        && (heap.Committed <= SmallCommittedMax || allocated < heap.Committed / 4);

    private HeapAction TrimWhenIdle(long allocated)
    {
        if (allocated - _allocatedAtTrim < RestBytes) return HeapAction.Nothing;
        _allocatedAtTrim = allocated;
        return HeapAction.Trim;
    }
}
