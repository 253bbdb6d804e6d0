using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>Thrown when the single join attempt at startup fails, which is fatal. The message is shown to the user.</summary>
internal sealed class StartJoinException(string message) : Exception(message);

/// <summary>
/// Joins this agent to its gossip pools: handles <c>start_join</c>, <c>retry_join</c> and joins requested by operators. Thread safe.
/// </summary>
/// <param name="wan">Null if there is no WAN pool.</param>
/// <param name="exhausted">Called once when the join retries are exhausted and the agent must shut down.</param>
internal sealed class ClusterJoin(
    AgentConfig config,
    PoolJoiner lan,
    PoolJoiner? wan,
    JoinGoal goal,
    IServerDiscovery discovery,
    SystemdNotifier systemd,
    TimeProvider time,
    ILogger logger,
    Action exhausted) : IAsyncDisposable
{
    private const string ServersOnly = "Must be a server to join WAN cluster";
    private const string WanDisabled = "WAN Federation is disabled";

    /// <summary>The Serf snapshot may list thousands of unreachable members, which are tried one by one.</summary>
    private static readonly TimeSpan s_rejoinTimeout = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _startJoined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _firstLanAttempt = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _hasPeer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _retrying = Task.CompletedTask;
    private int _disposed;

    /// <summary>
    /// Completes when every source of LAN addresses has been tried once: <c>retry_join</c>, <c>start_join</c> and the Serf snapshot.
    /// </summary>
    public Task FirstLanAttempt => _firstLanAttempt.Task;

    /// <summary>Returns the LAN pool's gate, once that pool has started. Without one, only the configured addresses are joined.</summary>
    private Func<JoinGate?> GetGate { get; init; } = static () => null;

    /// <summary>Returns whether the agent has LAN addresses to try at startup. Call before the LAN pool starts.</summary>
    public static bool JoinsAtStart(AgentConfig config) =>
        config.Join.RetryLan.Count + config.Join.StartLan.Count > 0 || File.Exists(PoolOptions.LanSnapshotPath(config));

    /// <param name="getRaft">Returns this server's Raft node, or null on a client.</param>
    public static ClusterJoin Create(
        GossipPools pools, AgentConfig config, Func<IConsensus?> getRaft, IServerDiscovery discovery, TimeProvider time,
        ILoggerFactory loggers, Action exhausted)
    {
        ILogger logger = loggers.CreateLogger("agent");
        string parent = config.Server.Enabled ? "agent.server.memberlist" : "agent.client.memberlist";
        PoolJoiner? wan = pools.Wan is null ? null : Joiner("WAN", pools.Wan, loggers.CreateLogger($"{parent}.wan"));
        var systemd = new SystemdNotifier(Environment.GetEnvironmentVariable(SystemdNotifier.Variable) ?? "");
        var goal = new JoinGoal(config, pools.Lan, pools.Wan, () => getRaft() is { Status.LeaderAddress.Length: > 0 })
        {
            ListPeers = () => getRaft()?.Configuration.Configuration.Servers.Select(static server => server.Id) ?? [],
        };
        var join = new ClusterJoin(
            config, Joiner("LAN", pools.Lan, loggers.CreateLogger($"{parent}.lan")), wan, goal, discovery, systemd, time, logger, exhausted)
        {
            GetGate = () => pools.Gate,
        };
        pools.LanEvents.MemberChanged += change =>
        {
            if (change.Kind == MemberEventKind.Join && change.Member.Name != config.Node.Name) join._hasPeer.TrySetResult();
        };
        return join;

        PoolJoiner Joiner(string name, IGossipPool pool, ILogger memberLogger) =>
            new(name, pool, new JoinAddresses(() => pool.Local.Port), logger, memberLogger);
    }

    /// <summary>
    /// Starts the retry joins in the background. If there is nothing to join, reports readiness immediately. Call only once.
    /// </summary>
    /// <param name="rejoining">See <see cref="GossipPools.Rejoining"/>.</param>
    public void StartRetrying(Task rejoining)
    {
        (JoinConfig join, JoinGate? gate) = (config.Join, GetGate());
        var retryLan = new RetryJoin(new("LAN", join.RetryLan, join.RetryIntervalLan, join.RetryMaxLan), discovery, time, logger)
        {
            Fallback = JoinLastServersAsync,
            CountsAttempts = () => gate?.IsStarting ?? true,
        };
        var retryWan = new RetryJoin(new("WAN", join.RetryWan, join.RetryIntervalWan, join.RetryMaxWan), discovery, time, logger);
        AddressJoin? list = gate?.ForList("retry_join", confirms: true);
        Task ofLan = join.RetryLan.Count == 0 && gate is not null
            ? SuperviseAsync(stop => JoinFormerMembersAsync(gate, stop))
            : RetryAsync(
                retryLan, (texts, stop) => JoinLanAsync(texts, list, stop), (texts, stop) => lan.RejoinAsync(texts, list, stop),
                () => goal.CheckLan() ?? (gate is { HasUnconfirmedList: true } ? "the changed join list is not confirmed" : null));
        JoinAttempt? rejoinWan = wan is null ? null : (texts, stop) => wan.RejoinAsync(texts, through: null, stop);
        Task ofWan = config.Server.Enabled ? RetryAsync(retryWan, JoinWanAsync, rejoinWan, goal.CheckWan) : Task.CompletedTask;
        // A failed start join ends the agent, so only its success may report readiness.
        Task ready = join.StartLan.Count > 0
            ? Task.CompletedTask
            : join.RetryLan.Count > 0 ? NotifyReadyWithPeerAsync() : NotifyReadyAsync();
        _retrying = Task.WhenAll(ofLan, ofWan, ready, ReportFirstLanAttemptAsync(retryLan, rejoining));
    }

    /// <summary>Makes the single join attempts at startup, LAN first.</summary>
    /// <exception cref="StartJoinException">No address responded.</exception>
    public async Task JoinAtStartAsync(CancellationToken cancellation)
    {
        if (config.Join.StartLan.Count > 0)
        {
            logger.JoiningAtStart();
            AddressJoin? list = GetGate()?.ForList("start_join", confirms: config.Join.RetryLan.Count == 0);
            logger.JoinedAtStart(await OrThrow(JoinLanAsync(config.Join.StartLan, list, cancellation)).ConfigureAwait(false));
        }

        _startJoined.TrySetResult();
        if (config.Join.StartWan.Count > 0)
        {
            logger.JoiningWanAtStart();
            logger.JoinedWanAtStart(await OrThrow(JoinWanAsync(config.Join.StartWan, cancellation)).ConfigureAwait(false));
        }
    }

    /// <summary>Returns the <c>join</c> stats group, which says why the agent has not met another agent. Omitted once it has.</summary>
    public IEnumerable<StatGroup> GetStats() => _hasPeer.Task.IsCompleted || lan.LastFailures is not { Count: > 0 } failures
        ? [] : [new StatGroup("join", [new("last_error", string.Join("; ", failures))])];

    /// <summary>Joins a pool through one agent. Returns the error, or null on success.</summary>
    public async Task<string?> JoinAsync(string address, bool inWan, CancellationToken cancellation)
    {
        Task<JoinOutcome> join = inWan ? JoinWanAsync([address], cancellation) : JoinLanAsync([address], through: null, cancellation);
        JoinOutcome outcome = await join.ConfigureAwait(false);
        return outcome.Error;
    }

    /// <summary>Stops the background retries. Later calls only wait for them to finish.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            await _retrying.ConfigureAwait(false);
            return;
        }

        await _stop.CancelAsync().ConfigureAwait(false);
        await _retrying.ConfigureAwait(false);
        _stop.Dispose();
    }

    /// <summary>
    /// Keeps trying the members of the previous run, because the attempt at the start fails if the hosts start before their network.
    /// Returns when the agent has found its cluster, or the pool knows all former members and retries them itself.
    /// </summary>
    private async Task JoinFormerMembersAsync(JoinGate gate, CancellationToken cancellation)
    {
        TimeSpan interval = config.Join.RetryIntervalLan;
        for (bool isFirst = true; ; isFirst = false)
        {
            await Task.Delay(RetryJoin.GetCheckDelay(interval), time, cancellation).ConfigureAwait(false);
            if (goal.CheckFormerMembers() is not { } reason || gate.SelectMissingMembers() is not [_, ..] missing) return;
            if (isFirst) logger.JoiningAgain(lan.Name, reason);
            AddressJoin join = gate.ForRemembered(JoinSource.Snapshot);
            JoinOutcome outcome = await lan.RejoinAsync(missing, join, cancellation).ConfigureAwait(false);
            if (outcome.Error is not null) logger.JoinWillBeRetried(lan.Name, interval, outcome.Error);
        }
    }

    private async Task<int> JoinLastServersAsync(CancellationToken cancellation) =>
        GetGate() is { } gate && gate.SelectLastServers() is [_, ..] servers
            ? (await lan.RejoinAsync(servers, gate.ForRemembered(JoinSource.LastServers), cancellation).ConfigureAwait(false)).Joined : 0;

    private async Task<JoinOutcome> JoinLanAsync(IReadOnlyList<string> addresses, AddressJoin? through, CancellationToken cancellation)
    {
        JoinOutcome outcome = await lan.JoinAsync(addresses, through, cancellation).ConfigureAwait(false);
        if (outcome.Error is null) await NotifyReadyAsync().ConfigureAwait(false);
        return outcome;
    }

    /// <summary>Reports readiness once the pool has another member, even if that member joined this agent and not the reverse.</summary>
    private async Task NotifyReadyWithPeerAsync()
    {
        await _hasPeer.Task.WaitAsync(_stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_stop.IsCancellationRequested) await NotifyReadyAsync().ConfigureAwait(false);
    }

    private async Task NotifyReadyAsync()
    {
        if (await systemd.ReadyAsync().ConfigureAwait(false) is { } error) logger.NotNotified(error);
    }

    private Task<JoinOutcome> JoinWanAsync(IReadOnlyList<string> addresses, CancellationToken cancellation)
    {
        if (wan is not null) return wan.JoinAsync(addresses, cancellation);
        string error = config.Server.Enabled ? WanDisabled : ServersOnly;
        logger.Joining("WAN", addresses);
        logger.JoinFailed("WAN", 0, error);
        return Task.FromResult(JoinOutcome.Failed(error));
    }

    private static async Task<int> OrThrow(Task<JoinOutcome> join)
    {
        JoinOutcome outcome = await join.ConfigureAwait(false);
        return outcome.Error is null ? outcome.Joined : throw new StartJoinException(outcome.Error);
    }

    private async Task ReportFirstLanAttemptAsync(RetryJoin retry, Task rejoining)
    {
        await rejoining.WaitAsync(s_rejoinTimeout, time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Task configured = Task.WhenAll(retry.FirstAttempt, _startJoined.Task);
        await configured.WaitAsync(_stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_stop.IsCancellationRequested) _firstLanAttempt.TrySetResult();
    }

    /// <summary>Joins a pool, and then keeps the agent joined. Only the first part can exhaust the retries.</summary>
    /// <param name="rejoin">Null if the agent has no such pool, in which case <paramref name="join"/> always fails.</param>
    private async Task RetryAsync(RetryJoin retry, JoinAttempt join, JoinAttempt? rejoin, Func<string?> check)
    {
        string? error = null;
        await SuperviseAsync(async stop => error = await retry.RunAsync(join, stop).ConfigureAwait(false)).ConfigureAwait(false);
        if (error is not null)
        {
            logger.RetryJoinFailed(error);
            exhausted();
        }
        else if (rejoin is not null)
        {
            await SuperviseAsync(stop => retry.MaintainAsync(rejoin, check, stop)).ConfigureAwait(false);
        }
    }

    private Task SuperviseAsync(Func<CancellationToken, Task> loop) =>
        BackgroundTask.SuperviseAsync("retry join", loop, time, logger, _stop.Token);
}
