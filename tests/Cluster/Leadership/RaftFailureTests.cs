namespace Consul.Fast.Cluster.Tests;

public sealed class RaftFailureTests
{
    [Fact]
    public Task Server_that_cannot_apply_an_entry_exits_with_the_cause() => VirtualCluster.RunAsync(seed: 1, async cluster =>
    {
        const byte UnknownCommand = 100;
        ClusterAgent server = (await cluster.StartServersAsync(1))[0];

        Assert.NotNull((await server.Server.Consensus.ProposeAsync(new byte[] { UnknownCommand, 0xc0 })).Error);

        await cluster.UntilLoggedAsync(server, "exiting, because Raft has stopped");
        Assert.Matches($"Raft has stopped: error=.*{UnknownCommand}", server.Log);
        TimeSpan start = cluster.Elapsed;
        (await server.Api.Put("/v1/kv/key", "value")).Expect(500);
        Assert.InRange(cluster.Elapsed - start, TimeSpan.Zero, TimeSpan.FromSeconds(1));
        await server.StopAsync();
    });
}
