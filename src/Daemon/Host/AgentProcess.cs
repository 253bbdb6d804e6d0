using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Agent.Certificates.Joining;
using Consul.Fast.Daemon.Agent.Execution;
using Consul.Fast.Daemon.Audit;
using Consul.Fast.Daemon.AutoJoin;
using Consul.Fast.Daemon.Checks.External;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Dns;
using Consul.Fast.Daemon.Dns.Answers;
using Consul.Fast.Daemon.Dns.Outages;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Http.Ui;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Role;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Daemon.Watch;
using Consul.Fast.Daemon.Xds.Watches;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Timers;
using Consul.Fast.Net.Transport;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>
/// The agent's composition root. Creates, wires, starts and stops all components in Consul's order; no other class references them all.
/// </summary>
internal sealed class AgentProcess : IAgentProcess, IAgentControl
{
    /// <summary>How long in-flight requests may take to finish at shutdown; blocking queries would take minutes.</summary>
    private static readonly TimeSpan HttpDrainTime = TimeSpan.FromSeconds(1);

    /// <summary>How long the shutdown may take after Raft has failed, when a component may wait for a result that never comes.</summary>
    private static readonly TimeSpan FailedShutdownTimeout = TimeSpan.FromSeconds(15);

    private readonly AgentProcessContext _context;
    private readonly ILogger _logger;
    private readonly TimerWheel _timers;
    private readonly TaskCompletionSource<int> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SemaphoreSlim _reloading = new(1, 1);
    private readonly GossipPools _pools;
    private readonly PoolMetrics _poolMetrics;
    private readonly ServerDiscovery _discovery;
    private readonly ClusterJoin _join;
    private readonly AgentTls _tls;
    private readonly AgentCertificates _certificates;
    private readonly TokenStore _tokens;
    private readonly AuditLog? _audit;
    private readonly RequestMemory _memory;
    private readonly IAgentRole _role;
    private readonly AgentCaches _caches;
    private readonly LocalAgentHost _local;
    private readonly AgentXds _xds;
    private readonly GrpcPorts _grpc;
    private readonly AgentHistory? _history;
    private readonly HttpServer _http;
    private readonly DnsServer _dns;
    private readonly AgentWatches _watches;
    private readonly CoordinateSender? _coordinates;
    private readonly RemoteExecution? _execution;
    private readonly ExternalCheckHost? _externalChecks;
    private ConfigWatch? _files;
    private readonly AgentCertificate? _certificate;
    private readonly CaRootsWatcher? _trust;
    private readonly JoinLoop? _joinLoop;
    private readonly Lazy<Task> _leave;
    private volatile AgentConfig _config;
    private volatile bool _hasStartedWatches;
    private volatile string? _reloadError;

    /// <exception cref="IOException">The data directory cannot be opened; the message is for the user.</exception>
    public AgentProcess(AgentProcessContext context)
    {
        SocketRuntime.Configure();
        AgentConfig config = context.Config;
        _context = context;
        _config = config;
        _leave = new Lazy<Task>(LeaveOnceAsync);
        _logger = context.Logging.CreateLogger("agent");
        _timers = new TimerWheel(context.Time);
        _discovery = new ServerDiscovery(DiscoveryEnvironment.ForProcess(context.Time));
        _pools = new GossipPools(config, context.Time, context.Logging)
        {
            Network = context.Network,
            Discovery = _discovery,
            Metrics = context.Metrics,
        };
        _join = CreateClusterJoin();
        _tokens = new TokenStore(_logger);
        _certificates = new AgentCertificates(context, _pools, () => _tokens.Agent, _timers);
        _tls = _certificates.Tls;
        _tokens.Load(config);
        _audit = AuditLog.Open(config, context.Time, context.Metrics, context.Logging);
        _memory = new RequestMemory(MemoryBudget.Process, config.Server.Enabled ? MeasureKvStore : null);
        _role = config.Server.Enabled ? CreateServer() : CreateClient();
        (RpcServices services, ITokenResolver callers) = (_role.Services, _role.Tokens);
        _caches = new AgentCaches(config, services, callers, _role as ClientNode, _timers, context);
        _certificate = _role is ClientNode client ? CreateCertificate(client) : null;
        bool certifies = config.AutoEncrypt.AllowTls || (config.AutoConfig.Authorizes && config.Connect.Enabled);
        _trust = certifies ? new CaRootsWatcher(_caches.Cache, _tls, context.Time, _logger) : null;
        _local = new LocalAgentHost(
            config, config.Node.Id, _tokens, callers, services, _tls.Cluster, () => _pools.Lan.Members.Count, _timers, context.Metrics,
            context.Logging);
        ServerNode? server = Server;
        _xds = new AgentXds(context, _caches, _local.Agent, _tokens, server?.Dataplanes.Catalog);
        _poolMetrics = new PoolMetrics(context.Metrics, context.Time);
        ListenToPools();
        if (!config.Node.DisableRemoteExec)
        {
            _execution = new RemoteExecution(
                config.Node.Datacenter, config.Node.Name, services, _tokens, _local.Scripts, _logger);
        }

        var events = new UserEvents(
            config.Node.Name, _local.Agent.State.Services, _execution is null ? null : _execution.Take, _logger);
        _pools.Announcements.UserEventFired += events.Take;
        _coordinates = config.Node.DisableCoordinates ? null : CreateCoordinateSender(services, callers);
        _externalChecks = config.ExternalChecks.Enabled ? CreateExternalChecks(services, callers) : null;
        _history = config.Ui.IsServed ? new AgentHistory(context.Time, Progress, ServerOutages.CreateTracker(server, context.Time)) : null;
        Routes = ApiRoutes.Create(
            services, _caches, _local.Agent, _tokens, callers, events, this, () => _config, _history, context, server?.Sampler,
            _certificates.Store);
        if (_audit is not null) Routes.Audit = new HttpAudit(_audit, callers);
        _http = new HttpServer(
            Routes, CreateHttpOptions(config), context.Logging.CreateLogger("agent.http"), _tls.Https, _history?.Requests);
        _joinLoop = context.Enrollment is JoinEnrollment enrollment ? CreateJoinLoop(enrollment) : null;
        _dns = CreateDnsServer(services);
        _grpc = CreateGrpcPorts(callers);
        _watches = new AgentWatches(_local.Scripts, context.Logging, context.Time);
    }

