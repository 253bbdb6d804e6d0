using System.Buffers;
using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Buffers;

/// <summary>
/// Blocks of one size in pinned memory: the kernel reads and writes them in place and the collector never moves them. Thread safe.
/// The block that came back last goes out first: it is still in the cache. Those beyond a number that stay unused for a while are given
/// back to the system, so that a burst of huge answers costs memory only as long as it lasts.
/// </summary>
/// <remarks>
/// A request above the block size is served with a large block, or from the shared array pool, so that callers need not know the
/// size. A block is not cleared: never send more of it than was written.
/// </remarks>
/// <param name="blockSize">Bytes of a block.</param>
/// <param name="retainedMax">Blocks kept for good.</param>
/// <param name="time">The clock of the trimming; the system's by default.</param>
public sealed class PinnedBlockPool(
    int blockSize = PinnedBlockPool.SmallBlock, int retainedMax = PinnedBlockPool.DefaultRetained, TimeProvider? time = null)
    : MemoryPool<byte>
{
    /// <summary>A page: what a small message or one stream needs.</summary>
    public const int SmallBlock = 4096;

    /// <summary>What one system call moves: a connection's reads and writes under load.</summary>
    public const int LargeBlock = 64 * 1024;

    /// <summary>A block beyond the kept ones goes once it was not needed for this long, or twice as long at most.</summary>
    public static readonly TimeSpan TrimInterval = TimeSpan.FromSeconds(5);

    private const int DefaultRetained = 1024;

    private readonly Lock _gate = new();
    private readonly Stack<Block> _free = [];

    /// <summary>Fewest free blocks since the last trimming: so many were of no use.</summary>
    private int _leastRetained;
    private bool _isTrimming;
    private ITimer? _timer;
    private int _outstanding;

    /// <summary>4 KiB blocks for the whole process.</summary>
    public static PinnedBlockPool Small { get; } = new();

    /// <summary>64 KiB blocks for the whole process.</summary>
    public static PinnedBlockPool Large { get; } = new(LargeBlock, 128);

    /// <summary>Free blocks that are kept at the moment.</summary>
    internal int Retained => _free.Count;

    /// <summary>Blocks rented and not returned.</summary>
    public int Outstanding => Volatile.Read(ref _outstanding);

    public override int MaxBufferSize => blockSize;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        if (minBufferSize > blockSize) return minBufferSize <= LargeBlock && this != Large ? Large.Rent() : Shared.Rent(minBufferSize);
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
        // Blocks are plain memory: one that is still rented goes to the garbage collector.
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

        /// <summary>Frees the memory of an unused block for good.</summary>
        public void Discard() => UnusedPages.Release(array);

        public void Dispose()
        {
            // A block in the hands of two owners corrupts what either sends; better no answer than a wrong one.
            if (Interlocked.Exchange(ref _returned, 1) != 0) throw new InvalidOperationException("A pooled block was returned twice.");
            pool.Return(this);
        }
    }
}
