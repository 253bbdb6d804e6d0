using System.Collections.Concurrent;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>
/// The agent's running checks, by check ID. Not thread safe, except <see cref="Ttl"/> and the counts; callers must serialize access.
/// </summary>
internal sealed class CheckSet(CheckEnvironment environment, string localNode, Func<string, string> getToken)
{
    private readonly Dictionary<string, (IRunningCheck Runner, CheckType Type)> _running = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, TtlCheck> _ttls = new(StringComparer.Ordinal);
    private readonly HashSet<string> _stale = new(StringComparer.Ordinal);

    /// <summary>Number of checks that the agent executes itself (all but TTL checks).</summary>
    public int Monitors { get; private set; }

    public int Ttls => _ttls.Count;

    /// <summary>The clock of <see cref="CheckRun.Started"/>.</summary>
    public TimeProvider Time => environment.Wheel.Time;

    /// <summary>
    /// Starts a check. A check already running with the same definition is not restarted, so clients can re-register freely; only its TTL
    /// is reset.
    /// </summary>
    /// <param name="type">The definition, including the check's current status.</param>
    public void Start(CheckType type, string lastOutput)
    {
        _stale.Remove(type.CheckId);
        if (_running.TryGetValue(type.CheckId, out var current))
        {
            if (CheckKinds.SameDefinition(current.Type, type))
            {
                if (current.Runner is TtlCheck) current.Runner.Start();
                return;
            }

            Stop(type.CheckId);
        }

        IRunningCheck runner = Create(type, lastOutput);
        _running[type.CheckId] = (runner, type);
        if (runner is TtlCheck ttl) _ttls[type.CheckId] = ttl;
        Monitors = _running.Count - _ttls.Count;
        runner.Start();
    }

    public void Stop(string checkId)
    {
        if (!_running.Remove(checkId, out var stopped)) return;
        stopped.Runner.Stop();
        _ttls.TryRemove(checkId, out _);
        Monitors = _running.Count - _ttls.Count;
    }

    /// <summary>
    /// Begins a reload by marking all checks. They keep running, and <see cref="StopStale"/> stops the checks that were not started
    /// again. A reload therefore neither interrupts a run nor resets the consecutive result counts.
    /// </summary>
    public void MarkAllStale() => _stale.UnionWith(_running.Keys);

    public void StopStale()
    {
        foreach (string id in _stale) Stop(id);
        _stale.Clear();
    }

    public void StopAll()
    {
        foreach (string id in _running.Keys.ToArray()) Stop(id);
    }

    /// <summary>Returns the definition of a running check, or null.</summary>
    public CheckType? GetType(string checkId) => _running.TryGetValue(checkId, out var running) ? running.Type : null;

    /// <summary>Returns a running check, or null.</summary>
    public IRunningCheck? Find(string checkId) => _running.GetValueOrDefault(checkId).Runner;

    /// <summary>Returns the TTL check with the given ID, or null. Thread safe.</summary>
    public TtlCheck? Ttl(string checkId) => _ttls.GetValueOrDefault(checkId);

    private IRunningCheck Create(CheckType type, string lastOutput) => type.Kind switch
    {
        CheckKind.Ttl => new TtlCheck(environment, type, lastOutput),
        CheckKind.Http => new HttpCheck(environment, type),
        CheckKind.Tcp => new TcpCheck(environment, type),
        CheckKind.Grpc => new GrpcCheck(environment, type),
        CheckKind.H2Ping => new H2PingCheck(environment, type),
        CheckKind.Udp => new UdpCheck(environment, type),
        CheckKind.Docker => new DockerCheck(environment, type),
        CheckKind.Script => new ScriptCheck(environment, type),
        CheckKind.Alias when type.AliasNode.Length > 0 && !type.AliasNode.Equals(localNode, StringComparison.OrdinalIgnoreCase) =>
            new RemoteAliasCheck(environment, type, () => getToken(type.CheckId)),
        CheckKind.Alias => new LocalAliasCheck(environment.Aliases, type),
        _ => throw new InvalidOperationException($"no way to run a check of kind {type.Kind}"),
    };
}
