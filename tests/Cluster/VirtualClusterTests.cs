using Consul.Fast.Net;

namespace Consul.Fast.Cluster.Tests;

public sealed class VirtualClusterTests
{
    [Fact]
    public Task Clock_stands_still_while_a_thread_works() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        Task timer = cluster.Delay(TimeSpan.FromMilliseconds(5));
        var queue = new WorkQueue("test");
        for (int i = 0; i < 200; i++)
        {
            await queue.RunAsync(static () => Thread.SpinWait(2000));
            await Task.Run(static () => Thread.SpinWait(2000));
        }

        Assert.Equal(TimeSpan.Zero, cluster.Elapsed);
        await timer;
        Assert.Equal(TimeSpan.FromMilliseconds(5), cluster.Elapsed);
    });

    [Fact]
    public async Task Test_that_waits_forever_fails()
    {
        Task test = VirtualCluster.RunAsync(seed: 7, static _ => new TaskCompletionSource().Task);
        Assert.StartsWith("seed 7: deadlock", (await Assert.ThrowsAsync<InvalidOperationException>(() => test)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public Task Slow_disk_delays_a_write_by_one_sync() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1))[0];
        await cluster.Delay(TimeSpan.FromSeconds(30));
        server.DiskDelay = TimeSpan.FromMilliseconds(400);
        TimeSpan start = cluster.Elapsed;
        (await server.Api.Put("/v1/kv/k", "1")).Expect(200);
        // The write may have to wait for the sync of a coordinate update.
        Assert.InRange(cluster.Elapsed - start, server.DiskDelay, 2 * server.DiskDelay);
    });
}
