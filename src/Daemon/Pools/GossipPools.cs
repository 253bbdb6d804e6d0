using System.Globalization;
using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// This agent's gossip pools: the LAN pool of its datacenter and, on a server, the WAN pool of all servers. The pools are constructed
/// before they start, so that other components can reference them, and are started and disposed once. <see cref="LanEvents"/> and
/// <see cref="WanEvents"/> are the only readers of the pools' events.
/// </summary>
internal sealed class GossipPools : IAsyncDisposable
{
    /// <summary>Limits <see cref="LocalPool.PendingRejoin"/>, because each unreachable member takes ten seconds.</summary>
    private static readonly TimeSpan s_rejoinWaitMax = TimeSpan.FromSeconds(2);

    private readonly AgentConfig _config;
    private readonly TimeProvider _time;
    private readonly LocalPool _lan;
    private readonly LocalPool? _wan;
    private readonly ForeignServerFilter _border;
    private readonly WanFlooder? _flooder;
    private readonly PoolKeyring? _lanKeys;
    private readonly PoolKeyring? _wanKeys;
    private readonly UnconfirmedKey? _unconfirmedKey;
    private readonly LastKnownServers _lastServers;
    private readonly CancellationTokenSource _stop = new();
    private readonly ILogger _logger;
    private readonly ILogger _lanLogger;
    private readonly ILogger _wanLogger;
    private readonly Lock _announcing = new();
    private readonly Dictionary<string, string> _optionalTags = new(StringComparer.Ordinal);
    private string _clusterLevel = "";
    private bool _isStarted;
    private int? _levelCap;

    /// <exception cref="ConfigException">The encryption key or a keyring file is unusable.</exception>
    public GossipPools(AgentConfig config, TimeProvider time, ILoggerFactory loggers)
    {
        (_config, _time, _levelCap) = (config, time, config.Server.Enabled ? config.Server.MaxStateLevel : null);
        (_lanKeys, _wanKeys) = PoolKeyring.Load(config, time, loggers.CreateLogger("agent"));
        string role = config.Server.Enabled ? "server" : "client";
        _logger = loggers.CreateLogger($"agent.{role}");
        _lanLogger = loggers.CreateLogger($"agent.{role}.serf.lan");
        _wanLogger = loggers.CreateLogger($"agent.{role}.serf.wan");
        Member self = LocalMember.Create(config);
        Cluster = ClusterIdentity.Create(config, _logger);
        _border = new ForeignServerFilter(Cluster, () => _lan!.AllMembers, _logger);
        _lan = new LocalPool(self, _lanKeys?.Keys, _border);
        LanEvents = new PoolEvents(_lanLogger, _border);
        var wanBorder = new ForeignServerFilter(Cluster, () => _wan!.AllMembers, _logger, isWan: true);
        WanEvents = new PoolEvents(_wanLogger, wanBorder);
        Announcements = new ConsulEvents(_logger);
        LanEvents.UserEventFired += Announcements.OnUserEvent;
        _unconfirmedKey = KeyringPaths.AreUsed(config) ? new UnconfirmedKey(config, _logger) : null;
        LanEvents.MemberChanged += change => ConfirmKey(change, _lan);
        _lastServers = new LastKnownServers(config, _lan, _logger);
        LanEvents.MemberChanged += _lastServers.OnMemberEvent;
        DeferredLeave = new DeferredLeave(config, time, _logger);
        if (!config.Server.Enabled || config.Addresses.SerfWanBind is null) return;
        _wan = new LocalPool(LocalMember.CreateWan(config, self), _wanKeys?.Keys, wanBorder);
        _flooder = new WanFlooder(_lan, _wan, config.Node.Datacenter, time, _logger);
        LanEvents.MemberChanged += _flooder.OnMemberEvent;
        WanEvents.MemberChanged += change => ConfirmKey(change, _wan);
    }

    public INetwork Network { get; init; } = SystemNetwork.Instance;

    public IMetrics Metrics { get; init; } = NoMetrics.Instance;

    /// <summary>Resolves cloud auto-join entries for <see cref="DeferredLeave"/>; null to skip them.</summary>
    public IServerDiscovery? Discovery { get; init; }

