using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent.Sync;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>A registration that the servers reject does not block the others from syncing, and is logged once.</summary>
public sealed class CatalogRejectionTests : IDisposable
{
    private const string Rejection = "Invalid service address";

    private readonly SyncFixture _fixture = new();

    public CatalogRejectionTests() =>
        _fixture.Catalog.FailRegister = static request => request.Service?.Address == "0.0.0.0" ? Rejection : null;

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public async Task Rejected_service_does_not_block_other_changes()
    {
        foreach (string id in new[] { "a", "c", "gone" }) _fixture.AddService(id);
        _fixture.AddCheck("old");
        Assert.Null(await _fixture.FullAsync());
        _fixture.AddService("b", "0.0.0.0");
        _fixture.AddCheck("b1", "b");
        _fixture.AddService("d");
        _fixture.AddCheck("disk");
        _fixture.State.RemoveService("gone");
        _fixture.State.RemoveCheck("old");
        Assert.Null(await _fixture.ChangesAsync());
        Assert.Equal(["a", "c", "d"], _fixture.Catalog.Services.Keys);
        Assert.Contains("disk", _fixture.Catalog.Checks.Keys);
        Assert.DoesNotContain("old", _fixture.Catalog.Checks.Keys);
    }

    /// <summary>The log must identify the token without revealing its secret.</summary>
    [Fact]
    public async Task Acl_denial_logs_the_tokens_accessor_ID()
    {
        using var fixture = new SyncFixture(new NamedTokens());
        fixture.Catalog.FailRegister = static request => request.Service is null && request.Check is null ? null : "Permission denied";
        fixture.AddService("web");
        fixture.AddCheck("disk");
        Assert.Null(await fixture.FullAsync());
        Assert.Equal(
            [
                "Warning: Service registration blocked by ACLs: service=web accessorID=accessor-1",
                "Warning: Check registration blocked by ACLs: check=disk accessorID=accessor-1",
            ],
            fixture.Warnings);
    }

    [Fact]
    public async Task Rejected_deregistration_does_not_stop_the_others()
    {
        foreach (string id in new[] { "a", "b" }) _fixture.AddService(id);
        await _fixture.FullAsync();
        _fixture.Catalog.FailDeregister = static request => request.ServiceId == "a" ? "no way" : null;
        foreach (string id in new[] { "a", "b" }) _fixture.State.RemoveService(id);
        Assert.Null(await _fixture.ChangesAsync());
        Assert.Equal(["a"], _fixture.Catalog.Services.Keys);
        _fixture.Catalog.FailDeregister = static _ => null;
        Assert.Null(await _fixture.FullAsync());
        Assert.Empty(_fixture.Catalog.Services);
        Assert.Equal(["Warning: Deregistering service failed.: service=a error=no way"], _fixture.Warnings);
    }

    [Fact]
    public async Task Rejection_is_logged_once_and_retried_by_full_syncs()
    {
        _fixture.AddService("b", "0.0.0.0");
        _fixture.AddCheck("b1", "b");
        await _fixture.FullAsync();
        int writes = _fixture.Catalog.Writes;
        await _fixture.ChangesAsync();
        Assert.Equal(writes, _fixture.Catalog.Writes);
        await _fixture.FullAsync();
        // Re-register the same service, as some clients do every few seconds.
        _fixture.AddService("b", "0.0.0.0");
        await _fixture.ChangesAsync();
        Assert.True(_fixture.Catalog.Writes > writes, "nothing was tried again");
        Assert.Equal([$"Warning: Syncing service failed.: service=b error={Rejection}"], _fixture.Warnings);
        _fixture.Catalog.FailRegister = static _ => null;
        await _fixture.FullAsync();
        Assert.Equal(["b"], _fixture.Catalog.Services.Keys);
        Assert.Equal(["b1"], _fixture.Catalog.Checks.Keys);
    }

    [Fact]
    public async Task Changed_service_is_retried_immediately()
    {
        _fixture.AddService("b", "0.0.0.0");
        await _fixture.FullAsync();
        _fixture.AddService("b", "10.0.0.2");
        await _fixture.ChangesAsync();
        Assert.Equal("10.0.0.2", _fixture.Catalog.Services["b"].Address);
    }

