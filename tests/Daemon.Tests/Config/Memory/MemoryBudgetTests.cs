using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>The shares at the Helm chart's limits of 100 MiB for a client and 200 for a server, of which the heap gets 75%.</summary>
public sealed class MemoryBudgetTests
{
    private const long MiB = 1 << 20;

    private static readonly MemoryBudget s_client = new(75 * MiB), s_server = new(150 * MiB);

    [Fact]
    public void Small_agents_accept_thousands_of_watches_and_leave_connections_for_other_requests()
    {
        Assert.Equal((5120, 5720), (s_server.GetWatches(isServer: true), s_server.GetLoopbackConnections(isServer: true)));
        Assert.Equal((1280, 1580), (s_client.GetWatches(isServer: false), s_client.GetLoopbackConnections(isServer: false)));
        Assert.Equal(10_000, new MemoryBudget(768 * MiB).GetLoopbackConnections(isServer: false));
    }

    [Fact]
    public void Kv_store_leaves_space_for_a_second_copy_or_for_the_history_of_a_deletion()
    {
        Assert.Equal(72 * MiB, new MemoryBudget(192 * MiB).KvStoreBytes);
        Assert.InRange(2 * s_server.KvStoreBytes, 1, s_server.LimitBytes / 4 * 3);
        Assert.Equal(s_server.LimitBytes / 4, s_server.KvDeletionBytes);
    }

    [Fact]
    public void Small_client_caches_300_services_with_5_instances_each()
    {
        var instance = new CheckServiceNode(
            new Node { Id = Guid.NewGuid().ToString(), Name = "ip-10-0-12-34.internal", Address = "10.0.12.34", Datacenter = "dc1" },
            new NodeService { Id = "payments-7d9f8b6c5-x2x7k", Service = "payments", Tags = ["v1", "primary"], Port = 8080 },
            [
                new HealthCheck { CheckId = "serfHealth", Name = "Serf Health Status", Status = "passing", Output = "Agent alive and reachable" },
                new HealthCheck { CheckId = "service:payments-7d9f8b6c5-x2x7k", Status = "passing", Output = new string('o', 80) },
            ]);
        long result = 5 * DecodedSize.Estimate(CheckServiceNodeCodec.Write, instance);

        Assert.InRange(300 * result, 1, s_client.LastResultBytes);
        Assert.InRange(300 * (CacheLimits.EntryBytes + result), 1, s_client.AgentCacheBytes);
        Assert.InRange(300 * ((16 * 1024) + result), 1, s_client.IdleViewBytes);
    }

    [Theory]
    [InlineData(36, 1)]
    [InlineData(128, 1)]
    [InlineData(512, 4)]
    [InlineData(8192, 8)]
    public void Catch_up_reads_between_one_request_and_the_replication_window(long limitMiB, long expectedMiB) =>
        Assert.Equal(expectedMiB * MiB, new MemoryBudget(limitMiB * MiB).RaftCatchUpBytes);

    [Theory]
    [InlineData(75, 15)]
    [InlineData(150, 30)]
    [InlineData(768, 256)]
    [InlineData(8192, 1024)]
    public void Replies_grow_with_the_limit(long limitMiB, long expectedMiB) =>
        Assert.Equal(expectedMiB * MiB, new MemoryBudget(limitMiB * MiB).ReplyBytes);
}
