using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Audit;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Role;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Rpc.Overload;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Daemon.Server.Admission;
using Consul.Fast.Daemon.Server.Backup;
using Consul.Fast.Daemon.Server.Connect;
using Consul.Fast.Daemon.Server.Dataplanes;
using Consul.Fast.Daemon.Server.Enrollment;
using Consul.Fast.Daemon.Server.Federation;
using Consul.Fast.Daemon.Server.Forwarding;
using Consul.Fast.Daemon.Server.Grpc;
using Consul.Fast.Daemon.Server.Import;
using Consul.Fast.Daemon.Server.Intentions;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Server.Peering;
using Consul.Fast.Daemon.Server.Port;
using Consul.Fast.Daemon.Server.Recovery;
using Consul.Fast.Daemon.Server.Replication;
using Consul.Fast.Daemon.Server.Restore;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Daemon.Telemetry.Traffic;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// The server part of an agent. It builds the <see cref="ServerContext"/>, assembles the subsystems from it, and starts and stops them.
/// Started once and disposed once.
/// </summary>
internal sealed class ServerNode : IAgentRole
{
    /// <summary>How long in-flight RPCs may run when a server closes its port.</summary>
    private static readonly TimeSpan PortDrainTime = TimeSpan.FromSeconds(2);

    /// <summary>How often coordinate updates are written.</summary>
    private static readonly TimeSpan CoordinatePeriod = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CoordinatePeriodDev = TimeSpan.FromMilliseconds(100);

    private readonly HeaderMatchSupport _headerMatches = new();
    private readonly ServerContext _server;
    private readonly FirstReplicationGuard _firstReplication;
    private readonly ServerAcl _acl;
    private readonly ServerMesh _mesh;
    private readonly ServerPeering _peering;
    private readonly ServerLeadership _leadership;
    private readonly CoordinateBatcher _coordinates;
    private readonly KeyringService _keyrings;
    private readonly SnapshotService _snapshots;
    private readonly SnapshotSchedule _schedule;
    private readonly ServerRoutes _routes;
    private readonly GrpcServer _grpc;
    private readonly RpcPort _port;
    private readonly ServerGauges _gauges;
    private readonly DiskGauges _diskGauges;
    private readonly LeaveSequence _leave;
    private readonly Bootstrapper? _bootstrapper;
    private readonly ClusterImport _import;
    private DeferredBootstrap? _deferred;
    private IgnoredRestore? _ignoredRestore;
    private ITimer? _clockSampling;