    [Fact]
    public async Task Checks_still_sync_when_a_service_update_is_rejected()
    {
        _fixture.AddService("b");
        _fixture.AddCheck("b1", "b", CheckStatus.Passing);
        await _fixture.FullAsync();
        _fixture.AddService("b", "0.0.0.0");
        _fixture.State.UpdateCheck("b1", CheckStatus.Critical, "down");
        await _fixture.ChangesAsync();
        Assert.Equal(CheckStatus.Critical, _fixture.Catalog.Checks["b1"].Status);
        _fixture.State.UpdateCheck("b1", CheckStatus.Passing, "up");
        await _fixture.ChangesAsync();
        Assert.Equal(CheckStatus.Passing, _fixture.Catalog.Checks["b1"].Status);
        Assert.Equal("", _fixture.Catalog.Services["b"].Address);
    }

    [Fact]
    public async Task Rejected_node_update_does_not_block_its_services()
    {
        _fixture.AddService("a");
        await _fixture.FullAsync();
        _fixture.Catalog.FailRegister = static request => request.SkipNodeUpdate ? null : "bad metadata";
        _fixture.State.Metadata = SortedMap<string>.Create([new("rack", "7")]);
        _fixture.AddService("b");
        Assert.Null(await _fixture.ChangesAsync());
        Assert.Null(await _fixture.FullAsync());
        Assert.Equal(["a", "b"], _fixture.Catalog.Services.Keys);
        Assert.Equal(["Warning: Syncing node info failed.: node=n1 error=bad metadata"], _fixture.Warnings);
        _fixture.Catalog.FailRegister = static _ => null;
        Assert.Null(await _fixture.FullAsync());
        Assert.Equal("7", _fixture.Catalog.Node!.Meta![0].Value);
    }

    [Fact]
    public async Task Node_of_the_same_name_keeps_its_services()
    {
        await _fixture.Catalog.Calls.CallAsync(CatalogMethods.Register, new RegisterRequest
        {
            Id = "id-2",
            Node = "n1",
            Service = new NodeService { Id = "theirs", Service = "theirs" },
        });
        _fixture.Catalog.FailRegister = static request => request.SkipNodeUpdate ? null : "Node name n1 is reserved by node id-2";
        _fixture.AddService("mine");
        Assert.Equal("Node name n1 is reserved by node id-2", await _fixture.FullAsync());
        Assert.Equal(["theirs"], _fixture.Catalog.Services.Keys);
    }

    [Fact]
    public async Task Metadata_that_changes_during_a_sync_is_not_lost()
    {
        _fixture.AddService("a");
        _fixture.Catalog.FailRegister = _ =>
        {
            _fixture.State.Metadata = SortedMap<string>.Create([new("rack", "7")]);
            return null;
        };
        await _fixture.ChangesAsync();
        await _fixture.ChangesAsync();
        Assert.Equal("7", _fixture.Catalog.Node!.Meta![0].Value);
    }

    [Theory]
    [InlineData("No cluster leader", true)]
    [InlineData("rpc error making call: No cluster leader", true)]
    [InlineData("No known Consul servers", true)]
    [InlineData("rpc error making call: EOF", true)]
    [InlineData("rpc error getting client: failed to get conn: dial tcp 10.0.0.1:8300: connect: connection refused", true)]
    [InlineData("rpc error making call: leadership lost while committing log", true)]
    [InlineData("rpc error making call: i/o deadline reached", true)]
    [InlineData("rpc error making call: rpc: server busy, 4096 requests in flight", true)]
    [InlineData("rate limit exceeded for operation that can only be performed by the leader, try again later", true)]
    [InlineData("rpc error making call: read tcp 10.0.0.1:8300: i/o timeout", true)]
    [InlineData("Invalid service address", false)]
    [InlineData("Permission denied: Missing service:write on timeout", false)]
    [InlineData("Node name n1 is reserved by node edge-timeout", false)]
    [InlineData("Invalid Service Meta for node n1 and serviceID timeout: Couldn't load metadata pair ('EOF', ''): Key is wrong", false)]
    [InlineData("failed inserting check: Missing service registration on node \"stream closed\"", false)]
    public void Only_errors_that_affect_all_requests_are_outages(string error, bool expected) =>
        Assert.Equal(expected, CatalogRejection.IsOutage(error));

    private sealed class NamedTokens : ITokenResolver
    {
        public bool IsEnabled => true;

        public ValueTask<ResolvedToken> ResolveAsync(string secret) =>
            new(new ResolvedToken { Authorizer = Authorizer.DenyAll, AccessorId = "accessor-1" });
    }
}
