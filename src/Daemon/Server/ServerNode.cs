using System.Globalization;
using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Node;
using Consul.Fast.Consensus.Transport;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Server.Admission;
using Consul.Fast.Daemon.Server.Backup;
using Consul.Fast.Daemon.Server.Connect;
using Consul.Fast.Daemon.Server.Enrollment;
using Consul.Fast.Daemon.Server.Federation;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Server.Intentions;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Server.Port;
using Consul.Fast.Daemon.Server.Recovery;
using Consul.Fast.Daemon.Server.Replication;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Daemon.Server.Subscriptions;
using Consul.Fast.Daemon.Telemetry.Traffic;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Consul.Fast.Net.Yamux;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// The server part of an agent: the Raft log, state store, consensus, leader routines and RPC services, all wired together here. Started
/// once and disposed once.
/// </summary>
internal sealed class ServerNode : IServerContext, IAsyncDisposable
{
    /// <summary>
    /// How long in-flight RPCs may run when a leaving server closes its port. Waiting for blocking queries would take minutes.
    /// </summary>
    private static readonly TimeSpan PortDrainTime = TimeSpan.FromSeconds(1);

    /// <summary>How long an idle connection to another server stays open, and how many idle streams it retains.</summary>
    private static readonly TimeSpan PoolIdleTime = TimeSpan.FromSeconds(120);
    private const int PoolIdleStreams = 64;

    /// <summary>
    /// RPCs to other servers have no timeout, and forwarded client RPCs wait on them. Keepalives must therefore detect a partitioned server
    /// before the clients time out.
    /// </summary>
    private static readonly YamuxSettings PoolYamux =
        new() { KeepAliveInterval = TimeSpan.FromSeconds(5), PingTimeout = TimeSpan.FromSeconds(5) };

    /// <summary>How often coordinate updates are written.</summary>
    private static readonly TimeSpan CoordinatePeriod = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CoordinatePeriodDev = TimeSpan.FromMilliseconds(100);

    private readonly AgentConfig _config;
    private readonly OwnPool _lan;
    private readonly IGossipPool? _wan;
    private readonly DatacenterRoutes _datacenters;
    private readonly ServerLookup _servers;
    private readonly CoordinateBatcher _coordinates;
    private readonly ILogger _logger;
    private readonly ServerStorage _storage;
    private readonly ServerFence _fence;
    private readonly ClusterGuard _guard;
    private readonly RaftTransport _transport;
    private readonly RaftNode _raft;
    private readonly Bootstrapper? _bootstrapper;
    private readonly LeaveSequence _leave;
    private readonly ClusterIdAssigner _naming;
    private readonly ConfigEntryBootstrap _entries;
    private readonly LeaderLoop _leader;
    private readonly ServerAutopilot _autopilot;
    private readonly ServerGauges _gauges;
    private readonly GrpcServer _grpc;
    private readonly RpcPort _port;
    private readonly SnapshotService _snapshots;
    private readonly KeyringService _keyrings;
    private readonly ServerRoutes _routes;
    private SnapshotSchedule? _schedule;
    private volatile bool _leaving;

