using Consul.Fast.Gossip.Core.Broadcasts;

namespace Consul.Fast.Gossip.Tests.Core;

public sealed class BroadcastTierTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_tier_of_many_blocks_behaves_like_a_sorted_list(int seed)
    {
        var random = new Random(seed);
        var pool = new BroadcastPool();
        var tier = new BroadcastTier();
        var model = new SortedList<(int Size, long Id), Broadcast>();
        foreach (int id in Enumerable.Range(0, 3000).OrderBy(_ => random.Next()))
        {
            Broadcast added = pool.Rent();
            (added.Size, added.Id) = (random.Next(10, 20), id);
            tier.Add(added);
            model.Add((added.Size, id), added);
            if (random.Next(3) == 0) RemoveOne();
        }

        while (model.Count > 0) RemoveOne();
        Assert.Null(tier.TakeLargest(100));

        void RemoveOne()
        {
            int sizeMax = random.Next(8, 22), operation = random.Next(3);
            Broadcast? expected = operation switch
            {
                0 => model.Values.LastOrDefault(broadcast => broadcast.Size <= sizeMax),
                1 => model.Values[0],
                _ => model.Values[random.Next(model.Count)],
            };
            if (operation == 2) tier.Remove(expected!);
            else Assert.Same(expected, operation == 0 ? tier.TakeLargest(sizeMax) : tier.TakeFirst());
            if (expected is not null) model.Remove((expected.Size, expected.Id));
            Assert.Equal(model.Count, tier.Count);
        }
    }
}