    public Task<int> Ended => _ended.Task;

    public Task Registered => _local.Agent.Syncer.Settled;

    public RouteTable Routes { get; }

    public HttpApplication Api => _http.Application;

    public Responder Dns => _dns.Responder;

    public MeshWatcher Mesh => _xds.Mesh;

    public IMembership Lan => _pools.Lan;

    public IMembership? Wan => _pools.Wan;

    /// <summary>Null on a client agent.</summary>
    public ServerNode? Server => _role as ServerNode;

    OpenGrpcPorts IAgentControl.GrpcPorts => _grpc.Open;

    private bool IsServer => _role is ServerNode;

    public async Task StartAsync(CancellationToken cancellation)
    {
        IReadOnlyList<WatchDefinition> watches = AgentWatches.Read(_config);
        if (_config.Node.AutoReload) _files = new ConfigWatch(_context.ConfigFiles, ReloadAsync, _context.Time, _logger);
        if (_certificate is not null) await _certificate.EnrollAsync(cancellation);
        await _certificates.StartAsync(() => _ = RenewWatchesAsync(), cancellation);
        (int rpcPort, string restoreChecksum) = await _role.ListenAsync(cancellation);
        _grpc.Start(_tls.Grpc);
        await _pools.StartAsync(rpcPort, restoreChecksum, IsServer ? _grpc.Tags : null);
        _poolMetrics.Watch(_pools.Lan, _pools.Wan, _logger);
        await _role.StartAsync(_join.FirstLanAttempt);
        if (await _local.Agent.Changes.RunAsync(_local.Load) is { } error) throw new ConfigException(error);
        if (_context.Demo) await new DemoData(_role.Services, _config, _context.Time).WriteAsync();
        cancellation.ThrowIfCancellationRequested();
        _dns.Start();
        await _http.StartAsync(cancellation);
        _watches.Start(_certificates.Redirect(_config), watches);
        _hasStartedWatches = true;
        _join.StartRetrying(_pools.Rejoining);
        await _join.JoinAtStartAsync(cancellation);
        _local.Start();
        _coordinates?.Start();
        _externalChecks?.Start();
        _certificate?.Start();
        _joinLoop?.Start();
        _trust?.Start();
        _files?.Start();
    }

    public async Task<string?> ReloadAsync()
    {
        await _reloading.WaitAsync();
        try
        {
            return _reloadError = await ApplyAsync(await ConfigFileQueue.Shared.RunAsync(_context.ReadConfig));
        }
        catch (ConfigException e)
        {
            return _reloadError = e.Message;
        }
        finally
        {
            _reloading.Release();
        }
    }

    public Task LeaveAsync() => _leave.Value;

    public async Task DrainAsync()
    {
        // A leave has its own transfer and drain.
        if (Server is not { } server || _leave.IsValueCreated) return;
        ReleaseDataplanes();
        await server.DrainAsync(_grpc.WaitForPeersAsync);
    }

