using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Daemon.Tests.Pools;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Tests how a server handles the event and keyring RPCs for its gossip pools.</summary>
public sealed class PoolServicesTests
{
    private const string KeyText = "AAECAwQFBgcICQoLDA0ODw==";
    private const string KeyHex = "000102030405060708090A0B0C0D0E0F";

    private readonly FakePool _lan = new();
    private readonly FakePool _wan = new();

    [Fact]
    public async Task Event_is_fired_under_its_prefix()
    {
        await using TestServer server = await TestServer.StartAsync();
        var service = new EventService(_lan, server.Gate);
        RpcResult<bool> fired = await service.FireAsync(new EventFireRequest { Name = "deploy", Payload = [1, 2], AllowStale = true });
        Assert.Null(fired.Error);
        Assert.Equal(new QueryMeta(1, 0, KnownLeader: true), fired.Meta);
        Assert.Equal(["consul:event:deploy"], _lan.Calls);
        Assert.Equal([1, 2], _lan.Payloads[0]);
    }

    [Fact]
    public async Task Rejected_event_returns_the_reason()
    {
        await using TestServer server = await TestServer.StartAsync();
        var service = new EventService(_lan, server.Gate);
        _lan.Rejection = "user event exceeds configured limit of 512 bytes before encoding";
        Assert.Equal(
            "1 error occurred:\n\t* error broadcasting event to segment \"\": "
                + "user event exceeds configured limit of 512 bytes before encoding\n\n",
            (await service.FireAsync(new EventFireRequest { Name = "e" })).Error);
        Assert.Single(_lan.Calls);
    }

    [Fact]
    public async Task Event_needs_a_leader_unless_stale_is_allowed()
    {
        await using TestServer server = await TestServer.StartAsync();
        RpcServices services = server.PortServices;
        Assert.Equal(RpcErrors.NoPathToDatacenter, (await services.CallAsync(InternalMethods.EventFire, new EventFireRequest { Datacenter = "dc9" })).Error);
        Assert.Null((await services.CallAsync(InternalMethods.EventFire, new EventFireRequest { Name = "e" })).Error);
        server.Raft.Role = Consensus.RaftRole.Follower;
        Assert.Equal(RpcErrors.NoLeader, (await services.CallAsync(InternalMethods.EventFire, new EventFireRequest { Name = "e" })).Error);
        Assert.Null((await services.CallAsync(InternalMethods.EventFire, new EventFireRequest { Name = "e", AllowStale = true })).Error);
        Assert.Equal(2, server.Lan.Calls.Count);
    }

    [Theory]
    [InlineData("list", "", "list  relay 3")]
    [InlineData("install", KeyText, "install " + KeyHex + " relay 3")]
    [InlineData("use", KeyText, "use " + KeyHex + " relay 3")]
    [InlineData("remove", KeyText, "remove " + KeyHex + " relay 3")]
    // The key size is validated by the members, not by this service.
    [InlineData("install", "AAEC", "install 000102 relay 3")]
    public async Task Operation_goes_to_the_wan_pool_then_to_the_lan_pool(string operation, string key, string requested)
    {
        using var service = new KeyringService(_lan, _wan, "dc1");
        _lan.Report = FakePool.Create(3, 3, 0);
        RpcResult<IReadOnlyList<KeyringResponse>> result =
            await service.OperateAsync(new KeyringRequest { Operation = operation, Key = key, RelayFactor = 3 }, ResolvedToken.Unchecked);
        Assert.Null(result.Error);
        Assert.Equal([requested], _wan.Calls);
        Assert.Equal([requested], _lan.Calls);
        Assert.Equal([(true, "dc1", "", 1), (false, "dc1", "", 3)], result.Value.Select(static p => (p.Wan, p.Datacenter, p.Error, p.NumNodes)));
        Assert.Equal([new("a2V5", 3)], result.Value[1].Keys);
        Assert.Equal([new("a2V5", 3)], result.Value[1].PrimaryKeys);
        Assert.Equal(default, result.Meta);
    }

