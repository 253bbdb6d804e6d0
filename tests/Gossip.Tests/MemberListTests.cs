using System.Net;
using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Gossip.Tests;

public sealed class MemberListTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Random_changes_give_the_same_list_as_sorting(int seed)
    {
        var random = new Random(seed);
        var model = new SortedDictionary<string, Member>(StringComparer.Ordinal);
        MemberList list = [];
        for (int step = 0; step < 1000; step++)
        {
            Member member = Create($"{(random.Next(2) == 0 ? 'n' : 'N')}{random.Next(30)}", random.Next(4) == 0 ? "consul" : "node", step);
            bool isRemoval = random.Next(3) == 0;
            list = isRemoval ? list.Without(member) : list.With(member);
            if (isRemoval) model.Remove(member.Name);
            else model[member.Name] = member;

            Assert.Equal(model.Values, list);
            Assert.Equal(model.Values.Where(static each => each.IsServer), list.Servers);
            Assert.Same(model.GetValueOrDefault(member.Name), list.Find(member.Name));
        }
    }

    [Fact]
    public void Change_of_a_client_copies_neither_the_pool_nor_the_servers()
    {
        MemberList before = [Create("server", "consul"), .. Enumerable.Range(0, 50_000).Select(static i => Create($"c{i}", "node"))];
        Member changed = Create("c25000", "node", port: 1);

        long start = GC.GetAllocatedBytesForCurrentThread();
        MemberList after = before.With(changed);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - start, 0, 4096);
        Assert.Same(before.Servers, after.Servers);
        Assert.Equal((0, 1), (before.Find("c25000")!.Port, after.Find("c25000")!.Port));
    }

    private static Member Create(string name, string role, int port = 0) =>
        new(name, IPAddress.Loopback, port, [new("role", role)], MemberStatus.Alive);
}
