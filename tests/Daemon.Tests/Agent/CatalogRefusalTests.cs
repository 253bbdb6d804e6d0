using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent.Sync;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Agent;

/// <summary>A registration that the servers reject does not block the others from syncing, and is logged once.</summary>
public sealed class CatalogRefusalTests : IDisposable
{
    private const string Refusal = "Invalid service address";

    private readonly SyncTestBed _bed = new();

    public CatalogRefusalTests() => _bed.Catalog.FailRegister = static request => request.Service?.Address == "0.0.0.0" ? Refusal : null;

    public void Dispose() => _bed.Dispose();

    [Fact]
    public async Task Rejected_service_does_not_block_other_changes()
    {
        foreach (string id in new[] { "a", "c", "gone" }) _bed.AddService(id);
        _bed.AddCheck("old");
        Assert.Null(await _bed.FullAsync());
        _bed.AddService("b", "0.0.0.0");
        _bed.AddCheck("b1", "b");
        _bed.AddService("d");
        _bed.AddCheck("disk");
        _bed.State.RemoveService("gone");
        _bed.State.RemoveCheck("old");
        Assert.Null(await _bed.ChangesAsync());
        Assert.Equal(["a", "c", "d"], _bed.Catalog.Services.Keys);
        Assert.Contains("disk", _bed.Catalog.Checks.Keys);
        Assert.DoesNotContain("old", _bed.Catalog.Checks.Keys);
    }

    /// <summary>The log must identify the token without revealing its secret.</summary>
    [Fact]
    public async Task Acl_denial_logs_the_tokens_accessor_ID()
    {
        using var bed = new SyncTestBed(new NamedTokens());
        bed.Catalog.FailRegister = static request => request.Service is null && request.Check is null ? null : "Permission denied";
        bed.AddService("web");
        bed.AddCheck("disk");
        Assert.Null(await bed.FullAsync());
        Assert.Equal(
            [
                "Warning: Service registration blocked by ACLs: service=web accessorID=accessor-1",
                "Warning: Check registration blocked by ACLs: check=disk accessorID=accessor-1",
            ],
            bed.Warnings);
    }

    [Fact]
    public async Task Rejected_deregistration_does_not_stop_the_others()
    {
        foreach (string id in new[] { "a", "b" }) _bed.AddService(id);
        await _bed.FullAsync();
        _bed.Catalog.FailDeregister = static request => request.ServiceId == "a" ? "no way" : null;
        foreach (string id in new[] { "a", "b" }) _bed.State.RemoveService(id);
        Assert.Null(await _bed.ChangesAsync());
        Assert.Equal(["a"], _bed.Catalog.Services.Keys);
        _bed.Catalog.FailDeregister = static _ => null;
        Assert.Null(await _bed.FullAsync());
        Assert.Empty(_bed.Catalog.Services);
        Assert.Equal(["Warning: Deregistering service failed.: service=a error=no way"], _bed.Warnings);
    }

    [Fact]
    public async Task Rejection_is_logged_once_and_retried_by_full_syncs()
    {
        _bed.AddService("b", "0.0.0.0");
        _bed.AddCheck("b1", "b");
        await _bed.FullAsync();
        int writes = _bed.Catalog.Writes;
        await _bed.ChangesAsync();
        Assert.Equal(writes, _bed.Catalog.Writes);
        await _bed.FullAsync();
        // Re-register the same service, as some clients do every few seconds.
        _bed.AddService("b", "0.0.0.0");
        await _bed.ChangesAsync();
        Assert.True(_bed.Catalog.Writes > writes, "nothing was tried again");
        Assert.Equal([$"Warning: Syncing service failed.: service=b error={Refusal}"], _bed.Warnings);
        _bed.Catalog.FailRegister = static _ => null;
        await _bed.FullAsync();
        Assert.Equal(["b"], _bed.Catalog.Services.Keys);
        Assert.Equal(["b1"], _bed.Catalog.Checks.Keys);
    }

    [Fact]
    public async Task Changed_service_is_retried_immediately()
    {
        _bed.AddService("b", "0.0.0.0");
        await _bed.FullAsync();
        _bed.AddService("b", "10.0.0.2");
        await _bed.ChangesAsync();
        Assert.Equal("10.0.0.2", _bed.Catalog.Services["b"].Address);
    }