    [Fact]
    public async Task Local_and_forwarded_operations_stay_in_the_datacenter()
    {
        using var service = new KeyringService(_lan, _wan, "dc1");
        Assert.False(Assert.Single((await service.OperateAsync(new KeyringRequest { Operation = "list", LocalOnly = true }, ResolvedToken.Unchecked)).Value).Wan);
        Assert.False(Assert.Single((await service.OperateAsync(new KeyringRequest { Operation = "list", Forwarded = true }, ResolvedToken.Unchecked)).Value).Wan);
        Assert.Empty(_wan.Calls);
        using var alone = new KeyringService(_lan, wan: null, "dc1");
        Assert.False(Assert.Single((await alone.OperateAsync(new KeyringRequest { Operation = "list" }, ResolvedToken.Unchecked)).Value).Wan);
    }

    [Fact]
    public async Task Member_failures_are_reported()
    {
        using var service = new KeyringService(_lan, _wan, "dc1");
        _wan.Report = FakePool.Create(3, 2, 0);
        _lan.Report = FakePool.Create(2, 2, 1, ("n2", "No keyring to modify (encryption not enabled)"));
        IReadOnlyList<KeyringResponse> pools = (await service.OperateAsync(new KeyringRequest { Operation = "use", Key = KeyText }, ResolvedToken.Unchecked)).Value;
        Assert.Equal(["2/3 nodes reported success", "1/2 nodes reported failure"], pools.Select(static p => p.Error));
        Assert.Equal([new("n2", "No keyring to modify (encryption not enabled)")], pools[1].Messages);
    }

    [Fact]
    public async Task Invalid_keyring_requests_are_rejected()
    {
        using var service = new KeyringService(_lan, _wan, "dc1");
        Assert.Equal("argument error: LocalOnly can only be used for List operations",
            (await service.OperateAsync(new KeyringRequest { Operation = "use", LocalOnly = true }, ResolvedToken.Unchecked)).Error);
        Assert.Equal("Invalid keyring operation", (await service.OperateAsync(new KeyringRequest { Operation = "steal" }, ResolvedToken.Unchecked)).Error);
        IReadOnlyList<KeyringResponse> pools = (await service.OperateAsync(new KeyringRequest { Operation = "install", Key = "AAE*" }, ResolvedToken.Unchecked)).Value;
        Assert.Equal(["illegal base64 data at input byte 3", "illegal base64 data at input byte 3"], pools.Select(static p => p.Error));
        Assert.Equal(0, pools[0].NumNodes);
        Assert.Empty(_lan.Calls);
        _lan.Report = null;
        Assert.Equal("query exceeds limit of 1024 bytes", (await service.OperateAsync(new KeyringRequest { Operation = "list" }, ResolvedToken.Unchecked)).Value[1].Error);
    }

    [Fact]
    public async Task Stopped_pool_returns_an_error()
    {
        await using TestServer server = await TestServer.StartAsync();
        _lan.Turn = Task.FromCanceled(new CancellationToken(canceled: true));
        var events = new EventService(_lan, server.Gate);
        Assert.Equal("1 error occurred:\n\t* error broadcasting event to segment \"\": the gossip pool has stopped\n\n",
            (await events.FireAsync(new EventFireRequest { Name = "e" })).Error);
        using var service = new KeyringService(_lan, wan: null, "dc1");
        foreach (string operation in (string[])["list", "use", "use"])
        {
            RpcResult<IReadOnlyList<KeyringResponse>> result =
                await service.OperateAsync(new KeyringRequest { Operation = operation, Key = KeyText }, ResolvedToken.Unchecked);
            Assert.Equal("the gossip pool has stopped", Assert.Single(result.Value).Error);
        }
    }

    [Fact]
    public async Task Keyring_changes_of_a_pool_are_serialized()
    {
        using var service = new KeyringService(_lan, wan: null, "dc1");
        var turn = new TaskCompletionSource();
        _lan.Turn = turn.Task;
        Task first = service.OperateAsync(new KeyringRequest { Operation = "install", Key = KeyText }, ResolvedToken.Unchecked).AsTask();
        Task second = service.OperateAsync(new KeyringRequest { Operation = "use", Key = KeyText }, ResolvedToken.Unchecked).AsTask();
        Assert.Equal(["install " + KeyHex + " relay 0"], _lan.Calls);
        turn.SetResult();
        await Task.WhenAll(first, second).WaitAsync(Until.Deadline);
        Assert.Equal(["install " + KeyHex + " relay 0", "use " + KeyHex + " relay 0"], _lan.Calls);
    }
}