    /// <summary>Opens the on-disk state. The node does not participate in the cluster until <see cref="StartAsync"/> is called.</summary>
    /// <param name="masterToken">Returns the agent master token; empty if unset.</param>
    /// <param name="replicationToken">Returns the token for replicating from the primary datacenter; empty if unset.</param>
    /// <exception cref="IOException">The data directory is corrupt, in use, unwritable, or from a newer version.</exception>
    public ServerNode(
        AgentConfig config,
        OwnPool lan,
        IGossipPool? wan,
        Func<string> masterToken,
        ClusterIdentity cluster,
        TlsContext tls,
        Func<string> replicationToken,
        TimerWheel timers,
        TimeProvider time,
        IMetrics metrics,
        ILoggerFactory loggers)
    {
        (_config, _lan, _wan) = (config, lan, wan);
        _servers = new ServerLookup(config.Node.Datacenter);
        (Time, Metrics) = (time, metrics);
        Options = OptionsOf(config);
        Acl = PlaceOf(config, replicationToken);
        ILogger logger = _logger = loggers.CreateLogger("agent.server");
        _storage = ServerStorage.Open(config, time, loggers);
        if (_storage.IsEmpty) NameAnew(cluster, config);
        Store = new StateStore(new WatchHub(timers), time, metrics, loggers.CreateLogger("agent.fsm"));
        ILogger aclLogger = loggers.CreateLogger("agent.server.acl"), rpcLogger = loggers.CreateLogger("agent.server.rpc");
        if (config.Acl.Enabled) Tokens = CreateTokenResolver(masterToken, timers, aclLogger);
        TcpDialer tcp = OwnDialer.CreateTcp(config, tls);
        var dialer = new RpcDialer(tcp);
        Pool = PoolOf(dialer, timers, loggers);
        _fence = new ServerFence(cluster, NodeName);
        var peers = new RaftPeerPolicy(cluster, _fence, () => Consensus, _servers, Probe, time);
        _transport = TransportOf(tcp, peers, timers, loggers.CreateLogger("agent.server.raft"));
        _raft = RaftOf(timers, loggers.CreateLogger("agent.server.raft"));
        _leave = new LeaveSequence(_raft, _servers, config.Node.Id, time, logger);
        var gate = new LeaderGate(this);
        var commands = new CommandProposer(_raft, new UnchangedWrites(this, gate));
        var wanMap = new WanMap(wan, Datacenter);
        _datacenters = new DatacenterRoutes(Datacenter, wanMap, PingAsync, time, metrics, loggers);
        var others = new DatacenterCaller(_datacenters, Pool, Options.RpcHoldTimeout, IsLocalToken, time, rpcLogger);
        (_guard, ServerAdmission admission) = CreateGuard(peers);
        _autopilot = new ServerAutopilot(config, _raft, lan, wan, Store, commands, Probe, admission, time, metrics, loggers);
        var acl = new AclContext(this, new BlockingQuery(this, gate), commands, others);
        var sessions = new SessionTimers(Store, commands, timers, logger, metrics);
        _naming = new ClusterIdAssigner(Store, commands, cluster, () => _raft.Status.CompleteAt is not null, logger);
        var replication = new AclReplication(acl, config.Acl.EnableTokenReplication, replicationToken, aclLogger);
        var connect = new ConnectContext(this, commands, others, ConnectOptionsOf(config, replicationToken));
        var authority = new CertificateAuthority(connect, loggers.CreateLogger("agent.server.connect"));
        _entries = new ConfigEntryBootstrap(this, commands) { Entries = config.BootstrapEntries };
        _leader = LeaderOf(
            commands, sessions, [_naming, new AclLeaderRoutine(acl, config.Acl.Tokens.Master, logger), replication, authority],
            MeshDuties(acl, commands, others, replicationToken, replication.Failures, loggers));
        _gauges = new ServerGauges(this, sessions, lan, _storage.Log, metrics);
        _snapshots = SnapshotsOf(gate, loggers.CreateLogger("agent.server.snapshot"));
        _keyrings = new KeyringService(lan, wan, Datacenter, others);
        _coordinates = CoordinatesOf(commands, loggers);
        MethodTable local = CreateServices(gate, commands, sessions, wanMap, others, loggers);
        replication.AddTo(local);
        var signing = new ConnectCaService(connect, acl.Queries, authority);
        signing.AddTo(local);
        AddRecovery(local, cluster, tls, authority, logger);
        AclServices.AddTo(local, acl, config.Node.DataDir, aclLogger);
        _routes = new ServerRoutes(
            config, this, gate, _servers, others, local, new GuardedSnapshots(_snapshots, Tokens), Pool, dialer, logger);
        _grpc = new GrpcServer(config, Store, gate.AwaitStaleAsync, _datacenters, tcp, Tokens, timers, metrics, rpcLogger);
        AutoConfigService? settings = config.AutoConfig.Authorizes ? new(config, _routes.Leader, acl, signing, lan, tls) : null;
        _port = new RpcPort(
            config, local.OnWire(_routes.Others, Watch), _routes.Others, settings, _transport, _grpc, tls, timers, metrics, loggers);
        if (config.Server.BootstrapExpect > 0) _bootstrapper = BootstrapperOf(config.Server.BootstrapExpect);
    }