    public void PrepareRestart()
    {
        _pools.DeferredLeave.Record();
        _local.Agent.Recent?.MarkRestartPlanned();
    }

    async Task<string?> IAgentControl.LeaveAsync()
    {
        await LeaveAsync();
        _ended.TrySetResult(Cli.ExitCode.Success);
        return null;
    }

    Task<string?> IAgentControl.JoinAsync(string address, bool wan, CancellationToken cancellation) =>
        _join.JoinAsync(address, wan, cancellation);

    Task<string?> IAgentControl.ForceLeaveAsync(string node, bool prune, bool wan) => _pools.ForceLeaveAsync(node, prune, wan);

    async Task<CoordinatePoint?> IAgentControl.GetCoordinateAsync() => await _pools.Lan.CoordinateAsync() is { } coordinate
        ? new CoordinatePoint(coordinate.Vec, coordinate.Error, coordinate.Adjustment, coordinate.Height) : null;

    async Task<IReadOnlyList<StatGroup>> IAgentControl.StatsAsync() =>
    [
        .. _role.GetStats(), .. await _pools.StatsAsync(), .. SettingStats.Get(_config, _reloadError), .. _join.GetStats(),
        .. _dns.GetStats(), .. _caches.Groups.GetStats(), .. _externalChecks?.GetStats() ?? [],
    ];

    /// <summary>Applies the reloadable settings, or returns the error and changes nothing.</summary>
    private async Task<string?> ApplyAsync(AgentConfig config)
    {
        try
        {
            IReadOnlyList<WatchDefinition> watches = AgentWatches.Read(config);
            if (await _certificates.ReloadAsync(config) is { } unusable) return $"Failed reloading tls configuration: {unusable}";
            if (await _http.OpenPendingHttpsAsync() is { } reason)
                return await RollBackTlsAsync($"Failed opening the HTTPS port: {reason}");
            if (await _local.Agent.Changes.RunAsync(() => _local.Reload(config)) is { } error) return await RollBackTlsAsync(error);
            bool blocksMore = config.Http.BlockEndpoints.Except(_config.Http.BlockEndpoints).Any();
            _config = config;
            _context.ReloadTelemetry(config);
            _pools.Reload(config);
            _role.Reload(config);
            _role.Overload.Reload(config.Limits);
            _caches.Reload(config);
            _grpc.Reload(config);
            _http.Reload(CreateHttpOptions(config));
            // Only new requests are checked against the blocked endpoints.
            if (blocksMore) _caches.Events.EndAll();
            _dns.Reload(config);
            _watches.Start(_certificates.Redirect(config), watches);
            return null;
        }
        catch (ConfigException e)
        {
            return $"Failed reloading watches: {e.Message}";
        }
    }

    /// <summary>Restores the TLS settings after a later step of a reload has failed, and returns the error to report.</summary>
    private async Task<string> RollBackTlsAsync(string error) =>
        await _certificates.ReloadAsync(_config) is { } tlsError
            ? $"{error}; restoring the previous TLS configuration failed: {tlsError}" : error;

    /// <summary>Restarts the watches after the certificates that they use to connect to this agent have changed.</summary>
    private async Task RenewWatchesAsync()
    {
        await _reloading.WaitAsync();
        try
        {
            if (_hasStartedWatches) _watches.Start(_certificates.Redirect(_config), AgentWatches.Read(_config));
        }
        finally
        {
            _reloading.Release();
        }
    }

    /// <summary>Subscribes the components to gossip pool events.</summary>
    private void ListenToPools()
    {
        _role.Subscribe(_pools);
        if (_role is ClientNode client) client.Finder.ServerUp += _local.Agent.Syncer.TriggerFull;
        (_role as ServerNode)?.OnLeaderFound(_local.Agent.Syncer.TriggerFullFromLeader);
        if (_trust is not null) Server?.OnLeaderFound(_trust.OnLeaderFound);
        _pools.LanEvents.MemberChanged += _poolMetrics.OnMemberEvent;
        _pools.WanEvents.MemberChanged += _poolMetrics.OnMemberEvent;
        _pools.LanEvents.UserEventFired += _poolMetrics.OnUserEvent;
        _pools.Announcements.LeaderElected += _local.Agent.Syncer.TriggerFullFromLeader;
        // While the agent was unreachable, its node may have been deregistered, or a snapshot restored.
        _pools.LanEvents.Refuted += _local.Agent.Syncer.TriggerFullFromLeader;
    }

