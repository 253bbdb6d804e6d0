using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Forwarding;

/// <summary>Tests which RPCs a server without a leader handles locally and which it must forward to the leader.</summary>
public sealed class RouteTests : IAsyncLifetime
{
    private const string NoLeader = "No cluster leader";
    private const string NoPath = "No path to datacenter";
    private const string NoKey = "Must provide key";

    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(options: new() { RpcHoldTimeout = TimeSpan.Zero });
        _server.Raft.Role = RaftRole.Follower;
        _server.Raft.LastContact = FakeConsensus.Ago(seconds: 0);
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Reads_go_to_the_leader_unless_stale_is_allowed()
    {
        RpcServices s = _server.PortServices;
        await Reads(new DcSpecificRequest(), CatalogMethods.ListNodes);
        await Reads(new DcSpecificRequest(), CatalogMethods.ListServices);
        await Reads(new DcSpecificRequest(), CatalogMethods.ServiceList);
        await Reads(new ServiceSpecificRequest { ServiceName = "a" }, CatalogMethods.ServiceNodes);
        await Reads(new NodeSpecificRequest { Node = "a" }, CatalogMethods.NodeServiceList);
        await Reads(new ChecksInStateRequest { State = "any" }, HealthMethods.ChecksInState);
        await Reads(new NodeSpecificRequest { Node = "a" }, HealthMethods.NodeChecks);
        await Reads(new ServiceSpecificRequest { ServiceName = "a" }, HealthMethods.ServiceChecks);
        await Reads(new ServiceSpecificRequest { ServiceName = "a" }, HealthMethods.ServiceNodes);
        await Reads(new HealthChangesRequest { ServiceName = "a" }, HealthMethods.Changes);
        await Reads(new KeyRequest { Key = "a"u8.ToArray() }, KvsMethods.Get);
        await Reads(new KeyRequest { Key = "a"u8.ToArray() }, KvsMethods.List);
        await Reads(new KvChangesRequest { Recurse = true }, KvsMethods.Changes);
        await Reads(new KeyListRequest(), KvsMethods.ListKeys);
        await Reads(new SessionSpecificRequest { SessionId = FakeConsensus.ServerId }, SessionMethods.Get);
        await Reads(new SessionSpecificRequest(), SessionMethods.List);
        await Reads(new NodeSpecificRequest { Node = "a" }, SessionMethods.NodeSessions);
        await Reads(new TxnReadRequest(), TxnMethods.Read);
        await Reads(new DcSpecificRequest(), OperatorMethods.RaftGetConfiguration);
        await Reads(new NodeSpecificRequest { Node = "a" }, InternalMethods.NodeInfo);
        await Reads(new DcSpecificRequest(), InternalMethods.NodeDump);
        await Reads(new ServiceDumpRequest(), InternalMethods.ServiceDump);
        await Reads(new EventFireRequest { Name = "e" }, InternalMethods.EventFire);
        await Reads(new DcSpecificRequest(), CoordinateMethods.ListNodes);
        await Reads(new NodeSpecificRequest { Node = "a" }, CoordinateMethods.Node);
    }

    [Fact]
    public async Task Writes_go_to_the_leader()
    {
        RpcServices s = _server.PortServices;
        await Writes(static dc => new RegisterRequest { Datacenter = dc, Node = "a", Address = "b" }, CatalogMethods.Register);
        await Writes(static dc => new DeregisterRequest { Datacenter = dc, Node = "a" }, CatalogMethods.Deregister);
        await Writes(static dc => Set(dc, "k"), KvsMethods.Apply);
        await Writes(
            static dc => new SessionRequest { Datacenter = dc, Op = SessionRequest.Create, Session = new Session { Node = "n1" } },
            SessionMethods.Apply);
        await Writes(static dc => new TxnRequest { Datacenter = dc }, TxnMethods.Apply);
        await Writes(static dc => new CoordinateUpdateRequest(dc, "n1", "", null, ""), CoordinateMethods.Update);
    }

    [Fact]
    public async Task Session_renewal_goes_to_the_leader_even_if_stale_is_allowed()
    {
        var request = new SessionSpecificRequest { SessionId = FakeConsensus.ServerId, AllowStale = true };
        Assert.Equal(NoLeader, (await _server.PortServices.CallAsync(SessionMethods.Renew, request)).Error);
        _server.Raft.Role = RaftRole.Leader;
        Assert.Null((await _server.PortServices.CallAsync(SessionMethods.Renew, request)).Error);
    }

