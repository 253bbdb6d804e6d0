using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Changes;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Server.Connect;
using Consul.Fast.Daemon.Server.Federation;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Cache;
using Consul.Fast.Daemon.Tests.Datacenters;
using Consul.Fast.Daemon.Tests.Http;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>
/// The RPC services on a real state store and a single-node fake consensus, behind the real RPC routing and the real HTTP API.
/// </summary>
internal sealed class TestServer : IServerContext, ISessionTimers, IAsyncDisposable
{
    private readonly TimerWheel _timers = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Dictionary<string, ServerTags> _servers = [];
    private readonly RpcPool _pool;
    private readonly KeyringService _keyrings;
    private readonly SnapshotService _snapshots;
    private readonly AgentCache _cache;
    private readonly TestAcl? _acl;
    private HttpTestServer _http = null!;

    private TestServer(ServerConfig options, TimeProvider time, string name, string datacenter, TestAcl? acl, AclConfig? access, PrimaryRouting? routing,
        ApiVersion version, MemoryBudget budget)
    {
        Acl = acl?.Routing ?? routing
            ?? new PrimaryRouting(isEnabled: false, datacenter, datacenter, static () => false) { HasMesh = true };
        Datacenter = datacenter;
        Time = time;
        Retention = new RetentionClock(time, NullLogger.Instance);
        NodeName = name;
        Store = new StateStore(new WatchHub(_timers), TimeProvider.System, Metrics);
        Snapshots = new MemorySnapshotStore(TimeProvider.System);
        Raft = new FakeConsensus(Store, Snapshots);
        if (acl is not null) access ??= new AclConfig { Enabled = true, DefaultPolicy = "deny" };
        Config = new AgentConfig { Node = new NodeConfig { Name = name, Datacenter = datacenter }, Server = options, Acl = access ?? new(), ApiVersion = version };
        if (access is { Enabled: true }) Tokens = new LocalTokenResolver(Config, Store, () => access.Tokens.AgentMaster, time, NullLogger.Instance);
        if (Tokens.IsEnabled) WriteOrder = new WriteOrder(Store);
        NodeSpellings = new NodeSpellings(Store);
        KvQuota = new KvStoreQuota(Store, Raft, budget, time, Metrics, NullLogger.Instance);
        Levels = new StateLevelGate(Raft, Store, id => FindLevelTags(id), () => SecondaryMembers, time, NullLogger.Instance);
        Commands = new CommandProposer(Raft, levels: Levels, envelopes: new CommandEnvelopes(this), order: WriteOrder);
        Gate = new LeaderGate(this);
        Raft.Changed += Gate.Changes.Raise;
        Queries = new BlockingQuery(this, Gate);
        Coordinates = new CoordinateBatcher(Commands, TimeSpan.FromHours(1), Time, NullLogger.Instance);
        _keyrings = new KeyringService(Lan, wan: null, Datacenter);
        _snapshots = new SnapshotService(this, Gate, Levels, Snapshots, Path.GetTempPath(), Reestablish, NullLogger.Instance);
        Local = new MethodTable(Tokens, NullLogger.Instance);
        ServerServices.AddTo(
            Local, this, Queries, Commands, this, new OperatorService(this, Commands, Autopilot, NullLogger.Instance),
            new EventService(Lan, Gate), _keyrings, Coordinates, new WanMap(null, Datacenter),
            CallOtherServer, NullLoggerFactory.Instance);
        ServerMesh.AddConfigServices(Local, this, Queries, Commands, NullLoggerFactory.Instance);
        new FederationService(this, Queries, Commands).AddTo(Local);
        var dialer = new RpcDialer(new TcpDialer());
        _pool = new RpcPool(dialer, new RpcPoolSettings { Datacenter = Datacenter }, _timers, NullLogger.Instance);
        LeaderRoute route = Route = new LeaderRoute(this, Gate, Commands, _servers.GetValueOrDefault, NullLogger.Instance);
        var leader = new LeaderCaller(route, _pool, options.RpcHoldTimeout, Time, _stopping.Token);
        var archives = new SnapshotCaller(dialer, Datacenter);
        OtherDatacenters = new DatacenterCaller(Datacenters, _pool, options.RpcHoldTimeout, LocalTokens.Contains, Time, NullLogger.Instance);
        new UsageService(this, Queries, OtherDatacenters, NullLogger.Instance).AddTo(Local);
        var remoteArchives = new DatacenterSnapshots(Datacenters, archives);
        if (acl is not null) AclContext = acl.AddTo(Local, this, Queries, Commands, OtherDatacenters);
        _acl = acl;
        Requests = new RequestLimiter(() => Gate.IsLeader, Metrics, Time);
        Services = Routed(new RpcLimiter(OwnLimit, Metrics));
        PortServices = Routed(limiter: null);
        Delivery = new DeliveryAuthorizer(Tokens, Datacenter, deniesWhenDown: false, TimeProvider.System);
        _cache = Caches.Create(Services, authorizer: Delivery);
        Changes = new KvChangeFeeds(Services, Delivery, Datacenter, _timers, Metrics, NullLogger.Instance);

        RpcServices Routed(RpcLimiter? limiter) =>
            new(new RoutedMethods(Local, leader, OtherDatacenters, Acl, limiter, Requests),
                new RoutedSnapshots(route, archives, new GuardedSnapshots(_snapshots, Tokens), remoteArchives, limiter));
    }

