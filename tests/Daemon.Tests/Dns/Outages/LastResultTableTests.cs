using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Dns.Outages;

namespace Consul.Fast.Daemon.Tests.Dns.Outages;

public sealed class LastResultTableTests
{
    private readonly LastResultTable _table = new(100);

    [Fact]
    public void Limit_evicts_the_oldest_result_and_an_oversized_one_only_its_predecessor()
    {
        foreach (char name in "abcad") _table.Set(Key(name), new LastResult("", 30, 0, default));
        Assert.Equal("acd", ListNames());
        _table.Set(Key('a'), new LastResult("", 51, 0, default));
        Assert.Equal("cd", ListNames());
    }

    [Fact]
    public void Overtaken_reply_is_ignored()
    {
        _table.Set(Key('a'), new LastResult("new", 1, ReadAt: 2, default));
        _table.Set(Key('a'), new LastResult("old", 1, ReadAt: 1, default));
        Assert.Equal("new", _table.Find(Key('a'))?.Value);
    }

    [Fact]
    public void Overtaken_reply_does_not_undo_a_denial()
    {
        _table.Set(Key('a'), new LastResult("", 1, ReadAt: 1, default));
        _table.Invalidate(Key('a'), readAt: 3);
        _table.Set(Key('a'), new LastResult("", 1, ReadAt: 2, default));
        Assert.Empty(ListNames());
        _table.Set(Key('a'), new LastResult("", 1, ReadAt: 4, default));
        Assert.Equal("a", ListNames());
    }

    private static CacheKey Key(char name) => new("", "", "", $"{name}", "");

    private string ListNames() => string.Concat("abcd".Where(name => _table.Find(Key(name)) is not null));
}