    /// <summary>Opens the on-disk state. The node does not participate in the cluster until <see cref="StartAsync"/> is called.</summary>
    /// <exception cref="IOException">The data directory is corrupt, in use, unwritable, or from a newer version.</exception>
    public ServerNode(ServerDependencies agent, AuditLog? audit)
    {
        (AgentConfig config, LocalPool lan, TlsSource tls) = (agent.Config, agent.Lan, agent.Tls);
        (TimerWheel timers, TimeProvider time, IMetrics metrics) = (agent.Timers, agent.Time, agent.Metrics);
        ILoggerFactory loggers = agent.Loggers;
        var routes = new Deferred<ServerRoutes>();
        ServerContext server = OpenContext(agent, routes);
        (ServerRaft raft, ServerNetwork network) = (server.Raft, server.Network);
        var rpc = RpcContext.Create(server);
        var methods = new MethodTable(server.Tokens, loggers.CreateLogger("agent.server.acl"));

        _headerMatches.AddTo(methods);
        var backups = new Deferred<BackupWriter>();
        _firstReplication = new FirstReplicationGuard(server, rpc.Commands, FederationBackups.Open(server, backups), server.Logger);
        var acl = ServerAcl.Create(rpc, methods, _firstReplication);
        var joins = new ServerJoins(server, acl.Context);
        var mesh = ServerMesh.Create(rpc, methods, acl.Failures, _firstReplication);
        var federation = ServerFederation.Create(rpc, methods, acl.Failures);
        var keyReplication = new KvReplication(rpc, server.CreateLogger("agent.server.replication"));
        keyReplication.AddTo(methods);
        _peering = new ServerPeering(rpc, methods, mesh.Signing);
        var leadership = ServerLeadership.Create(rpc,
        [
            _firstReplication, .. acl.LeaderRoutines, .. joins.LeaderRoutines, mesh.Ca, federation.LeaderRoutine, .. mesh.ConfigRoutines,
            keyReplication, .. _peering.Routines,
        ]);
        (KeyringService keyrings, CoordinateBatcher coordinates) = AddCoreServices(rpc, methods, leadership);
        var snapshots = new SnapshotService(
            server, rpc.Gate, server.Levels, raft.Storage.Snapshots, raft.Storage.TemporaryDirectory, leadership.Loop.ReestablishAsync,
            loggers.CreateLogger("agent.server.snapshot"), leadership.ClusterId.Adopt, server.Readiness);
        backups.Set(new BackupWriter(snapshots, raft.Storage.TemporaryDirectory, time, server.Logger));
        var schedule = new SnapshotSchedule(server, config, backups.Value, server.Logger);
        AddRecoveryServices(server, methods, mesh, schedule);

        ServerRoutes routed = routes.Set(new ServerRoutes(
            config, rpc, network.Servers, methods, new GuardedSnapshots(snapshots, server.Tokens), network.Pool, network.Dialer,
            server.Logger, audit));
        GrpcServer grpc = CreateGrpcServer(rpc, routed);
        Peers = _peering.CreateListener(grpc.Host, routed.Others);
        AutoConfigService? autoConfig =
            config.AutoConfig.Authorizes ? new(config, routed.Leader, acl.Context, mesh.Signing, lan, tls) : null;

        (_server, _acl, _mesh, _leadership, _keyrings, _coordinates) = (server, acl, mesh, leadership, keyrings, coordinates);
        (_snapshots, _schedule, _routes, _grpc) = (snapshots, schedule, routed, grpc);
        Dataplanes = ServerDataplanes.Create(rpc, methods, routed);
        Overload = OverloadGuard.Create(config, server.Tokens, time, metrics, loggers);
        Sampler = CreateSampler();
        RpcRegistry registry = methods.OnWire(routed.Others, time, Sampler, Overload);
        RpcRegistry insecure =
            InsecureServices.CreateRegistry(server, routed.Others, autoConfig, joins.CreateService(routed.Leader), audit);
        _port = new RpcPort(config, registry, insecure, routed.Others.Snapshots, raft, grpc, agent.Replies, tls, timers, metrics, loggers);
        _gauges = new ServerGauges(server, leadership.Sessions, lan, raft.Storage.Log, metrics, server.Logger);
        _diskGauges = new DiskGauges(config.Node.DevMode ? "" : config.Node.DataDir, metrics, time);
        _leave = new LeaveSequence(raft.Node, network.Servers, server.Readiness, config.Node.Id, time, server.Logger);
        (_bootstrapper, _import) = (CreateBootstrapper(server), new ClusterImport(server));
    }

    /// <summary>Raised with the cluster's state level once client agents depend on it: at startup, and when it rises.</summary>
    private event Action<int>? LevelReached;

    public StateStore Store => _server.Store;

    public IConsensus Consensus => _server.Consensus;

    /// <inheritdoc cref="IServerContext.ConsistentReadReady"/>
    public bool ConsistentReadReady => _server.ConsistentReadReady;

    /// <summary>Completes with the cause if Raft stops itself.</summary>
    public Task<Exception> RaftFailure => Raft.Node.Failure;

    public TimeProvider Time => _server.Time;

    public ITokenResolver Tokens => _server.Tokens;