    private ServerNode CreateServer()
    {
        var dependencies = new ServerDependencies(
            _config, _pools.Lan, _pools.Wan, () => _tokens.AgentMaster, _pools.Cluster, _tls.Cluster, () => _tokens.Replication, _timers,
            _context.Time, _context.Metrics, _context.Logging, _context.Network, _context.WrapLog, _certificates.AddRenewalMethods,
            _memory.Replies)
        {
            GetIssuance = _certificates.GetIssuance,
        };
        var server = new ServerNode(dependencies, _audit);
        server.LeaveWhenExcluded(LeaveAsync);
        _ = server.ExitWhenRaftFailsAsync(() => _ended.TrySetResult(Cli.ExitCode.Error));
        return server;
    }

    private ClientNode CreateClient() => new(
        _config, () => _tokens.AgentMaster, () => _pools.Lan.Members.Count, ServerDialers.Create(_config, _tls.Cluster, _context.Network),
        _timers, _context.Time, _context.Metrics, _context.Logging, _audit, _memory.Replies);

    private long MeasureKvStore() => Server is { } server ? KvStoreSize.Measure(server.Store.Current) : 0;

    private ClusterJoin CreateClusterJoin() => ClusterJoin.Create(
        _pools, _config, () => Server?.Consensus, _discovery, _context.Time, _context.Logging,
        () => _ended.TrySetResult(Cli.ExitCode.Error));

    private GrpcPorts CreateGrpcPorts(ITokenResolver callers)
    {
        ILogger logger = _context.Logging.CreateLogger(IsServer ? "agent.server.grpc" : "agent.grpc");
        var ports = new GrpcPorts(_config, _role.Grpc, _timers, logger)
        {
            Network = _context.Network,
            Peers = (_role as ServerNode)?.Peers,
        };
        _xds.AddTo(ports.Methods, callers, _timers);
        if (_role is not ServerNode server) return ports;
        server.Dataplanes.AddTo(ports.Methods);
        _dns.AddTo(ports.Methods);
        return ports;
    }

    private HttpOptions CreateHttpOptions(AgentConfig config) => HttpSettings.From(config) with
    {
        UserToken = () => _tokens.User,
        Overload = _role.Overload,
        Memory = _memory,
    };

    /// <summary>
    /// Returns the applied index and the check counts: for the whole datacenter on a server, and for the local checks on a client.
    /// </summary>
    private (ulong LogIndex, CheckCounts Checks) Progress() => _role is ServerNode server
        ? (server.Consensus.Status.AppliedIndex, server.Store.Current.CountChecks())
        : (0, CheckCounts.Create(_local.Agent.State.Checks()));

    private CoordinateSender CreateCoordinateSender(RpcServices servers, ITokenResolver callers)
    {
        var options = new CoordinateSenderOptions
        {
            Datacenter = _config.Node.Datacenter,
            Node = _config.Node.Name,
            IntervalMin = _config.Checks.SyncCoordinateIntervalMin,
            RateTarget = _config.Checks.SyncCoordinateRateTarget,
        };
        return new CoordinateSender(_pools.Lan, servers, options, () => _tokens.Agent, callers, _context.Time, _logger);
    }

    private ExternalCheckHost CreateExternalChecks(RpcServices servers, ITokenResolver callers) => new(() => _config, new(
        servers, () => _config.ExternalChecks.Token is { Length: > 0 } token ? token : _tokens.Agent, callers, _timers, _context.Metrics,
        _context.Logging.CreateLogger("agent.external_checks")));

    /// <summary>Creates the client's certificate manager, or returns null if the certificate is not issued by the servers.</summary>
    private AgentCertificate? CreateCertificate(ClientNode client)
    {
        ILogger logger = _context.Logging.CreateLogger("agent.auto_config");
        var autoConfig = _context.Enrollment as AutoConfigEnrollment;
        autoConfig?.TokenReplaced = (last, next) => _tokens.ReplaceIssuedAsync(AgentTokenKind.Agent, last, next);
        Enrollment? enrollment = _config.AutoEncrypt.Tls
            ? new AutoEncryptEnrollment(_config, () => _tokens.Agent, _discovery, _context.Time, logger) { Network = _context.Network }
            : autoConfig;
        return enrollment is null ? null : new AgentCertificate(
            enrollment, _tls, _caches.Leaves, _caches.Cache, () => _tokens.Agent, () => client.Servers.Head?.EndPoint, _context.Time,
            logger)
        {
            LostToken = enrollment is not AutoConfigEnrollment issuer ? null : new LostTokenDetector(
                _role.Services, _config.Node.Datacenter, () => issuer.Token == _tokens.Agent ? issuer.Token : null,
                () => _local.Agent.Syncer.Rejection, _context.Time),
        };
    }

