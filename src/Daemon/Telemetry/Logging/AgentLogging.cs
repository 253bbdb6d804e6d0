using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Telemetry.Logging;

/// <summary>
/// The process's logger factory. Formats log lines and passes them to the outputs and the log stream subscribers. Thread safe. A log call
/// at a disabled level costs one field read.
/// </summary>
internal sealed class AgentLogging : ILoggerFactory, IAsyncDisposable
{
    /// <summary>The total time that the outputs get to flush at shutdown.</summary>
    private static readonly TimeSpan EndLimit = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly LogPump[] _pumps;
    private readonly bool _json;
    private readonly TimeProvider _time;
    private volatile LogSubscription[] _subscriptions = [];
    private volatile LogLevel _level;
    private volatile LogLevel _lowest;

    public AgentLogging(LogLevel level, bool json, IReadOnlyList<ILogOutput> outputs, TimeProvider? time = null)
    {
        _time = time ?? TimeProvider.System;
        _json = json;
        _level = _lowest = level;
        ILogger logger = CreateLogger("agent");
        _pumps = [.. outputs.Select(output => new LogPump(output, (name, error) => TelemetryLog.LogSinkFailed(logger, name, error)))];
    }

    /// <summary>The log level of the outputs. A change takes effect immediately.</summary>
    public LogLevel Level
    {
        get => _level;
        set
        {
            lock (_gate)
            {
                _level = value;
                UpdateLowest();
            }
        }
    }

    /// <summary>The outputs, each with its own queue.</summary>
    public IReadOnlyList<ITelemetrySink> Sinks => _pumps;

    /// <summary>Creates the logger factory and outputs from the configuration.</summary>
    /// <param name="isJournal">See <see cref="StreamLogOutput.IsJournal"/>.</param>
    /// <exception cref="ConfigException">The level or the facility is unknown, or the file cannot be written.</exception>
    public static AgentLogging Create(LoggingConfig config, Stream standardOutput, TimeProvider? time = null, bool isJournal = false)
    {
        time ??= TimeProvider.System;
        (LogLevel level, int? facility) = Parse(config);
        List<ILogOutput> outputs = [new StreamLogOutput(standardOutput) { IsJournal = isJournal }];
        if (facility is not null) outputs.Add(new SyslogOutput(facility.Value));
        if (config.File.Length > 0)
        {
            try
            {
                outputs.Add(new FileLogOutput(config, time));
            }
            catch (Exception e) when (GoErrors.IsFileError(e))
            {
                throw new ConfigException($"Failed to setup logging: {GoErrors.File("open", config.File, e)}", e);
            }
        }

        return new AgentLogging(level, config.Json, outputs, time);
    }

    /// <summary>Returns the log level, and the syslog facility if syslog is enabled.</summary>
    /// <exception cref="ConfigException">The level or the facility is unknown.</exception>
    public static (LogLevel Level, int? Facility) Parse(LoggingConfig config)
    {
        if (!LogLevels.TryParse(config.Level, out LogLevel level)) throw new ConfigException(LogLevels.Invalid(config.Level));
        if (!config.Syslog) return (level, null);
        if (CurrentPlatform.SyslogPaths.Count == 0)
            throw new ConfigException($"Syslog setup did not succeed: {CurrentPlatform.SystemName} has no syslog; use log_file instead");
        return SyslogFacility.TryParse(config.SyslogFacility, out int facility)
            ? (level, facility)
            : throw new ConfigException($"Syslog setup did not succeed: invalid syslog facility: {config.SyslogFacility}");
    }

    /// <summary>Starts writing to the outputs. Until then, lines are buffered in memory.</summary>
    /// <param name="heading">Text written before the buffered lines to the first output, the terminal.</param>
    public void Start(string heading = "")
    {
        LogLine? first = heading.Length > 0 ? new LogLine(default, LogLevel.None, Encoding.UTF8.GetBytes(heading)) : null;
        for (int i = 0; i < _pumps.Length; i++) _pumps[i].Start(i == 0 ? first : null);
    }

    /// <summary>Subscribes to the log stream. Dispose the subscription to stop.</summary>
    public LogSubscription Subscribe(LogLevel level, bool json)
    {
        var subscription = new LogSubscription(level, json, Unsubscribe);
        lock (_gate)
        {
            _subscriptions = [.. _subscriptions, subscription];
            UpdateLowest();
        }

        return subscription;
    }

    public ILogger CreateLogger(string categoryName) => new ModuleLogger(this, categoryName);

    /// <summary>Not supported: the outputs are fixed when the process starts.</summary>
    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("outputs are chosen by the configuration");

    /// <summary>Flushes the queued lines and closes the outputs. An output that hangs is abandoned after a short timeout.</summary>
    public void Dispose()
    {
        foreach (LogPump pump in _pumps) pump.End();
        long start = TimeProvider.System.GetTimestamp();
        foreach (LogPump pump in _pumps)
        {
            TimeSpan left = EndLimit - TimeProvider.System.GetElapsedTime(start);
            pump.Join(left > TimeSpan.Zero ? left : TimeSpan.Zero);
        }
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return default;
    }

    internal bool IsEnabled(LogLevel level) => level >= _lowest && level != LogLevel.None;

    internal void Write(LogLevel level, string module, string? message, LogTemplate? template,
        IReadOnlyList<KeyValuePair<string, object?>> values, Exception? exception)
    {
        var entry = new LogEvent(ProcessTimeZone.GetHostNow(_time), level, module, message, template, values, exception);
        byte[]? text = null;
        byte[]? json = null;
        if (level >= _level && _pumps.Length > 0)
        {
            var line = new LogLine(entry.Time, level, Line(_json));
            foreach (LogPump pump in _pumps) pump.Write(line);
        }

        foreach (LogSubscription subscription in _subscriptions)
        {
            if (level >= subscription.Level) subscription.Write(Line(subscription.Json));
        }

        byte[] Line(bool asJson) => asJson ? json ??= Format(entry, true) : text ??= Format(entry, false);
    }

    private static byte[] Format(in LogEvent entry, bool json) => json ? LogFormat.Json(entry) : LogFormat.Text(entry);

    private void Unsubscribe(LogSubscription subscription)
    {
        lock (_gate)
        {
            _subscriptions = [.. _subscriptions.Where(other => other != subscription)];
            UpdateLowest();
        }
    }

    private void UpdateLowest() => _lowest = _subscriptions.Select(static subscription => subscription.Level).Append(_level).Min();
}
