using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Http.Ui;

/// <summary>Samples of this agent's activity over the last hour, for the charts in the web UI. Thread safe.</summary>
internal sealed class AgentHistory : IDisposable
{
    private const int Most = 360;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Queue<HistorySample> _samples = new(Most);
    private readonly TimeProvider _time;
    private readonly Func<(ulong LogIndex, CheckCounts Checks)> _state;
    private readonly ITimer _timer;
    private long _last;

    /// <param name="time">Supplies the samples' timestamps.</param>
    /// <param name="state">Returns the last Raft log index and the counts of the checks that this agent knows.</param>
    /// <param name="outages">Updated with each sample.</param>
    public AgentHistory(TimeProvider time, Func<(ulong LogIndex, CheckCounts Checks)> state, OutageTracker outages)
    {
        Outages = outages;
        _time = time;
        _state = state;
        _last = time.GetTimestamp();
        _timer = time.CreateTimer(static history => ((AgentHistory)history!).Take(), this, s_interval, s_interval);
    }

    /// <summary>Counts HTTP API requests.</summary>
    public RequestMeter Requests { get; } = new();

    public OutageTracker Outages { get; }

    /// <summary>The samples, oldest first.</summary>
    public IReadOnlyList<HistorySample> Samples
    {
        get
        {
            lock (_gate) return [.. _samples];
        }
    }

    public void Dispose() => _timer.Dispose();

    private void Take()
    {
        Outages.Update();
        (ulong logIndex, CheckCounts checks) = _state();
        lock (_gate)
        {
            long now = _time.GetTimestamp();
            double seconds = Math.Max(1, _time.GetElapsedTime(_last, now).TotalSeconds);
            _last = now;
            RequestMeter.LatencyStats requests = Requests.Take();
            if (_samples.Count == Most) _samples.Dequeue();
            _samples.Enqueue(new HistorySample
            {
                Time = _time.GetUtcNow().ToUnixTimeMilliseconds(),
                Requests = Math.Round(requests.Count / seconds, 2),
                P50 = requests.P50 ?? 0,
                P99 = requests.P99 ?? 0,
                Memory = Environment.WorkingSet,
                LogIndex = logIndex,
                ChecksPassing = checks.Passing,
                ChecksWarning = checks.Warning,
                ChecksCritical = checks.Critical,
            });
        }
    }
}