    /// <summary>The RPC handlers for agents with a certificate, and for those without one.</summary>
    public (RpcRegistry Secure, RpcRegistry Insecure) Registries => (_port.Methods, _port.InsecureMethods);

    public IReadOnlyList<string> Datacenters => _server.Datacenters;

    public RpcServices Services => _routes.Own;

    /// <summary>Counts this agent's RPC and HTTP requests.</summary>
    public RequestSampler Sampler { get; }

    public OverloadGuard Overload { get; }

    public GrpcHost Grpc => _grpc.Host;

    public ServerDataplanes Dataplanes { get; }

    /// <summary>Null if this server does not accept cluster peers.</summary>
    public IPeerListener? Peers { get; }

    /// <summary>Whether this server's dataplanes have another server to connect to.</summary>
    public bool HasOtherDataplaneServer =>
        new ReadyServers(_server, Network.Servers).Find().Any(other => other.ServesDataplanes && other.Id != Config.Node.Id);

    private AgentConfig Config => _server.Agent.Config;

    private ServerRaft Raft => _server.Raft;

    private ServerNetwork Network => _server.Network;

    private ILogger Logger => _server.Logger;

    /// <inheritdoc/>
    /// <remarks>With request limits, the result is 0, because a cached DNS response would bypass them.</remarks>
    public ulong VersionToRead(bool allowStale) =>
        !_routes.Requests.IsEnabled && _routes.ServesReadNow(allowStale) ? Store.Current.Version : 0;

    public IEnumerable<StatGroup> GetStats() => ServerStats.Get(this, Config);

    /// <summary>Calls a handler whenever this server learns of a leader. Autopilot may have deregistered it while it had none.</summary>
    public void OnLeaderFound(Action handler) => Raft.Node.LeaderChanged += () =>
    {
        if (_server.Consensus.Status.LeaderAddress.Length > 0) handler();
    };

    public void Subscribe(GossipPools pools)
    {
        pools.LanEvents.MemberChanged += OnMemberEvent;
        pools.WanEvents.MemberChanged += OnWanEvent;
        _leadership.Loop.Elected += pools.AnnounceLeader;
        LevelReached += pools.AnnounceLevel;
        _leadership.Absence.AnnounceIn(pools);
        _import.AnnounceIn(pools);
    }

    /// <summary>Imports Consul's data or verifies the snapshot of <c>-restore</c>, if necessary, and then opens the RPC port.</summary>
    public async Task<(int RpcPort, string RestoreChecksum)> ListenAsync(CancellationToken cancellation)
    {
        await _import.OpenAsync(cancellation);
        if (!_import.StartsRaft) _deferred = await DeferredBootstrap.CreateAsync(_server, cancellation);
        return (_port.Start(_server.Agent.Network), _deferred?.Checksum ?? "");
    }

    public async Task StartAsync(Task firstJoin)
    {
        Raft.Fence.Raised += EndOpenQueries;
        Raft.Storage.LevelRaised += AnnounceLevel;
        AnnounceLevel();
        Network.Servers.Refresh(_server.Agent.Lan);
        if (_server.Agent.Wan is { } wan) Network.Datacenters.Start(wan);
        _leadership.Loop.Start();
        _gauges.Start();
        _diskGauges.Start();
        _clockSampling = _server.Retention.StartSampling();
        _coordinates.Start();
        _leadership.ClusterId.Start();
        if (_deferred is null && !_import.StartsRaft)
        {
            await Raft.Node.StartAsync(RaftSettings.Bootstrap(Config));
            _bootstrapper?.Start(firstJoin);
        }

        _deferred?.Start(firstJoin);
        _import.Start();
        _ignoredRestore = new IgnoredRestore(_server);
        _ignoredRestore.Start();
        _leadership.Guard.Start();
        _leadership.Absence.Start(firstJoin);
        _schedule.Start();
        _peering.Start();
    }

