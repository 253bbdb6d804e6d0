using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// The time for every permanent deletion by age. It is the wall clock without the forward steps of the last <see cref="StepDelay"/>, so
/// data ages at its normal rate while a wrong clock is being corrected. The wall clock at startup is trusted. Thread safe.
/// </summary>
internal sealed partial class RetentionClock(TimeProvider time, ILogger logger)
{
    public static readonly TimeSpan StepDelay = TimeSpan.FromHours(24);

    /// <summary>A smaller step between two readings is treated as drift, and followed immediately.</summary>
    private static readonly TimeSpan s_driftMax = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan s_samplingInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly long _started = time.GetTimestamp();

    /// <summary>The trusted setting, followed by one for each forward step that is still delayed. Ascending in both fields.</summary>
    private readonly List<Setting> _settings = [new(time.GetUtcNow().UtcDateTime, TimeSpan.Zero)];

    /// <summary>Reads the clock until the timer is disposed, so that a follower knows of every step when it becomes the leader.</summary>
    public ITimer StartSampling() => time.CreateTimer(_ => GetUtcNow(), state: null, s_samplingInterval, s_samplingInterval);

    /// <summary>Returns a time that is never later than the wall clock.</summary>
    public DateTime GetUtcNow()
    {
        lock (_gate)
        {
            // A pause between these two readings looks like a forward step, which the next call takes back.
            TimeSpan uptime = time.GetElapsedTime(_started);
            Record(new Setting(time.GetUtcNow().UtcDateTime - uptime, uptime));
            while (_settings is [_, var next, ..] && uptime - next.Since >= StepDelay) _settings.RemoveAt(0);
            return _settings[0].Origin + uptime;
        }
    }

    private void Record(Setting current)
    {
        TimeSpan step = current.Origin - _settings[^1].Origin;
        if (step > s_driftMax)
            LogStep(logger, GoDuration.Format(TimeSpan.FromSeconds(Math.Round(step.TotalSeconds))), GoDuration.Format(StepDelay));
        while (_settings is [.., var last] && current.Origin - last.Origin <= s_driftMax)
        {
            current = current with { Since = last.Since };
            _settings.RemoveAt(_settings.Count - 1);
        }

        _settings.Add(current);
    }

    [LoggerMessage(7801, LogLevel.Warning, "the clock stepped forward; if it is wrong, correct it within the delay and before a restart, "
        + "or data is deleted by age too early: step={Step} delay={Delay}")]
    private static partial void LogStep(ILogger logger, string step, string delay);

    /// <summary>How the wall clock is set, relative to the monotonic clock.</summary>
    /// <param name="Origin">The wall clock minus the uptime, which only a step changes.</param>
    /// <param name="Since">The uptime since which the origin has not been earlier.</param>
    private readonly record struct Setting(DateTime Origin, TimeSpan Since);
}
