using System.Buffers;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Net.Tests.Buffers;

public sealed class PinnedBlockPoolTests
{
    private const int Retained = 2;

    private readonly TimerCountingTime _time = new();

    [Fact]
    public void Burst_blocks_are_retained_while_they_are_reused()
    {
        PinnedBlockPool pool = NewPool();
        for (int i = 0; i < 4; i++)
        {
            Burst(pool, 10);
            _time.Advance(PinnedBlockPool.TrimInterval);
        }

        Assert.Equal(10, pool.Retained);
        Assert.Equal(0, pool.Outstanding);
    }

    [Fact]
    public void Unused_blocks_are_trimmed_to_the_retained_minimum()
    {
        PinnedBlockPool pool = NewPool();
        Burst(pool, 10);
        _time.Advance(PinnedBlockPool.TrimInterval);
        Burst(pool, 4);
        _time.Advance(PinnedBlockPool.TrimInterval);
        Assert.Equal(6, pool.Retained);
        _time.Advance(PinnedBlockPool.TrimInterval);
        Assert.Equal(Retained, pool.Retained);
        Assert.Equal(0, _time.PendingTimers);
        Burst(pool, 10);
        Assert.Equal(1, _time.PendingTimers);
    }

    [Fact]
    public void Blocks_are_reused_in_LIFO_order()
    {
        PinnedBlockPool pool = NewPool();
        (IMemoryOwner<byte> first, IMemoryOwner<byte> last) = (pool.Rent(), pool.Rent());
        first.Dispose();
        last.Dispose();
        Assert.Equal([last, first], [pool.Rent(), pool.Rent()]);
    }

    [Fact]
    public void Pool_at_the_retained_minimum_arms_no_timer()
    {
        PinnedBlockPool pool = NewPool();
        Burst(pool, Retained);
        Assert.Equal(0, _time.PendingTimers);
        Assert.Equal(Retained, pool.Retained);
    }

    [Fact]
    public void Concurrent_trimming_neither_leaks_nor_duplicates_blocks()
    {
        PinnedBlockPool pool = NewPool();
        Parallel.For(0, 4, worker =>
        {
            for (int i = 0; i < 2_000; i++)
            {
                IMemoryOwner<byte>[] rented = [.. Enumerable.Range(0, 1 + (i % 5)).Select(_ => pool.Rent())];
                foreach (IMemoryOwner<byte> block in rented) block.Memory.Span.Fill((byte)worker);
                if (worker == 0) _time.Advance(PinnedBlockPool.TrimInterval);
                Assert.All(rented, block => Assert.Equal(-1, block.Memory.Span.IndexOfAnyExcept((byte)worker)));
                foreach (IMemoryOwner<byte> block in rented) block.Dispose();
            }
        });
        Assert.Equal(0, pool.Outstanding);
        for (int i = 0; i < 2; i++) _time.Advance(PinnedBlockPool.TrimInterval);
        Assert.InRange(pool.Retained, 0, Retained);
    }

    [Fact]
    public void Releasing_pages_leaves_adjacent_arrays_intact()
    {
        byte[][] arrays = [NewArray(), NewArray(), NewArray()];
        foreach (byte[] array in arrays) Array.Fill(array, (byte)1);
        CurrentPlatform.Processes.ReleasePages(arrays[1]);
        if (OperatingSystem.IsLinux()) Assert.Equal(0, arrays[1][PinnedBlockPool.LargeBlock / 2]);
        Assert.All([arrays[0], arrays[2]], static array => Assert.Equal(-1, array.AsSpan().IndexOfAnyExcept((byte)1)));
        Array.Fill(arrays[1], (byte)2);
        GC.Collect();
        Assert.Equal(-1, arrays[1].AsSpan().IndexOfAnyExcept((byte)2));
        CurrentPlatform.Processes.ReleasePages(NewArray(0));
    }

    private static byte[] NewArray(int length = PinnedBlockPool.LargeBlock) =>
        GC.AllocateUninitializedArray<byte>(length, pinned: true);

    private PinnedBlockPool NewPool() => new(PinnedBlockPool.LargeBlock, Retained, _time);

    private static void Burst(PinnedBlockPool pool, int blocks)
    {
        IMemoryOwner<byte>[] rented = [.. Enumerable.Range(0, blocks).Select(_ => pool.Rent())];
        foreach (IMemoryOwner<byte> block in rented) block.Dispose();
    }
}