    private JoinLoop CreateJoinLoop(JoinEnrollment enrollment) =>
        new(enrollment, _certificates.Store!, _pools, _tokens, _context.Time, _context.Logging.CreateLogger(JoinEnrollment.LoggerName))
        {
            GetSyncRejection = () => _local.Agent.Syncer.Rejection,
            GetLeader = Server is { } server ? () => server.Consensus.Status.LeaderAddress : null,
        };

    private DnsServer CreateDnsServer(RpcServices servers)
    {
        ILogger logger = _context.Logging.CreateLogger("agent.dns");
        var catalog = new CatalogReader(servers, IsServer ? null : _caches.Cache, () => _tokens.Dns, _context.Metrics, logger)
        {
            Fallback = IsServer ? null : new OutageFallback(_config, servers, _local.Agent.State, _timers, _context.Metrics),
            DepartedNodes = new DepartedNodeFilter(() => _pools.Lan.Members),
            GroupReader = _caches.GroupReader,
            TokenNotFound = _joinLoop is null ? null : _joinLoop.OnDnsTokenNotFound,
        };
        var responder = new Responder(_config, catalog, VersionToRead, _context.Time, _context.Metrics, logger);
        return new DnsServer(_config, responder, _timers, logger);
    }

    /// <summary>
    /// Returns the state version for the DNS cache. Mixes in the DNS token, so that responses cached under one token are never served under
    /// another.
    /// </summary>
    private ulong VersionToRead(bool allowStale)
    {
        ulong version = _role.VersionToRead(allowStale);
        return version == 0 || _tokens.Dns is not { Length: > 0 } token
            ? version : version ^ ((ulong)(uint)token.GetHashCode(StringComparison.Ordinal) << 32);
    }

    private async Task LeaveOnceAsync()
    {
        if (IsServer) PoolLog.ServerLeaves(_logger);
        else PoolLog.ClientLeaves(_logger);
        ReleaseDataplanes();
        await _join.DisposeAsync();
        await _local.Agent.Syncer.CloseAsync();
        // A lone development agent has no member to notify, and no data directory in which to record the leave.
        if (_config.Node.DevMode && IsAlone(_pools.Lan) && IsAlone(_pools.Wan)) return;
        await _role.LeaveAsync(_pools);
    }

    private void ReleaseDataplanes()
    {
        if (Server is not { HasOtherDataplaneServer: true } server) return;
        // Envoy retries before its dataplane has selected another server, and a stream that opened here would stay here.
        server.Dataplanes.Streams.Close();
        _grpc.CloseConnections();
    }

    private static bool IsAlone(LocalPool? pool) =>
        pool is null || pool.AllMembers.All(member => member.Name == pool.Local.Name || member.Status == MemberStatus.Left);

    public async ValueTask DisposeAsync()
    {
        Task shutdown = ShutDownAsync();
        // The shutdown itself makes Raft fail if it waits for disk space.
        if (Server is not null && await Task.WhenAny(shutdown, Server.RaftFailure) != shutdown)
            shutdown = shutdown.WaitAsync(FailedShutdownTimeout, _context.Time);
        await shutdown;
    }

    private async Task ShutDownAsync()
    {
        ProcessLog.ShuttingDown(_logger);
        Server?.StopWaitingForDisk();
        _files?.Dispose();
        if (_externalChecks is not null) await _externalChecks.DisposeAsync();
        if (_joinLoop is not null) await _joinLoop.DisposeAsync();
        await _certificates.DisposeAsync();
        _watches.Dispose();
        _history?.Dispose();
        await _grpc.DisposeAsync();
        await _dns.DisposeAsync();
        if (_coordinates is not null) await _coordinates.DisposeAsync();
        if (_execution is not null) await _execution.DisposeAsync();
        _xds.Dispose();
        await _local.DisposeAsync();
        if (_certificate is not null) await _certificate.DisposeAsync();
        if (_trust is not null) await _trust.DisposeAsync();
        _caches.Dispose();
        await _join.DisposeAsync();
        await _pools.DisposeAsync();
        await _role.DisposeAsync();
        ProcessLog.Down(_logger, IsServer ? "server" : "client");
        using (var drain = new CancellationTokenSource(HttpDrainTime, _context.Time)) await _http.StopAsync(drain.Token);
        await _http.DisposeAsync();
        if (_audit is not null) await _audit.DisposeAsync();
        _timers.Dispose();
        _reloading.Dispose();
        ProcessLog.ShutDown(_logger);
    }
}