    /// <summary>
    /// Resets the cluster ID for an empty log. A server that bootstraps alone creates a new ID immediately, so that no peer ever sees it
    /// without one.
    /// </summary>
    private static void NameAnew(ClusterIdentity cluster, AgentConfig config)
    {
        cluster.Forget();
        if (RaftSettings.Bootstrap(config) is not null) cluster.Learn(ClusterId.Create());
    }

    /// <summary>
    /// Creates the leader routines for federation states, intentions and config entries. The federation and intention routines wait until
    /// all servers support their feature.
    /// </summary>
    private IEnumerable<ILeaderRoutine> MeshDuties(
        AclContext acl, CommandProposer commands, DatacenterCaller others, Func<string> replicationToken, ReplicationFailures failures,
        ILoggerFactory loggers) =>
    [
        new FederationStateSync(
            this, acl.Queries, commands, others, () => _servers.All.All(static server => server.KnowsFederationStates), replicationToken,
            failures, _logger),
        new IntentionMigration(
            this, commands, others, () => _servers.All.All(static server => server.KnowsIntentionEntries), replicationToken, _logger),
        new ConfigEntryReplication(
            this, commands, others, replicationToken, failures, loggers.CreateLogger("agent.server.replication.config_entry")),
        _entries,
    ];

    private RaftNode RaftOf(TimerWheel timers, ILogger logger) => new(
        RaftSettings.From(_config) with { Metrics = Metrics }, _storage.Log, _storage.Snapshots, Store, timers, Time, logger, _transport);

    private CoordinateBatcher CoordinatesOf(CommandProposer commands, ILoggerFactory loggers) => new(
        commands, _config.Node.DevMode ? CoordinatePeriodDev : CoordinatePeriod, Time, loggers.CreateLogger("agent.server.coordinate"));

    private MethodTable CreateServices(
        LeaderGate gate, CommandProposer commands, SessionTimers sessions, WanMap wanMap, DatacenterCaller others,
        ILoggerFactory loggers) => ServerServices.Create(
        this, gate, commands, sessions,
        new OperatorService(this, commands, _autopilot.Loop, loggers.CreateLogger("agent.server.operator")),
        new EventService(_lan, gate), _keyrings, _coordinates, wanMap,
        request => others.CallAsync(PreparedQueryMethods.ExecuteRemote, request, request.Datacenter), loggers);

    private (ClusterGuard, ServerAdmission) CreateGuard(RaftPeerPolicy peers)
    {
        var history = new MemberHistory(ServerStorage.FilePath(_config, "member-history"), _storage.IsEmpty, _logger);
        var admission = new ServerAdmission(_raft, _lan, history, Probe, _fence, Time);
        var guard = new ClusterGuard(
            _raft, history, admission, peers, _fence, member => _leader.OnMemberChanged(member, isReap: false), Time, _logger);
        return (guard, admission);
    }

    /// <summary>Registers the diagnostic and recovery RPCs, which work without a leader.</summary>
    private void AddRecovery(MethodTable local, ClusterIdentity cluster, TlsContext tls, CertificateAuthority authority, ILogger logger)
    {
        var survey = new ServerSurvey(this, _config, _lan, Pool, tls, cluster, authority, () => _schedule?.Failure ?? "");
        survey.AddTo(local);
        new MajorityRecovery(this, survey, _raft.GoOnAloneAsync, cluster, _lan, logger).AddTo(local);
    }

    private Bootstrapper BootstrapperOf(int expected) => new(
        new BootstrapSettings(expected, Datacenter), _lan, HasRaftState, Probe.GetPeersAsync, _raft.BootstrapAsync, Time, _logger);

