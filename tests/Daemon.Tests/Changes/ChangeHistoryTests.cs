using Consul.Fast.Daemon.Cache.Changes;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using static Consul.Fast.Daemon.Tests.Changes.ChangeText;

namespace Consul.Fast.Daemon.Tests.Changes;

/// <summary>A position is valid only in the history of the Raft log that issued it.</summary>
public sealed class ChangeHistoryTests : IAsyncLifetime
{
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        await SetClusterIdAsync("first");
        await _server.PutAsync("/v1/kv/a/1", "x");
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("cluster ID")]
    [InlineData("peers.json")]
    public async Task Position_from_another_history_gets_one_resync(string change)
    {
        KvChangeSet keys = (await ReadKeysAsync(0, "")).Value;
        HealthChangeSet health = await ReadHealthAsync(0, "");
        await ChangeHistoryAsync(change);
        await _server.PutAsync("/v1/kv/a/1", "y");

        RpcResult<KvChangeSet> resync = await ReadKeysAsync(keys.Index, keys.View);
        Assert.Equal("resync a/1=y", Format(resync));
        Assert.True((await ReadHealthAsync(health.Index, health.View)).Resync);
        await _server.PutAsync("/v1/kv/a/1", "z");
        Assert.Equal("a/1=z", Format(await ReadKeysAsync(resync.Value.Index, resync.Value.View)));
    }

    [Fact]
    public async Task New_history_ends_a_waiting_request_even_without_a_view()
    {
        Task<RpcResult<KvChangeSet>> waiting = ReadKeysAsync(_server.Raft.LastIndex, "");
        await Until.True(() => _server.Store.Watches.Sleeping == 1, "the request waits");
        await SetClusterIdAsync("second");
        Assert.Equal("resync a/1=x", Format(await waiting));
    }

    [Theory]
    [InlineData("none", "a/1=y")]
    [InlineData("cluster ID", "resync a/1=y")]
    [InlineData("peers.json", "resync a/1=y")]
    [InlineData("restore", "resync a/1=y")]
    public async Task Position_from_an_earlier_release_is_valid_until_commits_are_discarded(string change, string expected)
    {
        await ChangeHistoryAsync(change);
        ulong index = _server.Raft.LastIndex;
        await _server.PutAsync("/v1/kv/a/1", "y");
        RpcResult<KvChangeSet> result = await ReadKeysAsync(index, IChangeSet.FullView);
        Assert.Equal(expected, Format(result));
        Assert.Matches("^[0-9a-f]+$", result.Value.View);
        Assert.False(ChangeView.IsFiltered(result.Value.View));
    }

    [Fact]
    public async Task Agent_of_an_earlier_release_resumes_from_either_view_and_gets_no_history()
    {
        await ChangeHistoryAsync("cluster ID");
        KvChangeSet start = (await ReadKeysAsync(0, "")).Value;
        await _server.PutAsync("/v1/kv/a/1", "y");
        foreach (string view in new[] { IChangeSet.FullView, start.View })
        {
            RpcResult<KvChangeSet> result = await _server.Services.CallAsync(KvsMethods.Changes, Request("a/", start.Index, view));
            Assert.Equal(("a/1=y", IChangeSet.FullView), (Format(result), result.Value.View));
        }
    }

    [Fact]
    public async Task Each_recovery_starts_another_history_but_an_election_does_not()
    {
        await ChangeHistoryAsync("peers.json");
        string first = _server.Store.Current.HistoryId(watches: null);
        await ElectAsync();
        Assert.Equal(first, _server.Store.Current.HistoryId(watches: null));
        await ChangeHistoryAsync("peers.json");
        Assert.NotEqual(first, _server.Store.Current.HistoryId(watches: null));
    }

    private async Task ChangeHistoryAsync(string change)
    {
        if (change == "cluster ID") await SetClusterIdAsync("second");
        if (change == "restore") Assert.Null(await new RestoreMarker(_server.Store, _server.Commands).CommitAsync(snapshotIndex: 1));
        if (change != "peers.json") return;
        _server.Store.MarkRecovery(_server.Raft.LastIndex);
        await ElectAsync();
    }

    private async Task ElectAsync() =>
        Assert.Null(await new RestoreMarker(_server.Store, _server.Commands).StartAsync(CancellationToken.None));

    private async Task SetClusterIdAsync(string id) => Assert.Null(ProposalError.Describe(await _server.Commands.ProposeAsync(
        new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = new(SystemMetadataEntry.ClusterId, id) })));

    private Task<RpcResult<KvChangeSet>> ReadKeysAsync(ulong index, string view) =>
        ChangeFetcher.FetchAsync(_server.Services, KvsMethods.Changes, Request("a/", index, view)).AsTask().WaitAsync(Until.Deadline);

    private async Task<HealthChangeSet> ReadHealthAsync(ulong index, string view)
    {
        var request = new HealthChangesRequest { ServiceName = "web", MinQueryIndex = index, View = view };
        return (await ChangeFetcher.FetchAsync(_server.Services, HealthMethods.Changes, request).AsTask().WaitAsync(Until.Deadline)).Value;
    }
}
