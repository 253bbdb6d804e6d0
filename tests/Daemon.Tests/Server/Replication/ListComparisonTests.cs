using Consul.Fast.Daemon.Server.Replication;

namespace Consul.Fast.Daemon.Tests.Server.Replication;

public sealed class ListComparisonTests
{
    [Fact]
    public void Lists_are_compared_by_id_and_content()
    {
        ListedObject[] here = [Item("a", 1), Item("b", 1), Item("c", 1), Item("gone", 1), Item("", 1)];
        ListedObject[] there = [Item("new", 1), Item("c", 2), Item("b", 2), Item("a", 1), Item("", 1)];
        var comparison = ListComparison.Create(here, there);
        Assert.Equal(["gone"], comparison.Deleted);
        Assert.Equal(["b", "c", "new"], comparison.Changed);
    }

    /// <summary>For any two lists, applying the diff makes them equal, and a second diff is empty.</summary>
    [Fact]
    public void Applying_a_comparison_makes_lists_the_same()
    {
        var random = new Random(11);
        for (int round = 0; round < 500; round++)
        {
            Dictionary<string, ListedObject> here = Some(), there = Some();
            var comparison = ListComparison.Create(here.Values, there.Values);
            foreach (string id in comparison.Deleted) Assert.True(here.Remove(id));
            foreach (string id in comparison.Changed) here[id] = there[id];
            Assert.Equal(there.Keys.Order(), here.Keys.Order());
            Assert.All(there, pair => Assert.Equal(pair.Value.Hash, here[pair.Key].Hash));
            var again = ListComparison.Create(here.Values, there.Values);
            Assert.Empty(again.Deleted.Concat(again.Changed));
        }

        Dictionary<string, ListedObject> Some() => Enumerable.Range(0, random.Next(12))
            .Select(_ => Item($"{random.Next(12)}", (byte)random.Next(3)))
            .DistinctBy(static item => item.Id).ToDictionary(static item => item.Id);
    }

    private static ListedObject Item(string id, byte content) => new(id, [content]);
}