    [Fact]
    public async Task RPCs_about_the_server_itself_are_handled_locally()
    {
        RpcServices s = _server.PortServices;
        Assert.Null((await s.CallAsync(StatusMethods.Ping, default)).Error);
        Assert.Null((await s.CallAsync(StatusMethods.RaftStats, default)).Error);
        Assert.Equal("", (await s.CallAsync(StatusMethods.Leader, new DcSpecificRequest())).Value);
        Assert.Single((await s.CallAsync(StatusMethods.Peers, new DcSpecificRequest())).Value);
        var elsewhere = new DcSpecificRequest { Datacenter = "dc9" };
        Assert.Equal(NoPath, (await s.CallAsync(StatusMethods.Leader, elsewhere)).Error);
        Assert.Equal(NoPath, (await s.CallAsync(StatusMethods.Peers, elsewhere)).Error);
        Assert.Equal(["dc1"], (await s.CallAsync(CatalogMethods.ListDatacenters, new DatacentersRequest())).Value);
        Assert.Null((await s.CallAsync(CoordinateMethods.ListDatacenters, default)).Error);
        Assert.Null((await s.CallAsync(InternalMethods.KeyringOperation, new KeyringRequest { Operation = KeyringOperations.List })).Error);
    }

    [Fact]
    public async Task Server_that_never_caught_up_serves_no_stale_reads()
    {
        await using TestServer fresh = await TestServer.StartAsync(options: new() { RpcHoldTimeout = TimeSpan.Zero });
        fresh.Raft.Role = RaftRole.Follower;
        var request = new KeyRequest { Key = "a"u8.ToArray(), AllowStale = true };
        Assert.Equal(NoLeader, (await fresh.PortServices.CallAsync(KvsMethods.Get, request)).Error);
        fresh.Raft.IsBehind = true;
        fresh.Raft.LastContact = FakeConsensus.Ago(seconds: 0);
        Assert.Equal(NoLeader, (await fresh.PortServices.CallAsync(KvsMethods.Get, request)).Error);
        fresh.Raft.IsBehind = false;
        Assert.Null((await fresh.PortServices.CallAsync(KvsMethods.Get, request)).Error);
    }

    [Fact]
    public async Task Unsupported_tag_filter_is_rejected_before_forwarding()
    {
        var request = new ServiceSpecificRequest { ServiceName = "a", TagFilter = true };
        Assert.Equal("Tag filtering is not supported", (await _server.PortServices.CallAsync(HealthMethods.ServiceChecks, request)).Error);
    }

    [Fact]
    public async Task Only_local_RPCs_are_counted_and_rate_limited()
    {
        _server.Raft.Role = RaftRole.Leader;
        _server.OwnLimit.Reload(0, 2);
        Assert.Equal(404, (await _server.GetAsync("/v1/kv/a")).Status);
        Assert.Equal(200, (await _server.GetAsync("/v1/status/leader")).Status);
        Assert.Equal(429, (await _server.GetAsync("/v1/kv/a")).Status);
        Assert.Equal(429, (await _server.PutAsync("/v1/kv/a", "1")).Status);
        Assert.Equal(429, (await _server.GetAsync("/v1/snapshot")).Status);
        Assert.Equal(NoKey, (await _server.PortServices.CallAsync(KvsMethods.Apply, Set("dc1", ""))).Error);
        Assert.Equal((5, 3), (Count("consul.client.rpc"), Count("consul.client.rpc.exceeded")));
    }

    private long Count(string metric) => _server.Metrics.All().Single(series => series.Name == metric).ReadTotals().Count;

    private static KvsRequest Set(string datacenter, string key) => new()
    {
        Datacenter = datacenter,
        Op = KvsOp.Set,
        DirEnt = new DirEntry { Key = System.Text.Encoding.UTF8.GetBytes(key) },
    };

    private async Task Reads<TRequest, T>(TRequest request, ServiceMethod<TRequest, T> method)
        where TRequest : QueryRequest
    {
        Assert.Equal(NoLeader, (await _server.PortServices.CallAsync(method, request)).Error);
        request.Datacenter = "dc9";
        Assert.Equal(NoPath, (await _server.PortServices.CallAsync(method, request)).Error);
        request.Datacenter = "dc1";
        request.AllowStale = true;
        Assert.Null((await _server.PortServices.CallAsync(method, request)).Error);
    }

    private async Task Writes<TRequest, T>(Func<string, TRequest> request, ServiceMethod<TRequest, T> method)
    {
        Assert.Equal(NoLeader, (await _server.PortServices.CallAsync(method, request(""))).Error);
        Assert.Equal(NoPath, (await _server.PortServices.CallAsync(method, request("dc9"))).Error);
    }
}