    public StateLevelGate Levels { get; }

    public WriteOrder? WriteOrder { get; }

    public NodeSpellings NodeSpellings { get; }

    public KvStoreQuota KvQuota { get; }

    /// <summary>Returns the tags by which the gate judges a server of the Raft configuration. By default, every server is current.</summary>
    public Func<string, ServerTags?> FindLevelTags { get; set; } = static id => new ServerTags
    {
        Name = id,
        ShortName = id,
        Id = id,
        Datacenter = "dc1",
        Segment = "",
        Address = new(System.Net.IPAddress.Loopback, 8300),
        Version = 2,
        Build = "1.10.12",
        Level = Storage.Records.StateFeature.SupportedLevel,
    };

    /// <summary>The WAN members that replicate from this server's datacenter.</summary>
    public List<Gossip.Membership.Member> SecondaryMembers { get; } = [];

    /// <summary>The RPC methods that this server handles locally.</summary>
    public MethodTable Local { get; }

    /// <summary>The RPC services as called by the HTTP API.</summary>
    public RpcServices Services { get; }

    /// <summary>The RPC services as called by other agents.</summary>
    public RpcServices PortServices { get; }

    public FakePool Lan { get; } = new();

    /// <summary>Local tokens, which are unknown to other datacenters.</summary>
    public HashSet<string> LocalTokens { get; } = [];

    /// <summary>The routes to other datacenters.</summary>
    public FakeRoutes Datacenters { get; } = new();

    /// <summary>Sends RPCs to other datacenters.</summary>
    public DatacenterCaller OtherDatacenters { get; }

    /// <summary>Handles the prepared queries that are sent to other datacenters.</summary>
    public Func<PreparedQueryExecuteRemoteRequest, RpcResult<PreparedQueryExecuteResponse>> Others { get; set; } =
        static _ => RpcResult<PreparedQueryExecuteResponse>.Fail("nobody there");

    public IReadOnlyList<string> KnownDatacenters { get; set; } = ["dc1"];

    /// <summary>Resolves callers' permissions. Allows everything unless ACLs are enabled.</summary>
    public ITokenResolver Tokens { get; } = OpenAccess.Instance;

    public DeliveryAuthorizer Delivery { get; }

    public KvChangeFeeds Changes { get; }

    /// <summary>Rate limits the RPCs made by the HTTP API.</summary>
    public RateLimiter OwnLimit { get; } = new(-1, 0);

    public RequestLimiter Requests { get; }

    public MetricsRegistry Metrics { get; } = new(new TelemetryConfig(), "host");

    public StateStore Store { get; }

    public FakeConsensus Raft { get; }

    public MemorySnapshotStore Snapshots { get; }

    public CommandProposer Commands { get; }

    public LeaderGate Gate { get; }

    public LeaderRoute Route { get; }

    public RpcPool Pool => _pool;

    public BlockingQuery Queries { get; }

    public FakeAutopilot Autopilot { get; } = new();

    /// <summary>The coordinate batcher, which writes only when a test flushes it.</summary>
    public CoordinateBatcher Coordinates { get; }

    public bool CoordinatesDisabled { get; set; }

    public AgentConfig Config { get; }

    public TimeProvider Time { get; }

    public RetentionClock Retention { get; }

    public string Datacenter { get; }