    private static PrimaryRouting PlaceOf(AgentConfig config, Func<string> replicationToken) => new(
        config.Acl.Enabled, config.Node.Datacenter, config.Node.PrimaryDatacenter,
        () => config.Acl.EnableTokenReplication && replicationToken().Length > 0)
    {
        HasMesh = config.Connect.Enabled,
    };

    private static ConnectOptions ConnectOptionsOf(AgentConfig config, Func<string> replicationToken) => new()
    {
        Initial = InitialAuthority.Of(config.Connect),
        ReplicationToken = replicationToken,
    };

    private static ServerOptions OptionsOf(AgentConfig config) => new()
    {
        RpcHoldTimeout = config.Server.RpcHoldTimeout,
        DefaultQueryTime = config.Server.DefaultQueryTime,
        MaxQueryTime = config.Server.MaxQueryTime,
        SessionTtlMin = config.Server.SessionTtlMin,
        EnableKeyListPolicy = config.Acl.EnableKeyListPolicy,
        AclTokenTtl = config.Acl.TokenTtl,
    };

    private StartupTokenResolver CreateTokenResolver(Func<string> master, TimerWheel timers, ILogger logger)
    {
        return new StartupTokenResolver(
            TokensOf(_config, master, logger), Store, _storage.Log, () => _raft.Status, CreateScratch, master, logger);

        (StateStore, LocalTokenResolver) CreateScratch()
        {
            var scratch = new StateStore(new WatchHub(timers), Time);
            return (scratch, new LocalTokenResolver(_config, scratch, master, Time, logger));
        }
    }

    private ITokenResolver TokensOf(AgentConfig config, Func<string> master, ILogger logger)
    {
        var stored = new LeaderFallbackResolver(
            new LocalTokenResolver(config, Store, master, Time, logger), Store,
            () => _raft.Status is { Role: not RaftRole.Leader, LeaderAddress.Length: > 0 },
            request => _routes.Others.CallAsync(AclTokenMethods.Read, request), Datacenter);
        if (Acl.IsPrimary) return stored;
        var primary = new ServerTokenSource(() => Services, Datacenter, Acl.Primary);
        var remote = new RemoteTokenResolver(config, new SecondaryTokenSource(Store, primary), master, Time, Metrics, logger);
        return config.Acl.EnableTokenReplication ? new ReplicatedTokenResolver(Store, stored, remote) : remote;
    }

    private RpcPool PoolOf(RpcDialer dialer, TimerWheel timers, ILoggerFactory loggers) => new(
        dialer,
        new RpcPoolSettings { Datacenter = Datacenter, IdleStreamsMax = PoolIdleStreams, IdleTime = PoolIdleTime, Yamux = PoolYamux },
        timers,
        loggers.CreateLogger("agent.server.rpc"));

    private SnapshotService SnapshotsOf(LeaderGate gate, ILogger logger) => new(
        this, gate, _storage.Snapshots, _storage.TemporaryDirectory, _leader.RetakeAsync, logger, _naming.Adopt);

    private LeaderLoop LeaderOf(
        CommandProposer commands, SessionTimers sessions, IReadOnlyList<ILeaderRoutine> duties, IEnumerable<ILeaderRoutine> mesh) => new(
        _raft,
        sessions,
        new TombstoneReaper(Store, commands, Time, _logger, Metrics),
        new MemberReconciler(_lan, Store, commands, Datacenter, _logger, Metrics, _autopilot.Membership, _servers),
        Time,
        _logger,
        Metrics,
        [.. duties, .. mesh, _autopilot.Loop]);

    private RaftTransport TransportOf(TcpDialer dialer, RaftPeerPolicy peers, TimerWheel timers, ILogger logger) => new(new()
    {
        Log = _storage.Log,
        Snapshots = _storage.Snapshots,
        Dialer = dialer,
        Datacenter = Datacenter,
        AddressOf = _servers.AddressOf,
        Peers = peers,
        Timers = timers,
        Logger = logger,
        Metrics = Metrics,
    });

