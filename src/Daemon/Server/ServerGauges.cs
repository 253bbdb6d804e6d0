using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Daemon.Server.Load;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>Emits a server's progress gauges every second, and its state usage gauges and bottlenecks every few seconds.</summary>
internal sealed class ServerGauges : IDisposable
{
    /// <summary>
    /// Counting is less frequent because it may have to regroup changed rows. Each metrics interval still gets two samples.
    /// </summary>
    private const int SecondsPerCount = 5;

    private readonly Lock _gate = new();
    private readonly IServerContext _server;
    private readonly SessionTimers _sessions;
    private readonly IMembership _members;
    private readonly ILogStore _log;
    private readonly IMetrics _metrics;
    private readonly MetricLabel _datacenter;
    private readonly UsageGauge _nodes;
    private readonly UsageGauge _services;
    private readonly UsageGauge _instances;
    private readonly UsageGauge _kvEntries;
    private readonly Dictionary<string, UsageGauge> _meshInstances;
    private readonly Dictionary<string, UsageGauge> _configEntries;
    private readonly UsageGauge _clients;
    private readonly UsageGauge _servers;
    private readonly IMetricSeries _billable;
    private readonly UsageGauge _peerings;
    private readonly CertificateGauges _certificates;
    private readonly MemoryWarnings _memory;
    private (ulong Index, DateTime AppendedAt) _oldest;
    private ITimer? _timer;
    private int _seconds;
    private bool _hasReportedKvHistory;
    private bool _isStopped;

    public ServerGauges(IServerContext server, SessionTimers sessions, IMembership members, ILogStore log, IMetrics metrics, ILogger logger)
    {
        _memory = new MemoryWarnings(server, logger);
        _server = server;
        _sessions = sessions;
        _members = members;
        _log = log;
        _metrics = metrics;
        _datacenter = new MetricLabel("datacenter", server.Datacenter);
        _nodes = Gauge("state.nodes");
        _services = Gauge("state.services");
        _instances = Gauge("state.service_instances");
        _kvEntries = Gauge("state.kv_entries");
        _meshInstances = Gauges("state.connect_instances", ServiceKinds.InMesh);
        _configEntries = Gauges("state.config_entries", ConfigEntryKinds.All);
        _clients = Gauge("members.clients");
        _servers = Gauge("members.servers");
        _billable = metrics.Series(MetricKind.Gauge, "state.billable_service_instances", _datacenter);
        _peerings = Gauge("state.peerings");
        _certificates = new CertificateGauges(metrics);
    }

    public void Start() => _timer = _server.Time.CreateTimer(
        static state => ((ServerGauges)state!).Emit(), this, TimeSpan.Zero, TimeSpan.FromSeconds(1));

    /// <summary>Stops the gauges. The server is not accessed after this returns.</summary>
    public void Dispose()
    {
        _timer?.Dispose();
        lock (_gate) _isStopped = true;
    }

    private UsageGauge Gauge(string name) => new(_metrics, name, _datacenter);

    private Dictionary<string, UsageGauge> Gauges(string name, IEnumerable<string> kinds) => kinds.ToDictionary(
        static kind => kind, kind => new UsageGauge(_metrics, name, _datacenter, new MetricLabel("kind", kind)));

    private void Emit()
    {
        // On an overloaded host, the previous tick may still be running.
        if (!_gate.TryEnter()) return;
        try
        {
            if (_isStopped) return;
            ReportProgress();
            _memory.Check();
            if (_seconds++ % SecondsPerCount != 0) return;
            ReportHoldings();
            _server.Load?.LogBottlenecks();
        }
        finally
        {
            _gate.Exit();
        }
    }

