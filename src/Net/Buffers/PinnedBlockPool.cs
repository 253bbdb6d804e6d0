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

    private readonly FreeList<Block> _free = new(retainedMax, time, static block => block.Discard());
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
        Interlocked.Increment(ref _outstanding);
        if (!_free.TryTake(out Block? block)) return new Block(this, BufferMemory.Allocate(blockSize, pinned: true));
        block.Rent();
        return block;
    }

    protected override void Dispose(bool disposing)
    {
        // Blocks are managed memory, so the GC reclaims any that are still rented.
        _free.Dispose();
    }

    private void Return(Block block)
    {
        _free.Return(block);
        Interlocked.Decrement(ref _outstanding);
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
