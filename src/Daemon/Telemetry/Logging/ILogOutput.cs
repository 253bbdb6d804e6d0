using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Telemetry.Logging;

/// <summary>A destination for log lines. It is called from one dedicated thread, which it may block.</summary>
internal interface ILogOutput : IDisposable
{
    /// <summary>The name used in log messages and metrics.</summary>
    string Name { get; }

    /// <summary>The delay before failed lines are retried. Zero if retrying is pointless, in which case the lines are dropped.</summary>
    TimeSpan RetryInterval { get; }

    /// <summary>Writes the lines in order, and returns the number written. All lines are written unless an error occurs.</summary>
    /// <param name="error">The error, or null. It may be set even if all lines were written.</param>
    int Write(ReadOnlySpan<LogLine> lines, out string? error);
}

/// <summary>A formatted log line, shared by all outputs.</summary>
/// <param name="Text">The line, including its trailing newline.</param>
internal readonly record struct LogLine(DateTimeOffset Time, LogLevel Level, byte[] Text);
