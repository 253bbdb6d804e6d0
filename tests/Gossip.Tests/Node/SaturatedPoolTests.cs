using Consul.Fast.Gossip.Core.Options;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Gossip.Tests.Node;

/// <summary>
/// Probes, acks, suspicion and their timers work while no thread pool thread is free. The real timers are under test, so this test cannot
/// use virtual time.
/// </summary>
[Trait("Suite", "Long")]
public sealed class SaturatedPoolTests
{
    [Fact]
    public Task Live_members_stay_alive_and_a_stopped_member_fails() => OwnProcess.RunAsync(static async () =>
    {
        await using GossipNode a = await StartAsync("a"), b = await StartAsync("b"), c = await StartAsync("c");
        await NodeFixture.JoinAsync(b, a);
        await NodeFixture.JoinAsync(c, a);
        await NodeFixture.JoinAsync(c, b);
        await Until.True(() => new[] { a, b, c }.All(static node => node.Members.Count == 3), "all members known");

        await SaturatedPool.RunAsync(() =>
        {
            // The loop stops immediately; the rest of the disposal waits for the pool.
            _ = c.DisposeAsync().AsTask();
            SaturatedPool.WaitUntil(
                () => NodeFixture.GetStatus(a, "c") == MemberStatus.Failed && NodeFixture.GetStatus(b, "c") == MemberStatus.Failed,
                "c to fail");
            foreach (GossipNode node in new[] { a, b })
            {
                Assert.Equal(MemberStatus.Alive, NodeFixture.GetStatus(node, "a"));
                Assert.Equal(MemberStatus.Alive, NodeFixture.GetStatus(node, "b"));
            }
        });
    });

    private static Task<GossipNode> StartAsync(string name) =>
        GossipNode.StartAsync(NodeFixture.Options(name) with { Swim = SwimOptions.ConsulLan }, NullLogger.Instance);
}