    public PrimaryRouting Acl { get; }

    /// <summary>Null unless ACLs are enabled.</summary>
    public AclContext? AclContext { get; }

    public string NodeName { get; }

    public bool ConsistentReadReady
    {
        get;
        set
        {
            field = value;
            Gate.Changes.Raise();
        }
    } = true;

    public bool IsLeaving
    {
        get;
        set
        {
            field = value;
            Gate.Changes.Raise();
        }
    }

    /// <summary>The IDs of the sessions whose TTL timer was reset, in order.</summary>
    public List<string> Reset { get; } = [];

    public List<string> Cleared { get; } = [];

    /// <summary>The number of times leadership was reasserted.</summary>
    public int Retaken { get; private set; }

    public HttpTestServer Http => _http;

    IConsensus IServerContext.Consensus => Raft;

    IReadOnlyList<string> IServerContext.Datacenters => KnownDatacenters;

    IMetrics IServerContext.Metrics => Metrics;

    public static async Task<TestServer> StartAsync(
        HttpOptions? http = null, ServerConfig? options = null, TimeProvider? time = null, string name = "n1",
        string datacenter = "dc1", TestAcl? acl = null, AclConfig? access = null, bool isEmpty = false, PrimaryRouting? routing = null,
        long memoryLimit = 4L << 30)
    {
        var server = new TestServer(
            options ?? new ServerConfig { RpcHoldTimeout = TimeSpan.FromMilliseconds(300) }, time ?? TimeProvider.System, name, datacenter, acl, access,
            routing, http?.ApiVersion ?? ApiVersion.V110, new MemoryBudget(memoryLimit));
        http ??= new HttpOptions();
        server._http = await HttpTestServer.StartAsync(server.Map, http with { Node = http.Node with { Name = "n1", Datacenter = datacenter } });
        if (isEmpty) return server;
        var node = new RegisterRequest
        {
            Datacenter = datacenter,
            Node = "n1",
            Address = "127.0.0.1",
            Check = new HealthCheck { Node = "n1", CheckId = "serfHealth", Name = "Serf Health Status", Status = CheckStatus.Passing },
        };
        Assert.Null(ProposalError.Describe(await server.Commands.ProposeAsync(node)));
        return server;
    }

    /// <summary>Adds a server to the pool that accepts RPCs at the given address.</summary>
    /// <returns>The address in the format that Raft uses.</returns>
    public string Know(string name, IPEndPoint address, bool isConsulFast = false)
    {
        string text = ServerLookup.AddressText(address);
        _servers[text] = new ServerTags
        {
            Name = name,
            ShortName = name,
            Id = FakeConsensus.ServerId,
            Datacenter = Datacenter,
            Segment = "",
            Address = address,
            Version = 2,
            Build = "1.10.12",
            Level = isConsulFast ? StateFeature.SupportedLevel : 0,
        };
        Gate.Changes.Raise();
        return text;
    }

    /// <summary>Removes a server from the pool.</summary>
    public void Forget(string address) => _servers.Remove(address);

    /// <summary>Simulates the start of a shutdown by cancelling the RPCs that are waiting for a leader.</summary>
    public async Task StopHoldingAsync()
    {
        await _stopping.CancelAsync();
        Gate.Changes.Raise();
    }

    public ServerIdentity? FindServer(string raftId) => raftId == FakeConsensus.ServerId ? new ServerIdentity("n1", "3") : null;

    void ISessionTimers.Reset(Session session) => Reset.Add(session.Id);

    void ISessionTimers.Clear(string sessionId) => Cleared.Add(sessionId);

    public Task<Reply> GetAsync(string target, params (string Name, string Value)[] headers) => SendAsync(HttpMethod.Get, target, null, headers);

    public Task<Reply> PutAsync(string target, string? body = null) => SendAsync(HttpMethod.Put, target, body is null ? null : Encoding.UTF8.GetBytes(body));

    public Task<Reply> PutAsync(string target, byte[] body) => SendAsync(HttpMethod.Put, target, body);

    public Task<Reply> DeleteAsync(string target) => SendAsync(HttpMethod.Delete, target, null);

