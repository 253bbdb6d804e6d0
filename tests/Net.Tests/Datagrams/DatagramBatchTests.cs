using System.Buffers;
using System.Net;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Datagrams;

namespace Consul.Fast.Net.Tests.Datagrams;

public sealed class DatagramBatchTests
{
    private static readonly PeerAddress Anyone = PeerAddress.From(IPAddress.Loopback, 1);

    [Theory]
    [InlineData(1, 1)]
    [InlineData(32, 1472)]
    [InlineData(32, DatagramBatch.LargestDatagram)]
    [InlineData(DatagramBatch.CapacityMax, 63)]
    [InlineData(100, 64)]
    public void Slots_do_not_overlap_and_all_blocks_are_returned(int capacity, int slotBytes)
    {
        var pool = new PinnedBlockPool(PinnedBlockPool.LargeBlock);
        Fill(pool, capacity, slotBytes);
        Assert.Equal(0, pool.Outstanding);
        // The batch also works with a pool of small blocks and with a pool that has no meaningful maximum block size.
        var small = new PinnedBlockPool();
        Fill(small, capacity, slotBytes);
        Assert.Equal(0, small.Outstanding);
        Fill(MemoryPool<byte>.Shared, capacity, slotBytes);
    }

    [Fact]
    public void Small_slots_share_blocks_that_are_rented_when_needed()
    {
        var pool = new PinnedBlockPool(PinnedBlockPool.LargeBlock);
        using var batch = new DatagramBatch(pool, capacity: 512, slotBytes: 1472);
        Assert.Equal(0, pool.Outstanding);
        for (int i = 0; i < 32; i++) batch.Append(Anyone, 1472);
        for (int i = 0; i < 32; i++) batch.Payload(i).Clear();
        Assert.Equal(1, pool.Outstanding);
    }

    [Fact]
    public void Append_rejects_a_full_batch_or_oversized_datagram()
    {
        using var batch = new DatagramBatch(PinnedBlockPool.Small, capacity: 2, slotBytes: 10);
        Assert.False(batch.TryAppend(Anyone, new byte[11]));
        Assert.True(batch.TryAppend(Anyone, new byte[10]));
        Assert.Throws<ArgumentOutOfRangeException>(() => batch.Append(Anyone, 11));
        Assert.Throws<ArgumentOutOfRangeException>(() => batch.Append(Anyone, -1));
        Assert.True(batch.TryAppend(Anyone, []));
        Assert.False(batch.TryAppend(Anyone, []));
        Assert.Throws<ArgumentOutOfRangeException>(() => batch.Append(Anyone, 0));
        Assert.Throws<ArgumentOutOfRangeException>(() => batch[2].Length);
        batch.Clear();
        Assert.Throws<ArgumentOutOfRangeException>(() => batch[0].Length);
    }

    [Fact]
    public void Reading_a_disposed_batch_throws()
    {
        var batch = new DatagramBatch(PinnedBlockPool.Small, capacity: 1, slotBytes: 10);
        batch.TryAppend(Anyone, "x"u8);
        batch.Dispose();
        batch.Dispose();
        Assert.Throws<ObjectDisposedException>(() => batch.Payload(0).Length);
    }

    private static void Fill(MemoryPool<byte> pool, int capacity, int slotBytes)
    {
        using var batch = new DatagramBatch(pool, capacity, slotBytes);
        for (int i = 0; i < capacity; i++)
        {
            Assert.Equal(slotBytes, batch.NextSlot.Length);
            batch.NextSlot.Fill((byte)i);
            batch.Append(Anyone, slotBytes);
        }

        Assert.True(batch.IsFull);
        for (int i = 0; i < capacity; i++) Assert.Equal(-1, batch.Payload(i).IndexOfAnyExcept((byte)i));
    }
}
