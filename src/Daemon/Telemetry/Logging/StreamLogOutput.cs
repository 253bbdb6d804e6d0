using System.Buffers;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Telemetry.Logging;

/// <summary>Writes to a stream such as standard output, where a partially written line cannot be retried.</summary>
internal sealed class StreamLogOutput(Stream stream, string name = "stdout") : ILogOutput
{
    private readonly ArrayBufferWriter<byte> _joined = new();

    public string Name => name;

    /// <summary>Whether the stream leads to systemd's journal, so that each line starts with its <see cref="JournalPriority"/>.</summary>
    public bool IsJournal { get; init; }

    public TimeSpan RetryInterval => TimeSpan.Zero;

    public int Write(ReadOnlySpan<LogLine> lines, out string? error)
    {
        _joined.ResetWrittenCount();
        foreach (LogLine line in lines)
        {
            if (IsJournal) JournalPriority.Write(_joined, line.Level, line.Text);
            else _joined.Write(line.Text);
        }

        try
        {
            stream.Write(_joined.WrittenSpan);
            stream.Flush();
            error = null;
            return lines.Length;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            error = GoErrors.Reason(e);
            return 0;
        }
    }

    /// <summary>Does nothing, because the process owns the stream.</summary>
    public void Dispose()
    {
    }
}
