using System.Text;
using System.Text.Unicode;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Checks;

/// <summary>A check that is updated through the API and turns critical if no update arrives within the TTL.</summary>
internal sealed class TtlCheck : TimerEntry, IRunningCheck, IThreadPoolWorkItem
{
    private readonly CheckEnvironment _environment;
    private readonly Lock _gate = new();
    private readonly int _outputMaxSize;
    private string _lastOutput;
    private CheckRun? _lastUpdate;
    private long _deadline;
    private bool _stopped;

    public TtlCheck(CheckEnvironment environment, CheckType type, string lastOutput)
    {
        _environment = environment;
        _lastOutput = lastOutput;
        _outputMaxSize = type.OutputMaxSize > 0 ? (int)Math.Min(type.OutputMaxSize, environment.OutputMaxSize) : environment.OutputMaxSize;
        CheckId = type.CheckId;
        Ttl = GoDuration.ToTimeSpan(type.TtlNs);
    }

    public string CheckId { get; }

    public TimeSpan Ttl { get; }

    public CheckRun? LastRun
    {
        get
        {
            lock (_gate) return _lastUpdate;
        }
    }

    public void Start()
    {
        lock (_gate) Arm(Ttl);
    }

    /// <summary>Shortens the current TTL to what was left of it before a restart.</summary>
    public void ExpireWithin(TimeSpan left)
    {
        lock (_gate) Arm(left < TimeSpan.Zero ? TimeSpan.Zero : left < Ttl ? left : Ttl);
    }

    public void Stop()
    {
        lock (_gate)
        {
            _stopped = true;
            _environment.Wheel.Cancel(this);
        }
    }

    /// <summary>Records a result and resets the TTL. Returns the output as stored, which may be truncated.</summary>
    public string SetStatus(string status, string output)
    {
        output = Limit(output);
        lock (_gate)
        {
            if (_stopped) return output;
            _lastOutput = output;
            _lastUpdate = new CheckRun(_environment.Wheel.Time.GetTimestamp(), TimeSpan.Zero, status, output);
            Arm(Ttl);
            // Publish under the lock, so that a concurrent TTL expiry cannot overwrite this result.
            _environment.Notifier.UpdateCheck(CheckId, status, output);
        }

        _environment.Logger.CheckStatusUpdated(CheckId, status);
        return output;
    }

    protected override void OnTimer() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    void IThreadPoolWorkItem.Execute()
    {
        lock (_gate)
        {
            // An update may have arrived after the timer fired.
            if (_stopped || _environment.Wheel.Time.GetTimestamp() < _deadline) return;
            string output = _lastOutput.Length == 0 ? "TTL expired" : $"TTL expired (last output before timeout follows): {_lastOutput}";
            _environment.Notifier.UpdateCheck(CheckId, CheckStatus.Critical, output);
        }

        _environment.Logger.CheckMissedTtl(CheckId);
    }

    private void Arm(TimeSpan left)
    {
        if (_stopped) return;
        _deadline = _environment.Wheel.Time.GetTimestamp() + (long)(left.TotalSeconds * _environment.Wheel.Time.TimestampFrequency);
        _environment.Wheel.Schedule(this, left);
    }

    private string Limit(string output)
    {
        int total = Encoding.UTF8.GetByteCount(output);
        if (total <= _outputMaxSize) return output;
        // Truncates at a character boundary.
        _ = Utf8.FromUtf16(output, new byte[_outputMaxSize], out int retained, out _);
        return $"{output.AsSpan(0, retained)} ... (captured {_outputMaxSize} of {total} bytes)";
    }
}