    private void ReportProgress()
    {
        RaftStatus status = _server.Consensus.Status;
        _metrics.SetGauge("raft.applied_index", status.AppliedIndex);
        _metrics.SetGauge("raft.last_index", status.LastLogIndex);
        _metrics.SetGauge("raft.peers", _server.Consensus.Configuration.Configuration.Servers.Count);
        _metrics.SetGauge("rpc.queries_blocking", _server.Store.Watches.Sleeping);
        _metrics.SetGauge("server.isLeader", status.Role == RaftRole.Leader ? 1 : 0);
        _metrics.SetGauge("session_ttl.active", _sessions.Count);
    }

    private void ReportHoldings()
    {
        _metrics.SetGauge("raft.leader.oldestLogAge", _server.Consensus.Status.Role == RaftRole.Leader ? OldestLogAge() : 0);
        ClusterState state = _server.Store.Current;
        if (state.IsReleased) return;
        StateCounts counts = state.Counts();
        _nodes.Record(counts.Nodes);
        _services.Record(counts.Services);
        _instances.Record(counts.Instances);
        _kvEntries.Record(counts.KvEntries);
        _metrics.SetGauge("kvs.ttl.active", state.KvTtlCount);
        _metrics.SetGauge("kvs.store.bytes", _server.KvQuota.Measure(state));
        _metrics.SetGauge("kvs.store.limit_bytes", _server.KvQuota.Limit);
        ReportKvHistory(state);
        _billable.Record(state.Usage(watches: null).Value.BillableServiceInstances);
        _peerings.Record(state.PeeringCount);
        foreach ((string kind, int count) in state.MeshInstances) _meshInstances[kind].Record(count);
        foreach ((string kind, UsageGauge gauge) in _configEntries) gauge.Record(state.ConfigEntries(kind, watches: null).Value.Count);
        _clients.Record(_members.Members.Count(static member => IsAlive(member, "node")));
        _servers.Record(_members.Members.Servers.Count(static member => IsAlive(member, "consul")));
        DateTimeOffset now = _server.Time.GetUtcNow();
        _certificates.Report(_members.Members, now);
        _certificates.ReportGateways(
            state.ConfigEntries(ConfigEntryKinds.InlineCertificate, watches: null).Value.OfType<InlineCertificateConfigEntry>(), now);
    }

    /// <summary>Reports nothing until a history rule exists.</summary>
    private void ReportKvHistory(ClusterState state)
    {
        IReadOnlyList<KvHistoryRule> rules = state.KvHistoryRules(watches: null).Value;
        _hasReportedKvHistory |= rules.Count > 0;
        if (!_hasReportedKvHistory) return;
        _metrics.SetGauge("state.kv_history.versions", rules.Sum(static rule => rule.Versions));
        _metrics.SetGauge("state.kv_history.bytes", rules.Sum(static rule => rule.Bytes));
    }

    /// <summary>Returns the age of the oldest log entry in milliseconds; 0 if the entry has no timestamp or cannot be read.</summary>
    private double OldestLogAge()
    {
        ulong first = _log.FirstIndex;
        if (first != _oldest.Index) _oldest = (first, AppendedAt(first));
        DateTime now = _server.Time.GetUtcNow().UtcDateTime;
        return _oldest.AppendedAt == default ? 0 : Math.Max(0, (now - _oldest.AppendedAt).TotalMilliseconds);
    }

    private DateTime AppendedAt(ulong index)
    {
        try
        {
            return _log.TryRead(index, out LogEntry entry) ? entry.AppendedAt : default;
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            // The corruption is reported by the code that actually needs the entry.
            return default;
        }
    }

    private static bool IsAlive(Member member, string role) => member.Status == MemberStatus.Alive && member.Tag("role") == role;

    /// <summary>A gauge under its current name and under its name in Consul 1.10, which repeats the prefix.</summary>
    private sealed class UsageGauge(IMetrics metrics, string name, params MetricLabel[] labels)
    {
        private readonly IMetricSeries _current = metrics.Series(MetricKind.Gauge, name, labels);
        private readonly IMetricSeries _legacy = metrics.Series(MetricKind.Gauge, "consul." + name, labels);

        public void Record(int value)
        {
            _current.Record(value);
            _legacy.Record(value);
        }
    }
}
