using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Changes;

/// <summary>Tests the <c>Health.Changes</c> RPC with ACLs.</summary>
public sealed class HealthChangesTests : IAsyncLifetime
{
    private const string OpenNodes = """service "web" { policy = "read" } node_prefix "open" { policy = "read" }""";

    private GuardedAgent _agent = null!;

    public async ValueTask InitializeAsync() => _agent = await GuardedAgent.StartAsync();

    public ValueTask DisposeAsync() => _agent.DisposeAsync();

    [Fact]
    public async Task A_change_that_is_reverted_is_reported_and_unreadable_instances_are_not()
    {
        string token = await _agent.SecretAsync(OpenNodes);
        await RegisterAsync("open", port: 1);
        await RegisterAsync("secret", port: 1);
        HealthChangeSet first = (await ReadAsync(token, HealthChangeSet.None)).Value;
        Assert.Equal("open", Assert.Single(first.Instances).Node.Name);

        await RegisterAsync("open", port: 2);
        await RegisterAsync("secret", port: 2);
        await RegisterAsync("open", port: 1);
        RpcResult<HealthChangeSet> next = await ReadAsync(token, first);
        Assert.True(next.Meta.FilteredByAcls);
        Assert.Equal(
            ["open 1 2", "open 2 1"],
            next.Value.Commits.Select(static commit => Assert.Single(commit.Updates))
                .Select(static update => $"{update.After!.Node.Name} {update.Before!.Service.Port} {update.After.Service.Port}"));
    }

    [Fact]
    public async Task Other_permissions_cause_a_resync_or_a_denial()
    {
        await RegisterAsync("secret", port: 1);
        HealthChangeSet first = (await ReadAsync(await _agent.SecretAsync(OpenNodes), HealthChangeSet.None)).Value;
        HealthChangeSet widened = (await ReadAsync(_agent.Manager, first)).Value;
        Assert.Equal((true, 1), (widened.Resync, widened.Instances.Count));
        Assert.True(RpcErrors.IsPermissionDenied((await ReadAsync(await _agent.SecretAsync(""), first)).Error!));
    }

    [Fact]
    public async Task A_new_token_gets_a_resync_instead_of_superseded_instances()
    {
        await RegisterAsync("open", port: 1);
        await RegisterAsync("open", port: 2);
        var start = new HealthChangeSet { Index = 1 };
        HealthChangeSet read = (await ReadAsync(await _agent.SecretAsync(OpenNodes), start)).Value;
        Assert.Equal((true, 0, 2), (read.Resync, read.Commits.Count, Assert.Single(read.Instances).Service.Port));
        Assert.Equal(2, (await ReadAsync(_agent.Manager, start)).Value.Commits.Count);
    }

    [Fact]
    public async Task A_long_backlog_is_split_between_commits()
    {
        const int Count = HealthChangeReader.ReplyUpdates + 5;
        HealthChangeSet start = (await ReadAsync(_agent.Manager, HealthChangeSet.None)).Value;
        for (int port = 1; port <= Count; port++) await RegisterAsync("open", port);

        HealthChangeSet first = (await ReadAsync(_agent.Manager, start)).Value;
        HealthChangeSet second = (await ReadAsync(_agent.Manager, first)).Value;
        Assert.Equal(5, second.Commits.Count);
        Assert.Equal(
            Enumerable.Range(1, Count),
            first.Commits.Concat(second.Commits).Select(static each => (int)each.Updates[0].After!.Service.Port));
    }

    private async Task RegisterAsync(string node, int port)
    {
        var service = new NodeService { Id = "web", Service = "web", Port = port };
        Assert.Null((await _agent.Server.Commands.ProposeAsync(new RegisterRequest { Node = node, Service = service })).Error);
    }

    private Task<RpcResult<HealthChangeSet>> ReadAsync(string token, HealthChangeSet last)
    {
        var request = new HealthChangesRequest { ServiceName = "web", Token = token, MinQueryIndex = last.Index, View = last.View };
        return _agent.Server.Services.CallAsync(HealthMethods.Changes, request).AsTask().WaitAsync(Until.Deadline);
    }
}