    public LocalPool Lan => _lan;

    /// <summary>Null on a client, and on a server whose WAN port is disabled.</summary>
    public LocalPool? Wan => _wan;

    /// <summary>This server's cluster identity, which is announced in both pools as soon as it is known.</summary>
    public ClusterIdentity Cluster { get; }

    public DeferredLeave DeferredLeave { get; }

    /// <summary>Null before the start.</summary>
    public JoinGate? Gate { get; private set; }

    /// <summary>Completes when the attempt to rejoin the LAN members in the Serf snapshot has ended, with any result.</summary>
    public Task Rejoining { get; private set; } = Task.CompletedTask;

    public PoolEvents LanEvents { get; }

    /// <summary>Raises no events if there is no WAN pool.</summary>
    public PoolEvents WanEvents { get; }

    /// <summary>The events fired in the LAN pool, split into leader announcements and user events.</summary>
    public ConsulEvents Announcements { get; }

    /// <summary>
    /// Starts the pools, with this agent as the only member. The WAN pool starts first, because the LAN tags include its port.
    /// </summary>
    /// <param name="rpcPort">The server's actual RPC port, which the OS may have assigned; 0 on a client.</param>
    /// <param name="restoreChecksum">See <see cref="ServerTags.RestoreChecksum"/>.</param>
    /// <param name="portTags">The tags of the server's optional ports that are open.</param>
    /// <exception cref="IOException">An address is in use, or a Serf snapshot is unusable. The message is shown to the user.</exception>
    public async Task StartAsync(int rpcPort, string restoreChecksum = "", IReadOnlyList<KeyValuePair<string, string>>? portTags = null)
    {
        int wanPort = 0;
        string cluster = Cluster.Id;
        KeyValuePair<string, string>[] optional;
        lock (_announcing) optional = [.. _optionalTags];
        if (_wan is not null)
        {
            Member self = LocalMember.CreateWan(_config, LocalMember.Create(_config, rpcPort));
            self = self with { Tags = WithOptional(WithCluster([.. self.Tags, .. portTags ?? []], cluster), optional) };
            GossipNodeOptions wan = PoolOptions.Wan(_config, self) with { Network = Network, KeyringChanged = _wanKeys?.Changed };
            wanPort = await StartAsync(_wan, wan with { Metrics = Metrics }, _wanLogger, "WAN Serf");
            WanEvents.Start(_wan.Events);
        }

        Member local = LocalMember.Create(_config, rpcPort, wanPort);
        local = local with { Tags = WithTag([.. local.Tags, .. portTags ?? []], ServerTags.RestoreTag, restoreChecksum) };
        local = local with { Tags = WithOptional(WithCluster(local.Tags, cluster), optional) };
        GossipNodeOptions lan = PoolOptions.Lan(_config, local, _border) with { Network = Network, KeyringChanged = _lanKeys?.Changed };
        var former = new FormerPool(lan with { Keyring = _lanKeys?.Keys }, _lanLogger);
        // Only a client can change its cluster. The gate exists before any member can have failed.
        if (!_config.Server.Enabled)
            lan = lan with { ValidateReconnect = (node, address, stop) => Gate!.ValidateReconnectAsync(node, address, stop) };
        await StartAsync(_lan, lan with { Metrics = Metrics }, _lanLogger, _config.Server.Enabled ? "LAN Serf" : "lan serf", former);
        Gate = new JoinGate(_lan, former, _lastServers, DeferredLeave, _time, _lanLogger);
        LanEvents.MemberChanged += Gate.OnMemberEvent;
        Rejoining = BackgroundTask.SuperviseAsync("rejoin", Gate.RejoinAsync, _time, _logger, _stop.Token);
        _lan.PendingRejoin = Task.WhenAny(Rejoining, Task.Delay(s_rejoinWaitMax, _time, _stop.Token));
        Cluster.Changed += () => AnnounceTags(_lan);
        if (_wan is not null) Cluster.Changed += () => AnnounceTags(_wan);
        LanEvents.Start(_lan.Events);
        _flooder?.Start();
        lock (_announcing)
        {
            _isStarted = true;
            if (!_optionalTags.SequenceEqual(optional)) AnnounceInAllPools();
        }
    }

