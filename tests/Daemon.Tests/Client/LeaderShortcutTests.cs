using System.Net;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Client;

/// <summary>Tests which RPCs a client sends straight to the leader. Each server replies to a key read with its own name.</summary>
public sealed class LeaderShortcutTests : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly TimerWheel _poolTimers = new();
    private readonly TimerWheel _callerTimers;
    private readonly ServerList _servers = new("c1", TimeProvider.System);
    private readonly RpcPool _pool;
    private readonly ServerCaller _caller;
    private readonly NamedServer[] _cluster;
    private volatile string _leaderAddress;
    private int _lookups;

    public LeaderShortcutTests()
    {
        _callerTimers = new TimerWheel(_time);
        _pool = new RpcPool(new RpcDialer(new TcpDialer()), new RpcPoolSettings { Datacenter = "dc1" }, _poolTimers, NullLogger.Instance);
        var limiter = new RpcLimiter(new RateLimiter(-1, 0), NoMetrics.Instance);
        _caller = new ServerCaller(_pool, _servers, limiter, TimeSpan.FromHours(1), _callerTimers, _time);
        _cluster = [new("preferred", ReportLeader), new("other", ReportLeader), new("leader", ReportLeader)];
        foreach (NamedServer server in _cluster) _servers.Add(server.Address);
        _leaderAddress = Leader.Address.EndPoint.ToString();
    }

    private NamedServer Leader => _cluster[2];

    public async ValueTask DisposeAsync()
    {
        await _pool.DisposeAsync();
        foreach (NamedServer server in _cluster) await server.DisposeAsync();
        _poolTimers.Dispose();
        _callerTimers.Dispose();
    }

    [Fact]
    public async Task Quiet_client_uses_only_its_preferred_server()
    {
        for (int second = 0; second < 3; second++)
        {
            for (int i = 1; i < LeaderShortcut.BusyCount; i++) Assert.Equal("preferred", await ReadAsync());
            _time.Advance(LeaderShortcut.Interval);
        }

        Assert.Equal((0, 1), (Volatile.Read(ref _lookups), _pool.Connections));
    }

    [Fact]
    public async Task Busy_client_sends_only_what_the_leader_must_handle_to_the_leader()
    {
        await ReachAsync("leader");
        Assert.Equal("leader", await ReadAsync(new KeyRequest { RequireConsistent = true, Datacenter = "dc1" }));
        var write = new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = [1] } };
        Assert.Null((await _caller.CallAsync(KvsMethods.Apply, write)).Error);
        Assert.Equal(1, Leader.Writes);

        Assert.Equal("preferred", await ReadAsync(new KeyRequest { AllowStale = true }));
        Assert.Equal("preferred", await ReadAsync(new KeyRequest { MinQueryIndex = 1 }));
        Assert.Equal("preferred", await ReadAsync(new KeyRequest { Datacenter = "dc2" }));
        Assert.Equal("preferred", await ReadAsync(new KeyRequest { Affinity = new ServerAffinity() }));
        Assert.Equal(1, Volatile.Read(ref _lookups));
    }

    [Fact]
    public async Task Shortcut_follows_the_leader_and_expires_without_traffic()
    {
        await ReachAsync("leader");
        _leaderAddress = _cluster[1].Address.EndPoint.ToString();
        _time.Advance(LeaderShortcut.Interval);
        await ReachAsync("other");
        _time.Advance(LeaderShortcut.Lifetime);
        Assert.Equal("preferred", await ReadAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("not-a-member")]
    public async Task Shortcut_ends_if_the_reported_leader_is_not_a_known_server(string address)
    {
        await ReachAsync("leader");
        _leaderAddress = address;
        _time.Advance(LeaderShortcut.Interval);
        await ReachAsync("preferred");
    }

    [Fact]
    public async Task Leader_that_fails_the_ping_is_not_used()
    {
        await ReachAsync("leader");
        Leader.FailsPings = true;
        _time.Advance(LeaderShortcut.Interval);
        await ReachAsync("preferred");
    }

    [Fact]
    public async Task Rpc_that_the_former_leader_rejects_is_retried_on_the_preferred_server()
    {
        await ReachAsync("leader");
        Leader.Reply = static () => new(RpcResult<KvRow?>.Fail(RpcErrors.NoLeader));
        Assert.Equal("preferred", await ReadAsync(new KeyRequest { IsUrgent = true }));
        Assert.Null(_servers.Leader);
    }

    [Fact]
    public async Task Denial_is_returned_and_keeps_the_shortcut()
    {
        await ReachAsync("leader");
        Leader.Reply = static () => new(RpcResult<KvRow?>.Fail(RpcErrors.PermissionDenied));
        Assert.EndsWith(RpcErrors.PermissionDenied, await ReadAsync(), StringComparison.Ordinal);
        Assert.Equal(Leader.Address, _servers.Leader);
    }

    [Fact]
    public async Task Read_without_a_reply_from_the_leader_is_hedged_and_ends_the_shortcut()
    {
        await ReachAsync("leader");
        var never = new TaskCompletionSource<RpcResult<KvRow?>>();
        Leader.Reply = () => new(never.Task);
        Task<string> read = ReadAsync();
        await _time.AdvanceUntil(ReadHedger.Delay, () => read.IsCompleted);
        never.SetResult(RpcResult<KvRow?>.Ok(null));
        Assert.True(await read is "preferred" or "other");
        Assert.Null(_servers.Leader);
    }

    private string ReportLeader()
    {
        Interlocked.Increment(ref _lookups);
        return _leaderAddress;
    }

    /// <summary>Makes the client busy, and waits until its reads arrive at a server.</summary>
    private async Task ReachAsync(string node)
    {
        for (int i = 0; i < LeaderShortcut.BusyCount; i++) await ReadAsync();
        await Until.True(async () => await ReadAsync() == node);
    }

    private async Task<string> ReadAsync(KeyRequest? request = null)
    {
        RpcResult<KvRow?> result = await _caller.CallAsync(KvsMethods.Get, request ?? new KeyRequest());
        return result.Error ?? result.Value!.Value.Session;
    }

    private sealed class NamedServer : IProtocolHandlers, IAsyncDisposable
    {
        private readonly TimerWheel _timers = new();
        private readonly RpcServer _server;
        private readonly TcpAcceptor _acceptor;

        public NamedServer(string node, Func<string> leader)
        {
            Reply = () => new(RpcResult<KvRow?>.Ok(new DirEntry { Key = [1], Session = node }));
            RpcRegistry registry = new MethodTable()
                .Serve(StatusMethods.Leader, _ => new(RpcResult<string>.Ok(leader())))
                .Serve(StatusMethods.Ping, _ => new(FailsPings ? RpcResult<bool>.Fail("unavailable") : RpcResult<bool>.Ok(true)))
                .Serve(KvsMethods.Get, _ => Reply())
                .Serve(KvsMethods.Apply, _ => new(RpcResult<bool>.Ok(++Writes > 0)))
                .AsRegistry();
            _server = new RpcServer(registry, new RpcServerSettings(), _timers, NullLogger.Instance, NoMetrics.Instance);
            var byMode = new ProtocolSwitch(this, tls: null, _timers, NullLogger.Instance);
            _acceptor = TcpAcceptor.Listen(new IPEndPoint(IPAddress.Loopback, 0), byMode, new ConnectionLimiter(0), NullLogger.Instance);
            Address = new RpcServerAddress("dc1", node, _acceptor.LocalEndPoint, 2);
        }

        public RpcServerAddress Address { get; }

        public Func<ValueTask<RpcResult<KvRow?>>> Reply { get; set; }

        public bool FailsPings { get; set; }

        public int Writes { get; private set; }

        public Task OnRpcAsync(TcpConnection connection) => _server.ServeConnectionAsync(connection);

        public Task OnRaftAsync(TcpConnection connection) => Task.CompletedTask;

        public Task OnMultiplexedAsync(TcpConnection connection) => _server.ServeSessionAsync(connection);

        public Task OnSnapshotAsync(TcpConnection connection) => Task.CompletedTask;

        public async ValueTask DisposeAsync()
        {
            await _server.DisposeAsync();
            await _acceptor.DisposeAsync();
            _timers.Dispose();
        }
    }
}