    public async Task<Reply> SendAsync(HttpMethod method, string target, byte[]? body, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(method, target);
        if (body is not null) request.Content = new ByteArrayContent(body);
        foreach ((string name, string value) in headers) request.Headers.TryAddWithoutValidation(name, value);
        using HttpResponseMessage response = await _http.Client.SendAsync(request);
        return new Reply((int)response.StatusCode, await response.Content.ReadAsStringAsync(), response.Headers, response.Content.Headers);
    }

    /// <summary>Switches from legacy intentions to config entries, as the first leader does.</summary>
    public async Task MigrateIntentionsAsync()
    {
        var format = new SystemMetadataEntry(SystemMetadataEntry.IntentionFormat, SystemMetadataEntry.IntentionsAreConfigEntries);
        Assert.Null(ProposalError.Describe(
            await Commands.ProposeAsync(new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = format })));
    }

    /// <summary>Creates a session and returns its ID.</summary>
    public async Task<string> CreateSessionAsync(string body = "{}")
    {
        Reply created = await PutAsync("/v1/session/create", body);
        Assert.Equal(200, created.Status);
        return JsonElement.Parse(created.Body).GetProperty("ID").GetString()!;
    }

    public async ValueTask DisposeAsync()
    {
        await StopHoldingAsync();
        await _http.DisposeAsync();
        Changes.Dispose();
        _cache.Dispose();
        await _pool.DisposeAsync();
        _snapshots.Dispose();
        _keyrings.Dispose();
        _stopping.Dispose();
        _timers.Dispose();
    }

    private ValueTask<RpcResult<PreparedQueryExecuteResponse>> CallOtherServer(PreparedQueryExecuteRemoteRequest request) =>
        new(Others(request));

    private ValueTask<string?> Reestablish(CancellationToken cancellation)
    {
        Retaken++;
        return default;
    }

    public void Map(RouteTable routes)
    {
        new KvEndpoint(Services) { Changes = new(Changes, new ResponseCacheBudget()) }.Map(routes);
        new KvHistoryEndpoint(Services).Map(routes);
        new KvRefreshEndpoint(Services).Map(routes);
        new SessionEndpoint(Services).Map(routes);
        new TxnEndpoint(Services).Map(routes);
        new PreparedQueryEndpoint(Services, _cache, new ResponseCacheBudget()).Map(routes);
        var memory = new ResponseCacheBudget();
        new CatalogEndpoint(Services, _cache, memory).Map(routes);
        new HealthEndpoint(Services, _cache, views: null, memory).Map(routes);
        new InternalUiEndpoint(Services, history: null, new AgentAuthorization(Tokens, Delivery, "n1"), TimeProvider.System).Map(routes);
        new MeshUiEndpoint(Services, Datacenter, ["consul.", ""]).Map(routes);
        new IntentionEndpoint(Services, _cache).Map(routes);
        new AuthorizeEndpoint(_cache, new AgentAuthorization(Tokens, Delivery, "n1")).Map(routes);
        new FederationEndpoint(Services).Map(routes);
        new CoordinateEndpoint(Services, () => CoordinatesDisabled).Map(routes);
        new ConfigEntryEndpoint(Services, Tokens).Map(routes);
        new DiscoveryChainEndpoint(_cache).Map(routes);
        new StatusEndpoint(Services).Map(routes);
        new OperatorRaftEndpoint(Services).Map(routes);
        new OperatorAutopilotEndpoint(Services).Map(routes);
        new UsageEndpoint(Services).Map(routes);
        new ConnectCaEndpoint(Services).Map(routes);
        new AgentConnectEndpoint(_cache, new LeafCertificates(_cache, Datacenter, Time)).Map(routes);
        new SnapshotEndpoint(Services.Snapshots).Map(routes);
        if (_acl is not null) AclEndpoint.Map(routes, Services, Tokens, Acl.Primary);
    }
}

internal sealed record Reply(int Status, string Body, HttpResponseHeaders Headers, HttpContentHeaders ContentHeaders)
{
    public ulong Index => ulong.Parse(Headers.GetValues("X-Consul-Index").Single());

    public string? Header(string name) => Headers.TryGetValues(name, out IEnumerable<string>? values) ? values.Single() : null;

    /// <summary>Returns all values of a response or content header joined by commas, or null if it is absent.</summary>
    public string? GetHeader(string name) => Headers.TryGetValues(name, out IEnumerable<string>? values)
        || ContentHeaders.TryGetValues(name, out values) ? string.Join(',', values) : null;

    public JsonElement Json => JsonElement.Parse(Body);
}