    /// <summary>
    /// Sets a tag in both pools, before or after their start. The tag is omitted if the others leave no space for it. Does not wait for the
    /// broadcast.
    /// </summary>
    public void SetTag(string name, string value)
    {
        lock (_announcing)
        {
            if (_optionalTags.GetValueOrDefault(name) == value) return;
            _optionalTags[name] = value;
            if (_isStarted) AnnounceInAllPools();
        }
    }

    /// <summary>Announces in the LAN pool that this server is the leader. Does not wait for the broadcast.</summary>
    public async void AnnounceLeader()
    {
        try
        {
            byte[] name = Encoding.UTF8.GetBytes(_config.Node.Name);
            string? error = await _lan.FireEventAsync(ConsulEvents.NewLeader, name, canCoalesce: false);
            if (error is not null) PoolLog.LeaderNotAnnounced(_logger, error);
        }
        catch (OperationCanceledException)
        {
            // The agent is shutting down, which ends its leadership.
        }
    }

    /// <summary>Announces the cluster's state level and primary datacenter in the LAN pool. Does not wait for the broadcast.</summary>
    public void AnnounceLevel(int level)
    {
        lock (_announcing)
        {
            _clusterLevel = level.ToString(CultureInfo.InvariantCulture);
            _optionalTags[ServerTags.PrimaryTag] = _config.Node.PrimaryDatacenter;
        }

        AnnounceTags(_lan);
    }

    /// <summary>Announces a server's changed <c>max_state_level</c> in the LAN pool. Does not wait for the broadcast.</summary>
    public void Reload(AgentConfig config)
    {
        lock (_announcing)
        {
            if (!config.Server.Enabled || _levelCap == config.Server.MaxStateLevel) return;
            _levelCap = config.Server.MaxStateLevel;
        }

        AnnounceTags(_lan);
    }

    private void AnnounceInAllPools()
    {
        AnnounceTags(_lan);
        if (_wan is not null) AnnounceTags(_wan);
    }

    private async void AnnounceTags(LocalPool pool)
    {
        try
        {
            Task<bool> announced;
            // Each update carries all changing tags, so that a concurrent update cannot undo another.
            lock (_announcing)
            {
                IReadOnlyList<KeyValuePair<string, string>> tags = WithCluster(
                    [.. pool.Local.Tags.Where(tag => tag.Key != ServerTags.LevelCapTag && !_optionalTags.ContainsKey(tag.Key))],
                    Cluster.Id);
                tags = WithTag(tags, ServerTags.LevelCapTag, _levelCap?.ToString(CultureInfo.InvariantCulture) ?? "");
                tags = WithTag(tags, ServerTags.ClusterLevelTag, pool == _lan ? _clusterLevel : "");
                announced = pool.UpdateTagsAsync(WithOptional(tags, _optionalTags));
            }

            if (!await announced) PoolLog.TagsNotAnnounced(_logger, Cluster.Id);
        }
        catch (OperationCanceledException)
        {
            // The agent is shutting down.
        }
    }

    private static IReadOnlyList<KeyValuePair<string, string>> WithCluster(IReadOnlyList<KeyValuePair<string, string>> tags, string id) =>
        WithTag(tags, ServerTags.ClusterTag, id);

    private static IReadOnlyList<KeyValuePair<string, string>> WithOptional(
        IReadOnlyList<KeyValuePair<string, string>> tags, IEnumerable<KeyValuePair<string, string>> optional)
    {
        foreach ((string name, string value) in optional.OrderBy(static tag => tag.Key, StringComparer.Ordinal))
        {
            if (WithTag(tags, name, value) is var more && GossipNode.CanHoldTags(more)) tags = more;
        }

        return tags;
    }

    /// <summary>Sets a tag, unless the value is empty.</summary>
    private static IReadOnlyList<KeyValuePair<string, string>> WithTag(
        IReadOnlyList<KeyValuePair<string, string>> tags, string name, string value) => value.Length == 0 ? tags
        : [.. tags.Where(tag => tag.Key != name).Append(new(name, value)).OrderBy(static tag => tag.Key, StringComparer.Ordinal)];

