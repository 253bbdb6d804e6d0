using System.Text;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Telemetry.Logging;

/// <summary>A queued standard error writer for a running agent. Writes never block on the reader.</summary>
internal sealed class QueuedTextWriter : TextWriter
{
    private static readonly TimeSpan EndLimit = TimeSpan.FromMilliseconds(500);

    private readonly LogPump _pump;

    public QueuedTextWriter(TextWriter target, ILogger logger)
    {
        NewLine = target.NewLine;
        _pump = new LogPump(new Output(target), (name, error) => TelemetryLog.LogSinkFailed(logger, name, error));
    }

    public ITelemetrySink Sink => _pump;

    public override Encoding Encoding => Encoding.UTF8;

    public override void Write(char value) => Write(value.ToString());

    public override void Write(string? value)
    {
        if (string.IsNullOrEmpty(value)) return;
        // Start the thread lazily, because few agents ever write to standard error.
        _pump.Start();
        _pump.Write(new LogLine(default, LogLevel.None, Encoding.UTF8.GetBytes(value)));
    }

    public override void WriteLine(string? value) => Write(value + NewLine);

    protected override void Dispose(bool disposing)
    {
        _pump.End();
        _pump.Join(EndLimit);
        base.Dispose(disposing);
    }

    private sealed class Output(TextWriter target) : ILogOutput
    {
        public string Name => "stderr";

        public TimeSpan RetryInterval => TimeSpan.Zero;

        public int Write(ReadOnlySpan<LogLine> lines, out string? error)
        {
            try
            {
                foreach (LogLine line in lines) target.Write(Encoding.UTF8.GetString(line.Text));
                error = null;
                return lines.Length;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                error = GoErrors.Reason(e);
                return 0;
            }
        }

        /// <summary>Does nothing, because the process owns the writer.</summary>
        public void Dispose()
        {
        }
    }
}