    /// <summary>Raised when this server gains leadership.</summary>
    public event Action? Elected
    {
        add => _leader.Elected += value;
        remove => _leader.Elected -= value;
    }

    public StateStore Store { get; }

    public IConsensus Consensus => _raft;

    public ServerOptions Options { get; }

    public TimeProvider Time { get; }

    public ITokenResolver Tokens { get; } = OpenAccess.Instance;

    public IMetrics Metrics { get; }

    /// <summary>The RPC services for requests that this agent originates.</summary>
    public RpcServices Services => _routes.Own;

    /// <summary>Counts this agent's RPC and HTTP requests.</summary>
    public RequestWatch Watch { get; } = new();

    /// <summary>Connections to the other servers.</summary>
    public RpcPool Pool { get; }

    /// <summary>The routes to other datacenters, for traffic other than RPCs.</summary>
    public IDatacenterRoutes Routes => _datacenters;

    public string Datacenter => _config.Node.Datacenter;

    public PrimaryRouting Acl { get; }

    public IReadOnlyList<string> Datacenters => KnownDatacenters.Of(Datacenter, _wan);

    public ValueTask<IReadOnlyList<string>> DatacentersByDistanceAsync() => _datacenters.ByDistanceAsync();

    public string NodeName => _config.Node.Name;

    public bool ConsistentReadReady => _leader.ConsistentReadReady && !_snapshots.IsReplacing;

    public bool IsLeaving => _leaving;

    public string? FenceReason => _fence.Reason;

    private ServerProbe Probe => new(Pool);

    /// <summary>Returns the state version if this server may currently serve reads from it; otherwise 0.</summary>
    /// <param name="allowStale">Whether a stale read is acceptable.</param>
    public ulong VersionToRead(bool allowStale) => _routes.ServesReadNow(allowStale) ? Store.Current.Version : 0;

    public ServerIdentity? FindServer(string raftId) => (_servers.ById(raftId) ?? FindDeparted(raftId)) is { } server
        ? new ServerIdentity(server.Name, server.RaftVersion.ToString(CultureInfo.InvariantCulture)) : null;

    /// <summary>
    /// Finds a server among all LAN members, because a server that has left stays in the Raft configuration until the leader removes it.
    /// </summary>
    private ServerTags? FindDeparted(string raftId)
    {
        foreach (Member member in _lan.Members)
        {
            if (ServerTags.TryRead(member, out ServerTags server) && server.Id == raftId) return server;
        }

        return null;
    }

    /// <summary>Opens the RPC port. Returns the port number, which the OS assigns if port 0 is configured.</summary>
    /// <exception cref="IOException">The address cannot be bound.</exception>
    public int Listen() => _port.Start();

    /// <summary>Starts participating in the cluster. Call after <see cref="Listen"/>, once the gossip pools have started.</summary>
    public async Task StartAsync()
    {
        _fence.Raised += EndOpenQueries;
        _servers.Refresh(_lan);
        if (_wan is not null) _datacenters.Start(_wan);
        _leader.Start();
        _gauges.Start();
        _coordinates.Start();
        _naming.Start();
        await _raft.StartAsync(RaftSettings.Bootstrap(_config));
        _bootstrapper?.Start();
        _guard.Start();
        _schedule = new SnapshotSchedule(this, _config, _snapshots, _storage.TemporaryDirectory, _logger);
        _schedule.Start();
    }

    /// <summary>Handles a LAN member event. Does not block.</summary>
    public void OnMemberEvent(MemberEvent happened)
    {
        _servers.OnMemberEvent(happened);
        if (ServerTags.TryRead(happened.Member, out ServerTags server) && server.Segment.Length == 0)
        {
            if (happened.Kind == MemberEventKind.Join) ServerLog.LanServerAdded(_logger, server.ToString());
            else if (happened.Kind == MemberEventKind.Update) ServerLog.LanServerUpdated(_logger, server.ToString());
            else ServerLog.LanServerRemoved(_logger, server.ToString());
            if (happened.Kind is MemberEventKind.Join or MemberEventKind.Update) OnServerNews(happened.Member, server);
            _guard.OnServerEvent();
        }

        _leader.OnMemberChanged(happened.Member, happened.Kind == MemberEventKind.Reap);
    }

