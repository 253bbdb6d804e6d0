using System.Buffers;
using System.Runtime.InteropServices;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Net.Buffers;

/// <summary>
/// A pool of fixed-size pinned blocks, which the kernel can access in place and the GC never moves. Thread safe. Blocks are reused in LIFO
/// order for cache locality. Idle blocks beyond the retained count are released to the OS, so a burst of large responses uses memory only
/// while it lasts.
/// </summary>
/// <remarks>
/// Requests above the block size are served from the large pool or <see cref="BufferPool"/>, so callers need not know the block size.
/// Blocks are not cleared: never send more of a block than was written.
/// </remarks>
/// <param name="blockSize">Block size in bytes.</param>
/// <param name="retainedMax">Number of free blocks that are never trimmed.</param>
/// <param name="time">The clock used for trimming; defaults to the system clock.</param>
public sealed class PinnedBlockPool(
    int blockSize = PinnedBlockPool.SmallBlock, int retainedMax = PinnedBlockPool.DefaultRetained, TimeProvider? time = null)
    : MemoryPool<byte>
{
    /// <summary>One page, enough for a small message or a single stream.</summary>
    public const int SmallBlock = 4096;

    /// <summary>The size of one read or write system call on a busy connection.</summary>
    public const int LargeBlock = 64 * 1024;

    /// <summary>Excess blocks are released after being idle for one to two of these intervals.</summary>
    public static readonly TimeSpan TrimInterval = TimeSpan.FromSeconds(5);

    private const int DefaultRetained = 1024;

    private readonly Lock _gate = new();
    private readonly Stack<Block> _free = [];

    /// <summary>The minimum free count since the last trim, which is the number of blocks that stayed idle.</summary>
    private int _leastRetained;
    private bool _isTrimming;
    private ITimer? _timer;
    private int _outstanding;

    /// <summary>The process-wide pool of 4 KiB blocks.</summary>
    public static PinnedBlockPool Small { get; } = new();

    /// <summary>The process-wide pool of 64 KiB blocks.</summary>
    public static PinnedBlockPool Large { get; } = new(LargeBlock, 32);

    /// <summary>Number of free blocks currently in the pool.</summary>
    internal int Retained => _free.Count;

    /// <summary>Blocks rented and not returned.</summary>
    public int Outstanding => Volatile.Read(ref _outstanding);

    public override int MaxBufferSize => blockSize;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        if (minBufferSize > blockSize)
            return minBufferSize <= LargeBlock && this != Large ? Large.Rent() : BufferPool.Shared.RentMemory(minBufferSize);
        lock (_gate)
        {
            _outstanding++;
            if (_free.TryPop(out Block? block))
            {
                _leastRetained = Math.Min(_leastRetained, _free.Count);
                block.Rent();
                return block;
            }
        }

        return new Block(this, GC.AllocateUninitializedArray<byte>(blockSize, pinned: true));
    }

    protected override void Dispose(bool disposing)
    {
        // Blocks are managed memory, so the GC reclaims any that are still rented.
        _timer?.Dispose();
    }

    private void Return(Block block)
    {
        lock (_gate)
        {
            _outstanding--;
            _free.Push(block);
            if (!_isTrimming) ScheduleTrim();
        }
    }

    private void ScheduleTrim()
    {
        _isTrimming = _free.Count > retainedMax;
        if (!_isTrimming) return;
        _timer ??= (time ?? TimeProvider.System).CreateTimer(
            static state => ((PinnedBlockPool)state!).Trim(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _leastRetained = _free.Count;
        _timer.Change(TrimInterval, Timeout.InfiniteTimeSpan);
    }

    private void Trim()
    {
        List<Block> unused = [];
        lock (_gate)
        {
            while (unused.Count < _leastRetained - retainedMax) unused.Add(_free.Pop());
            ScheduleTrim();
        }

        foreach (Block block in unused) block.Discard();
    }

    private sealed class Block(PinnedBlockPool pool, byte[] array) : IMemoryOwner<byte>
    {
        private int _returned;

        public Memory<byte> Memory { get; } = MemoryMarshal.CreateFromPinnedArray(array, 0, array.Length);

        public void Rent() => Volatile.Write(ref _returned, 0);

        /// <summary>Permanently releases the memory of an unused block.</summary>
        public void Discard() => CurrentPlatform.Processes.ReleasePages(array);

        public void Dispose()
        {
            // A block with two owners would corrupt the data that both send, so fail instead.
            if (Interlocked.Exchange(ref _returned, 1) != 0) throw new InvalidOperationException("A pooled block was returned twice.");
            pool.Return(this);
        }
    }
}
