using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Leader;

/// <summary>Tests which nodes of a restored snapshot the leader removes, and when. Server 1 is the leader.</summary>
public sealed class RestoreGraceTests : IAsyncDisposable
{
    private readonly AutopilotFixture _fixture = new();

    public ValueTask DisposeAsync() => _fixture.DisposeAsync();

    [Fact]
    public async Task Old_servers_are_removed_immediately_and_missing_clients_after_five_minutes_under_one_leader()
    {
        await RegisterAsync("client", null);
        await RegisterAsync("old", new NodeService { Id = "consul", Service = "consul" });
        await _fixture.Commands.ProposeAsync(new SystemMetadataRequest
        {
            Op = SystemMetadataRequest.Upsert,
            Entry = new SystemMetadataEntry(SystemMetadataEntry.RestoreGrace, ""),
        });
        var grace = new RestoreGrace(_fixture.Store, _fixture.Commands, _fixture.Raft, _fixture.Time);
        var reconciler = new MemberReconciler(_fixture, _fixture.Store, _fixture.Commands, "dc1", NullLogger.Instance, grace: grace);
        for (int leader = 0; leader < 2; leader++)
        {
            await grace.StartAsync(CancellationToken.None);
            _fixture.Time.Advance(TimeSpan.FromSeconds(299));
            await reconciler.ReconcileAsync();
            Assert.Equal(["client", "s1"], Nodes());
            Assert.Equal(CheckStatus.Passing, _fixture.Store.Current.NodeCheck("client", MemberReconciler.SerfCheckId)!.Status);
        }

        _fixture.Time.Advance(TimeSpan.FromSeconds(1));
        await reconciler.ReconcileAsync();
        Assert.Equal(["s1"], Nodes());
        Assert.False(grace.IsActive);
    }

    private string[] Nodes() => [.. _fixture.Store.Current.Nodes(null).Value.Select(static node => node.Name)];

    private async Task RegisterAsync(string node, NodeService? service) => await _fixture.Commands.ProposeAsync(new RegisterRequest
    {
        Node = node,
        Id = Guid.NewGuid().ToString(),
        Address = "10.0.1.1",
        Service = service,
        Check = new HealthCheck { Node = node, CheckId = MemberReconciler.SerfCheckId, Status = CheckStatus.Passing },
    });
}