    [Fact]
    public async Task Checks_still_sync_when_a_service_update_is_rejected()
    {
        _bed.AddService("b");
        _bed.AddCheck("b1", "b", CheckStatus.Passing);
        await _bed.FullAsync();
        _bed.AddService("b", "0.0.0.0");
        _bed.State.UpdateCheck("b1", CheckStatus.Critical, "down");
        await _bed.ChangesAsync();
        Assert.Equal(CheckStatus.Critical, _bed.Catalog.Checks["b1"].Status);
        _bed.State.UpdateCheck("b1", CheckStatus.Passing, "up");
        await _bed.ChangesAsync();
        Assert.Equal(CheckStatus.Passing, _bed.Catalog.Checks["b1"].Status);
        Assert.Equal("", _bed.Catalog.Services["b"].Address);
    }

    [Fact]
    public async Task Rejected_node_update_does_not_block_its_services()
    {
        _bed.AddService("a");
        await _bed.FullAsync();
        _bed.Catalog.FailRegister = static request => request.SkipNodeUpdate ? null : "bad metadata";
        _bed.State.Metadata = SortedMap<string>.Create([new("rack", "7")]);
        _bed.AddService("b");
        Assert.Null(await _bed.ChangesAsync());
        Assert.Null(await _bed.FullAsync());
        Assert.Equal(["a", "b"], _bed.Catalog.Services.Keys);
        Assert.Equal(["Warning: Syncing node info failed.: node=n1 error=bad metadata"], _bed.Warnings);
        _bed.Catalog.FailRegister = static _ => null;
        Assert.Null(await _bed.FullAsync());
        Assert.Equal("7", _bed.Catalog.Node!.Meta![0].Value);
    }

    [Fact]
    public async Task Node_of_the_same_name_keeps_its_services()
    {
        await _bed.Catalog.Calls.CallAsync(CatalogMethods.Register, new RegisterRequest
        {
            Id = "id-2",
            Node = "n1",
            Service = new NodeService { Id = "theirs", Service = "theirs" },
        });
        _bed.Catalog.FailRegister = static request => request.SkipNodeUpdate ? null : "Node name n1 is reserved by node id-2";
        _bed.AddService("mine");
        Assert.Equal("Node name n1 is reserved by node id-2", await _bed.FullAsync());
        Assert.Equal(["theirs"], _bed.Catalog.Services.Keys);
    }

    [Fact]
    public async Task Metadata_that_changes_during_a_sync_is_not_lost()
    {
        _bed.AddService("a");
        _bed.Catalog.FailRegister = _ =>
        {
            _bed.State.Metadata = SortedMap<string>.Create([new("rack", "7")]);
            return null;
        };
        await _bed.ChangesAsync();
        await _bed.ChangesAsync();
        Assert.Equal("7", _bed.Catalog.Node!.Meta![0].Value);
    }

    [Theory]
    [InlineData("No cluster leader", true)]
    [InlineData("rpc error making call: No cluster leader", true)]
    [InlineData("No known Consul servers", true)]
    [InlineData("rpc error making call: EOF", true)]
    [InlineData("rpc error getting client: failed to get conn: dial tcp 10.0.0.1:8300: connect: connection refused", true)]
    [InlineData("rpc error making call: leadership lost while committing log", true)]
    [InlineData("Invalid service address", false)]
    [InlineData("Invalid Service Meta for node n1 and serviceID timeout: Couldn't load metadata pair ('EOF', ''): Key is wrong", false)]
    [InlineData("failed inserting check: Missing service registration on node \"stream closed\"", false)]
    public void Only_errors_that_affect_all_requests_are_outages(string error, bool expected) =>
        Assert.Equal(expected, CatalogRefusal.IsOutage(error));

    private sealed class NamedTokens : ITokenResolver
    {
        public bool IsEnabled => true;

        public ValueTask<ResolvedToken> ResolveAsync(string secret) =>
            new(new ResolvedToken { Authorizer = Authorizer.DenyAll, AccessorId = "accessor-1" });
    }
}
