using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Federation;
using Consul.Fast.Daemon.Server.Replication;
using Consul.Fast.Daemon.Tests.Server.Forwarding;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server.Replication;

/// <summary>A snapshot restore in the primary datacenter reaches the secondary datacenter.</summary>
public sealed class ReplicationRestoreTests : IAsyncLifetime
{
    private const string Accessor = "aaaaaaaa-0000-4000-8000-000000000001";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    private ReplicationFixture _fixture = null!;

    private ClusterState State => _fixture.Secondary.Store.Current;

    private AclReplicator<TokenStub, AclToken> Tokens =>
        new(new ReplicatedTokens(), _fixture.Secondary.AclContext!, () => _fixture.Token, NullLogger.Instance);

    public async ValueTask InitializeAsync() => _fixture = await ReplicationFixture.StartAsync();

    public async ValueTask DisposeAsync() => await _fixture.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Restore_between_two_rounds_revokes_permissions(bool writesAfterRestore)
    {
        await _fixture.PutAsync("/v1/acl/token", $$"""{"AccessorID":"{{Accessor}}"}""");
        byte[] snapshot = await _fixture.SaveAsync();
        await _fixture.PutAsync($"/v1/acl/token/{Accessor}", """{"Policies":[{"Name":"global-management"}]}""");
        Assert.Null(await _fixture.ReplicateAsync(Tokens));
        byte[]? granted = State.AclTokenByAccessor(Accessor, null).Value!.Hash;

        await _fixture.RestoreAsync(snapshot);
        if (writesAfterRestore) await _fixture.PutAsync("/v1/acl/token", "{}");
        Assert.Null(await Tokens.ReplicateAsync(_fixture.Reader, default).AsTask().WaitAsync(s_timeout));
        byte[]? restored = _fixture.Primary.Store.Current.AclTokenByAccessor(Accessor, null).Value!.Hash;
        Assert.NotEqual(granted, restored);
        Assert.Equal(restored, State.AclTokenByAccessor(Accessor, null).Value!.Hash);
    }

    [Fact]
    public async Task Token_with_another_secret_replaces_the_old_secret()
    {
        const string Restored = "bbbbbbbb-0000-4000-8000-000000000001", Discarded = "bbbbbbbb-0000-4000-8000-000000000002";
        await _fixture.PutAsync("/v1/acl/token", $$"""{"AccessorID":"{{Accessor}}","SecretID":"{{Restored}}"}""");
        byte[] snapshot = await _fixture.SaveAsync();
        await _fixture.DeleteAsync($"/v1/acl/token/{Accessor}");
        await _fixture.PutAsync("/v1/acl/token", $$"""{"AccessorID":"{{Accessor}}","SecretID":"{{Discarded}}"}""");
        Assert.Null(await _fixture.ReplicateAsync(Tokens));

        await _fixture.RestoreAsync(snapshot);
        Assert.Null(await _fixture.ReplicateAsync(Tokens));
        Assert.Null(State.AclTokenBySecret(Discarded, null).Value);
        Assert.NotNull(State.AclTokenBySecret(Restored, null).Value);
    }

    [Fact]
    public async Task Federation_state_with_the_same_index_is_compared_by_content()
    {
        var state = new FederationState { Datacenter = "dc3" };
        await UpsertAsync(_fixture.Primary, state);
        ulong index = _fixture.Primary.Store.Current.FederationStates(watches: null).Index;
        await UpsertAsync(_fixture.Secondary, state with { PrimaryModifyIndex = index, MeshGateways = [new(null, null, null)] });
        Assert.Null(await _fixture.ReplicateAsync(new FederationReplicator(_fixture.Secondary, _fixture.Secondary.Commands, static () => true)));
        Assert.Null(Assert.Single(State.FederationStates(watches: null).Value).MeshGateways);

        static async Task UpsertAsync(TestServer server, FederationState state) => Assert.Null(ProposalError.Describe(
            await server.Commands.ProposeAsync(new FederationStateRequest { Op = FederationStateRequest.Upsert, State = state })));
    }

    /// <summary>Like Consul 1.10, this primary does not record the restore, so the blocking query stays parked.</summary>
    [Fact]
    public async Task Restore_without_a_marker_is_noticed_soon()
    {
        using var snapshot = new MemoryStream();
        _fixture.Primary.Store.Capture().WriteTo(snapshot, default);
        await _fixture.PutAsync("/v1/acl/token", $$"""{"AccessorID":"{{Accessor}}"}""");
        Assert.Null(await _fixture.ReplicateAsync(Tokens));

        _fixture.Primary.Store.Restore(new MemoryStream(snapshot.ToArray()));
        Assert.Null(await Tokens.ReplicateAsync(_fixture.Reader, default).AsTask().WaitAsync(s_timeout));
        Assert.Null(State.AclTokenByAccessor(Accessor, null).Value);
    }

    [Fact]
    public async Task Lower_index_from_a_lagging_server_is_replaced_by_the_leaders_result()
    {
        ulong staleIndex = 9;
        MethodTable methods = new MethodTable().Serve(FederationMethods.List, request => new(
            RpcResult<IReadOnlyList<FederationState>>.Ok([], new QueryMeta(request.AllowStale ? staleIndex : 10, 0, KnownLeader: true))));
        await using TestPort port = TestPort.Open(methods);
        await using TestServer secondary = await TestServer.StartAsync(
            datacenter: "dc2", routing: new PrimaryRouting(isEnabled: false, "dc2", "dc1", static () => false));
        secondary.Datacenters.Add("dc1", "n1", port.Address);
        var reader = new PrimaryReader(secondary, secondary.OtherDatacenters, static () => "", NullLogger.Instance);
        Assert.Equal(9UL, (await reader.WatchAsync(FederationMethods.List, new DcSpecificRequest { AllowStale = true })).Meta.Index);
        staleIndex = 4;
        Assert.Equal(10UL, (await reader.WatchAsync(FederationMethods.List, new DcSpecificRequest { AllowStale = true })).Meta.Index);
    }
}
