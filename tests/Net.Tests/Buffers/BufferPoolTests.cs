using System.Buffers;
using Consul.Fast.Net.Buffers;

namespace Consul.Fast.Net.Tests.Buffers;

public sealed class BufferPoolTests
{
    private const int Large = 2 * BufferPool.SmallMax;
    private const int RetainedMax = 16 * Large;

    private readonly TimerCountingTime _time = new();
    private readonly BufferPool _pool;

    public BufferPoolTests() => _pool = new BufferPool(_time, RetainedMax);

    [Fact]
    public void Released_arrays_stay_available_up_to_the_reserved_size()
    {
        var pool = new BufferPool(_time, reservedBytesMax: Large);
        byte[][] arrays = [pool.Rent(Large), pool.Rent(Large)];
        foreach (byte[] array in arrays) pool.Return(array);
        for (int i = 0; i < 2; i++) _time.Advance(BufferPool.TrimInterval);
        Assert.Equal(0, pool.RetainedBytes);
        Assert.Equal(2 * Large, pool.Rent(2 * Large).Length);
        Assert.Same(arrays[0], pool.Rent(Large));
        Assert.NotSame(arrays[1], pool.Rent(Large));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(BufferPool.SmallMax, BufferPool.SmallMax)]
    [InlineData(BufferPool.SmallMax + 1, Large)]
    [InlineData(Large, Large)]
    [InlineData(Large + 1, 2 * Large)]
    public void Lengths_are_rounded_up_to_a_power_of_two(int requested, int expected)
    {
        byte[] array = _pool.Rent(requested);
        Assert.Equal(expected, array.Length);
        _pool.Return(array);
        Assert.Equal(expected > BufferPool.SmallMax ? expected : 0, _pool.RetainedBytes);
    }

    [Fact]
    public void Array_is_reused_only_for_its_size_and_cleared_on_request()
    {
        byte[] array = _pool.Rent(Large);
        array[0] = 1;
        _pool.Return(array, clearArray: true);
        Assert.NotSame(array, _pool.Rent(2 * Large));
        Assert.Same(array, _pool.Rent(Large - 1));
        Assert.Equal(0, array[0]);
        Assert.NotSame(array, _pool.Rent(Large));
    }

    [Fact]
    public void Only_idle_arrays_are_released()
    {
        Burst(10);
        _time.Advance(BufferPool.TrimInterval);
        Assert.Equal(10 * Large, _pool.RetainedBytes);
        Burst(4);
        _time.Advance(BufferPool.TrimInterval);
        Assert.Equal(4 * Large, _pool.RetainedBytes);
        _time.Advance(BufferPool.TrimInterval);
        Assert.Equal(0, _pool.RetainedBytes);
        Assert.Equal(0, _time.PendingTimers);
        Burst(1);
        Assert.Equal(1, _time.PendingTimers);
    }

    [Fact]
    public void Retained_bytes_are_bounded()
    {
        Burst(20);
        Assert.Equal(RetainedMax, _pool.RetainedBytes);
    }

    [Fact]
    public void Lease_returns_its_array_once()
    {
        IMemoryOwner<byte> lease = _pool.RentMemory(Large);
        Assert.Equal(Large, lease.Memory.Length);
        lease.Dispose();
        lease.Dispose();
        Assert.Equal(Large, _pool.RetainedBytes);
        Assert.Throws<ObjectDisposedException>(() => lease.Memory);
    }

    [Fact]
    public void Trimming_never_touches_a_rented_array() => Parallel.For(1, 5, worker =>
    {
        for (int i = 0; i < 200; i++)
        {
            byte[][] rented = [.. Enumerable.Range(0, 1 + (i % 5)).Select(_ => _pool.Rent(Large))];
            foreach (byte[] array in rented) Array.Fill(array, (byte)worker);
            if (worker == 1) _time.Advance(BufferPool.TrimInterval);
            Assert.All(rented, array => Assert.Equal(-1, array.AsSpan().IndexOfAnyExcept((byte)worker)));
            foreach (byte[] array in rented) _pool.Return(array);
        }
    });

    private void Burst(int arrays)
    {
        byte[][] rented = [.. Enumerable.Range(0, arrays).Select(_ => _pool.Rent(Large))];
        foreach (byte[] array in rented) _pool.Return(array);
    }
}