    /// <summary>Handles a WAN member event. Does not block.</summary>
    public void OnWanEvent(MemberEvent happened) => _datacenters.OnMemberEvent(happened);

    private void OnServerNews(Member member, ServerTags server)
    {
        _bootstrapper?.OnServerNews();
        // "1" means the current ACL system, and "2" the legacy one.
        if (!_config.Acl.Enabled && member.Tag("acls") is ("1" or "2")) ServerLog.AccessNotControlled(_logger, server.ToString());
    }

    /// <summary>Applies the reloadable settings.</summary>
    public void Reload(AgentConfig config)
    {
        _raft.SnapshotPolicy = RaftSettings.Snapshots(config);
        _entries.Entries = config.BootstrapEntries;
        _routes.Reload(config);
        _port.Reload(config);
        _schedule?.Reload(config);
    }

    /// <summary>Transfers leadership. Call before leaving the gossip pools.</summary>
    public Task PrepareLeaveAsync() => _leave.HandOverAsync();

    /// <summary>
    /// Rejects new RPCs, gives in-flight RPCs the drain time to finish, and waits until this server has been removed from the cluster. Call
    /// after leaving the gossip pools.
    /// </summary>
    public async Task LeaveAsync()
    {
        _leaving = true;
        ServerLog.WaitingToDrain(_logger, GoDuration.Format(_config.Server.LeaveDrainTime));
        await Task.Delay(_config.Server.LeaveDrainTime, Time);
        await _leave.AwaitRemovalAsync();
        await _port.DrainAsync(PortDrainTime);
    }

    private bool HasRaftState()
    {
        RaftStatus status = _raft.Status;
        return status.LastLogIndex != 0 || status.LastSnapshotIndex != 0;
    }

    /// <summary>
    /// Ends all blocking queries and subscriptions, which would never see another change on a fenced server. Does not block.
    /// </summary>
    private void EndOpenQueries() => ThreadPool.QueueUserWorkItem(_ =>
    {
        Store.Watches.TimeOutAll();
        _port.CloseSubscriptions();
    });

    public async ValueTask DisposeAsync()
    {
        if (_schedule is not null) await _schedule.DisposeAsync();
        await _routes.DisposeAsync();
        await _datacenters.DisposeAsync();
        await _port.DisposeAsync();
        _grpc.Dispose();
        await Pool.DisposeAsync();
        _gauges.Dispose();
        await _coordinates.DisposeAsync();
        if (_bootstrapper is not null) await _bootstrapper.DisposeAsync();
        await _leader.DisposeAsync();
        await _guard.DisposeAsync();
        await _naming.DisposeAsync();
        await _raft.DisposeAsync();
        await _transport.DisposeAsync();
        // Dispose these late, because an operator RPC may have been queued on them until now.
        _autopilot.Dispose();
        _snapshots.Dispose();
        _keyrings.Dispose();
        _storage.Dispose();
        // Let blocking HTTP queries return their last result before their connections close.
        Store.Watches.TimeOutAll();
    }

    /// <summary>Returns whether a token is local to this datacenter.</summary>
    private bool IsLocalToken(string secret) =>
        _config.Acl.Enabled && secret.Length > 0 && Store.Current.AclTokenBySecret(secret, watches: null).Value is { Local: true };

    /// <summary>Pings a server. Returns the error, or null if it responds.</summary>
    private async ValueTask<string?> PingAsync(RpcServerAddress server, CancellationToken cancellation) =>
        (await Pool.CallAsync(server, StatusMethods.Ping.Call, default(RpcNothing), cancellation)).Error;
}