    private void AnnounceLevel()
    {
        if (Raft.Storage.Level >= WriteId.Level) LevelReached?.Invoke(Raft.Storage.Level);
    }

    /// <summary>Handles a LAN member event. Does not block.</summary>
    private void OnMemberEvent(MemberEvent memberEvent)
    {
        Network.Servers.OnMemberEvent(memberEvent);
        Network.Outdated.OnMemberEvent(memberEvent);
        _headerMatches.OnMemberEvent(memberEvent);
        if (ServerTags.TryRead(memberEvent.Member, out ServerTags server) && server.Segment.Length == 0)
        {
            if (memberEvent.Kind == MemberEventKind.Join) ServerLog.LanServerAdded(Logger, server.ToString());
            else if (memberEvent.Kind == MemberEventKind.Update) ServerLog.LanServerUpdated(Logger, server.ToString());
            else ServerLog.LanServerRemoved(Logger, server.ToString());
            if (memberEvent.IsPresent) OnServerUpdate(memberEvent.Member, server);
            else if (Bootstrapper.IsBlockedBy(server)) _bootstrapper?.OnServerUpdate();
            _leadership.Guard.OnServerEvent();
        }

        _leadership.Loop.OnMemberChanged(memberEvent.Member, memberEvent.Kind == MemberEventKind.Reap);
    }

    /// <summary>Handles a WAN member event. Does not block.</summary>
    private void OnWanEvent(MemberEvent memberEvent)
    {
        if (memberEvent.Member.Tag("dc") != _server.Datacenter) Network.Outdated.OnMemberEvent(memberEvent);
        Network.Datacenters.OnMemberEvent(memberEvent);
    }

    private void OnServerUpdate(Member member, ServerTags server)
    {
        _bootstrapper?.OnServerUpdate();
        if (!_import.IsWaiting && NewerConsul.Check(server) is { } incompatible) AdmissionLog.NewerConsulFound(Logger, incompatible);
        // "1" means the current ACL system, and "2" the legacy one.
        if (!Config.Acl.Enabled && member.Tag("acls") is ("1" or "2")) ServerLog.AccessNotControlled(Logger, server.ToString());
    }

    /// <summary>Makes the agent leave its pools if a newer Consul cluster adds this server, which could serve none of its RPCs.</summary>
    public void LeaveWhenExcluded(Func<Task> leave) => Raft.Peers.Excluded += () =>
    {
        AdmissionLog.Excluded(Logger);
        _ = Task.Run(leave);
    };

    /// <summary>Logs the cause and ends the agent if Raft stops itself, because the server cannot recover without a restart.</summary>
    public async Task ExitWhenRaftFailsAsync(Action exit)
    {
        Exception cause = await RaftFailure;
        OutOfMemoryExit.ExitIfCausedBy(cause);
        ServerLog.RaftStopped(Logger, cause.Message);
        // The agent's own writes would otherwise delay the exit, although this server will learn of no further leader.
        await _routes.StopHoldingAsync();
        exit();
    }

    /// <summary>Fails the writes that wait for disk space. Called before the components that may wait for a write are stopped.</summary>
    public void StopWaitingForDisk() => Raft.LevelRecorder.Stop();

    public void Reload(AgentConfig config)
    {
        Raft.Node.SnapshotPolicy = RaftSettings.Snapshots(config);
        _acl.Maintenance.Reload(config.Acl);
        _mesh.Bootstrap.Entries = config.BootstrapEntries;
        _server.KvQuota.ConfiguredLimit = config.Limits.KvMaxStoreSize;
        _routes.Reload(config);
        _port.Reload(config);
        _schedule.Reload(config);
    }

    /// <summary>
    /// Transfers leadership and leaves the pools. Then rejects new RPCs, gives in-flight RPCs the drain time to finish, and waits until
    /// this server has been removed from the cluster.
    /// </summary>
    public async Task LeaveAsync(GossipPools pools)
    {
        await Raft.Node.DeclineLeadershipAsync();
        await _leave.HandOverAsync();
        Task leaving = LeavePoolsAsync(pools);
        await Task.WhenAll(leaving, _leave.HandOverAgainAsync(until: leaving));
        await _port.DrainAsync(PortDrainTime);
    }

