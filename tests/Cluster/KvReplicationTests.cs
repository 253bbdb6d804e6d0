namespace Consul.Fast.Cluster.Tests;

public sealed class KvReplicationTests
{
    [Fact]
    public Task Listing_that_had_to_wait_does_not_delay_the_next_repair() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        const string Rule = """-hcl=kv_replication { source_datacenter = "dc1", prefix = "app/" }""";
        ClusterAgent source = (await cluster.StartServersAsync(1))[0];
        ClusterAgent copy = (await cluster.StartServersAsync(1, "-datacenter=dc2", $"-retry-join-wan={source.Address}", Rule))[0];
        await cluster.PutAsync(source, "app/key", "source");
        await UntilReplicatedAsync(seconds: 60);

        foreach ((int diskDelay, int repairSeconds) in ((int, int)[])[(4, 60), (0, 10)])
        {
            copy.DiskDelay = TimeSpan.FromSeconds(diskDelay);
            await cluster.PutAsync(copy, "app/key", "local");
            await UntilReplicatedAsync(repairSeconds);
        }

        Task UntilReplicatedAsync(int seconds) => cluster.UntilAsync(
            async () => (await copy.Api.Get("/v1/kv/app/key?raw")).Text == "source", "dc2 to have the source's value",
            TimeSpan.FromSeconds(seconds));
    });
}
