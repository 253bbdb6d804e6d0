using Consul.Fast.Daemon.Cache.Core;

namespace Consul.Fast.Daemon.Tests.Cache;

public sealed class ChangeBufferTests
{
    private readonly ChangeBuffer<string> _buffer = new(maxCount: 3, maxBytes: 100, floor: 5);

    [Fact]
    public void Reader_gets_the_changes_after_its_position()
    {
        _buffer.Add(("a", 10UL, 1L), ("b", 20UL, 1L));
        Assert.Equal(["a", "b", "b", null], new ulong[] { 5, 10, 19, 20 }.Select(_buffer.FindAfter));
        Assert.Equal(["a", "b"], _buffer.CopyAfter(9));
        Assert.Equal((5UL, 20UL), (_buffer.Floor, _buffer.End));
    }

    [Theory]
    [InlineData(1, 10UL)]
    [InlineData(50, 20UL)]
    [InlineData(500, 30UL)]
    public void Eviction_raises_the_floor(long bytesEach, ulong floor)
    {
        for (ulong end = 10; end <= 40; end += 10) _buffer.Add(($"{end}", end, bytesEach));
        Assert.Equal((floor, $"{floor + 10}"), (_buffer.Floor, _buffer.FindAfter(0)));
    }

    [Fact]
    public void Changes_that_arrive_together_are_retained_beyond_the_limits()
    {
        _buffer.Add(("old", 6UL, 1L));
        _buffer.Add(("a", 7UL, 90L), ("b", 8UL, 90L), ("c", 9UL, 90L), ("d", 10UL, 90L));
        Assert.Equal(["a", "b", "c", "d"], _buffer.CopyAfter(0));
    }

    [Fact]
    public void Removed_changes_no_longer_count_against_the_limit()
    {
        _buffer.Add(("a", 10UL, 90L), ("b", 20UL, 5L));
        _buffer.RemoveThrough(15);
        _buffer.Add(("c", 30UL, 90L));
        Assert.Equal(10UL, _buffer.Floor);
        _buffer.Reset(2);
        _buffer.Add(("d", 3UL, 50L));
        _buffer.Add(("e", 4UL, 50L));
        Assert.Equal((2UL, "d"), (_buffer.Floor, _buffer.FindAfter(2)));
    }
}