    private async Task LeavePoolsAsync(GossipPools pools)
    {
        await pools.LeaveAsync();
        _server.Readiness.IsLeaving = true;
        ServerLog.WaitingToDrain(Logger, GoDuration.Format(Config.Server.LeaveDrainTime));
        await Task.Delay(Config.Server.LeaveDrainTime, Time);
        await _leave.AwaitRemovalAsync();
    }

    /// <summary>Transfers leadership and drains the RPC port, before a stop after which this server remains a member.</summary>
    /// <param name="waitForPeers">Waits, for at most the given time, until cluster peers have learned of the loss of leadership.</param>
    public async Task DrainAsync(Func<TimeSpan, Task> waitForPeers)
    {
        await Raft.Node.DeclineLeadershipAsync();
        await _leave.StepDownAsync(async (other, timeout) => (await Network.Probe.GetStatsAsync(other, timeout)).Error is null);
        if (Consensus.Status.Role != RaftRole.Leader) await waitForPeers(PortDrainTime);
        // A new leader could not connect to this server, so the RPCs that wait for one must be retried elsewhere.
        if (Consensus.Status.LeaderAddress.Length == 0) _server.Readiness.IsLeaving = true;
        await _port.DrainAsync(PortDrainTime);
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
        StopWaitingForDisk();
        await _schedule.DisposeAsync();
        await _routes.DisposeAsync();
        await Network.Datacenters.DisposeAsync();
        await _port.DisposeAsync();
        _grpc.Dispose();
        await Network.Pool.DisposeAsync();
        _gauges.Dispose();
        _diskGauges.Dispose();
        if (_clockSampling is not null) await _clockSampling.DisposeAsync();
        await _leadership.Absence.DisposeAsync();
        await _coordinates.DisposeAsync();
        if (_bootstrapper is not null) await _bootstrapper.DisposeAsync();
        if (_deferred is not null) await _deferred.DisposeAsync();
        await _import.DisposeAsync();
        if (_ignoredRestore is not null) await _ignoredRestore.DisposeAsync();
        await _leadership.Loop.DisposeAsync();
        await _peering.StopAsync();
        await _leadership.Guard.DisposeAsync();
        await _leadership.ClusterId.DisposeAsync();
        await Raft.Node.DisposeAsync();
        await Raft.Transport.DisposeAsync();
        // Dispose these late, because an operator RPC may have been queued on them until now.
        _leadership.Autopilot.Dispose();
        Raft.Levels.Dispose();
        Raft.LevelRecorder.Dispose();
        _firstReplication.Dispose();
        _snapshots.Dispose();
        _keyrings.Dispose();
        Raft.Storage.Dispose();
        // Let blocking HTTP queries return their last result before their connections close.
        Store.Watches.TimeOutAll();
    }

    private static ServerContext OpenContext(ServerDependencies agent, Deferred<ServerRoutes> routes)
    {
        var storage = ServerStorage.Open(agent.Config, agent.Time, agent.Loggers, agent.WrapLog);
        var network = ServerNetwork.Create(agent);
        var raft = ServerRaft.Create(agent, storage, network);
        PrimaryRouting routing = ServerTokenResolvers.CreateRouting(agent);
        var readiness = new ServerReadiness();
        ITokenResolver tokens = ServerTokenResolvers.Create(agent, raft, readiness, routing, routes);
        return new ServerContext(agent, raft, network, readiness, routing, tokens);
    }

