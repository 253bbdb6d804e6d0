using Consul.Fast.Net.Timers;

namespace Consul.Fast.Cluster.Tests;

public sealed class BlockingQueryTests
{
    [Fact]
    public Task Jitter_is_at_most_a_sixteenth_of_the_wait() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1))[0];
        for (int i = 0; i < 20; i++)
        {
            TimeSpan start = cluster.Elapsed;
            (await server.Api.Get("/v1/kv/missing?index=1000000&wait=1600ms")).Expect(404);
            Assert.InRange(cluster.Elapsed - start, TimeSpan.FromMilliseconds(1600), TimeSpan.FromMilliseconds(1700) + TimerWheel.Resolution);
        }
    });
}