    /// <summary>Gracefully leaves the pools, WAN first. Errors are logged and do not stop the remaining steps.</summary>
    public async Task LeaveAsync()
    {
        await _stop.CancelAsync();
        if (_wan is not null) await LeaveAsync(_wan, "WAN");
        await LeaveAsync(_lan, "LAN");
    }

    /// <summary>
    /// Forces a failed member into the left state. On a server this affects both pools, and the name's datacenter suffix is optional.
    /// Returns the error, or null on success.
    /// </summary>
    /// <param name="prune">Whether to also remove the node from the member list.</param>
    /// <param name="wan">Whether to act only on the WAN pool, where the node may be a server of any datacenter.</param>
    public async Task<string?> ForceLeaveAsync(string node, bool prune, bool wan)
    {
        PoolLog.ForceLeaving(_logger, node);
        if ((wan ? _wan : _lan) is not { } pool) return "agent: This agent is not in the WAN pool: query a server";
        if (pool.Members.Find(node) is null) return $"agent: No node found with name '{node}'";
        string? error = await ForceLeave.AnnounceAsync(pool, wan ? null : _wan, _config.Node.Datacenter, node, prune);
        if (error is not null) PoolLog.NotRemoved(_logger, node, error);
        return error;
    }

    /// <summary>Replaces this agent's keys in both pools, without notifying another member.</summary>
    public Task ReplaceKeysAsync(Keyring keys) =>
        Task.WhenAll(_lan.ReplaceKeysAsync(keys), _wan?.ReplaceKeysAsync(keys) ?? Task.CompletedTask);

    /// <summary>Returns the pools' statistics: the <c>serf_lan</c> and <c>serf_wan</c> groups.</summary>
    public async Task<IReadOnlyList<StatGroup>> StatsAsync()
    {
        var lan = new StatGroup("serf_lan", [.. await _lan.StatisticsAsync()]);
        return _wan is null ? [lan] : [lan, new StatGroup("serf_wan", [.. await _wan.StatisticsAsync()])];
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Rejoining;
        if (_flooder is not null) await _flooder.DisposeAsync();
        await _lan.DisposeAsync();
        await LanEvents.Reading;
        if (_lanKeys is not null) await _lanKeys.DisposeAsync();
        if (_wan is not null)
        {
            await _wan.DisposeAsync();
            await WanEvents.Reading;
            if (_wanKeys is not null) await _wanKeys.DisposeAsync();
        }

        await Cluster.Known.Flushed;
        await _lastServers.Flushed;
        await DeferredLeave.Flushed;
        if (_unconfirmedKey is not null) await _unconfirmedKey.Flushed;
    }

    private void ConfirmKey(MemberEvent change, LocalPool pool)
    {
        if (change.Kind == MemberEventKind.Join && change.Member.Name != pool.Local.Name) _unconfirmedKey?.Confirm();
    }

    /// <param name="former">The previous run's pool, if a leave may have been deferred.</param>
    private async Task<int> StartAsync(LocalPool pool, GossipNodeOptions options, ILogger logger, string what, FormerPool? former = null)
    {
        try
        {
            if (options.SnapshotPath is { } path) PlatformFiles.CreateDirectory(Path.GetDirectoryName(path)!);
            if (former is not null) await CompleteDeferredLeaveAsync(former, options);
            return (await pool.StartAsync(options, logger)).Port;
        }
        catch (IOException ex)
        {
            string role = _config.Server.Enabled ? "server" : "client";
            throw new IOException($"Failed to start Consul {role}: Failed to start {what}: {ex.Message}", ex);
        }
    }

    private async Task CompleteDeferredLeaveAsync(FormerPool former, GossipNodeOptions options)
    {
        try
        {
            await DeferredLeave.CompleteAsync(former, LocalMember.Create(_config), _lastServers, Discovery);
        }
        catch (Exception ex) when (ex is IOException or ArgumentException or UnauthorizedAccessException)
        {
            throw new IOException(PoolErrors.ForStart(options, ex), ex);
        }
    }

    private async Task LeaveAsync(LocalPool pool, string name)
    {
        if (!await pool.LeaveAsync()) PoolLog.LeaveFailed(_logger, name, PoolErrors.LeaveTimeout);
    }
}