    /// <summary>Registers the services that belong to no subsystem, and returns the components that must be disposed.</summary>
    private static (KeyringService, CoordinateBatcher) AddCoreServices(RpcContext rpc, MethodTable methods, ServerLeadership leadership)
    {
        (ServerContext server, ServerDependencies agent) = (rpc.Server, rpc.Server.Agent);
        var keyrings = new KeyringService(agent.Lan, agent.Wan, server.Datacenter, rpc.Others);
        var coordinates = new CoordinateBatcher(
            rpc.Commands, agent.Config.Node.DevMode ? CoordinatePeriodDev : CoordinatePeriod, server.Time,
            server.CreateLogger("agent.server.coordinate"));
        var operators = new OperatorService(server, rpc.Commands, leadership.Autopilot.Loop, server.CreateLogger("agent.server.operator"));
        ServerServices.AddTo(
            methods, server, rpc.Queries, rpc.Commands, leadership.Sessions, operators, new EventService(agent.Lan, rpc.Gate), keyrings,
            coordinates, server.Network.WanMap,
            request => rpc.Others.CallAsync(PreparedQueryMethods.ExecuteRemote, request, request.Datacenter), agent.Loggers);
        new UsageService(server, rpc.Queries, rpc.Others, server.Logger).AddTo(methods);
        methods.Serve(StatusMethods.IsDatacenterSilent, request => new(RpcResult<bool>.Ok(rpc.Others.WasFoundSilent(request.Datacenter))));
        return (keyrings, coordinates);
    }

    private static GrpcServer CreateGrpcServer(RpcContext rpc, ServerRoutes routes)
    {
        (ServerContext server, ServerNetwork network) = (rpc.Server, rpc.Server.Network);
        var grpc = new GrpcServer(
            server.Config, server.Store, rpc.Gate.AwaitStaleAsync, network.Datacenters, network.Tcp, server.Tokens, server.Agent.Timers,
            server.Metrics, server.CreateLogger("agent.server.rpc"), routes.Requests)
        {
            ClosesConnections = () => server.Raft.Fence.IsWaitingForImport,
        };
        new AgentGrpcService(routes.Others, rpc.Queries, server.Tokens).AddTo(grpc.Internal);
        new LoginGrpcService(routes.Others, server.Datacenter).AddTo(grpc.Host.Public);
        new DiscoveryGrpcService(server, new ReadyServers(server, network.Servers), new GrpcCallers(server, rpc.Gate), routes.Requests)
            .AddTo(grpc.Host.Public);
        return grpc;
    }

    /// <summary>Registers the diagnostic and recovery RPCs, which work without a leader.</summary>
    private static void AddRecoveryServices(ServerContext server, MethodTable methods, ServerMesh mesh, SnapshotSchedule schedule)
    {
        ServerDependencies agent = server.Agent;
        var survey = new ServerSurvey(
            server, agent.Config, agent.Lan, server.Network.Pool, agent.Tls, agent.Cluster, mesh.Ca, mesh.Bootstrap, server.Levels,
            schedule);
        survey.AddTo(methods);
        new QuorumRecovery(server, survey, server.Raft.Node.ForceNewClusterAsync, agent.Cluster, agent.Lan, server.Logger).AddTo(methods);
    }

    /// <summary>Returns null unless <c>bootstrap_expect</c> is set.</summary>
    private RequestSampler CreateSampler() => new()
    {
        FindServer = host => Network.Servers.FindOnHost(host) is { } other && other.Id != Config.Node.Id ? other.ShortName : null,
        ListBlockingRpcs = () => _port.ListBlockingCalls(),
    };

    private static Bootstrapper? CreateBootstrapper(ServerContext server) =>
        server.Agent.Config.Server.BootstrapExpect is > 0 and int expected
            ? new Bootstrapper(
                new BootstrapSettings(expected, server.Datacenter, server.Config.Server.ReadReplica), server.Agent.Lan,
                server.Raft.HasState, server.Network.Probe.GetPeersAsync, server.Raft.Node.BootstrapAsync, server.Time, server.Logger)
            : null;
}
