using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Telemetry.Logging;

/// <summary>
/// Writes to the local syslog daemon. A failed line is retried immediately on a new connection, which covers a daemon restart, and then
/// indefinitely at an interval.
/// </summary>
internal sealed class SyslogOutput : ILogOutput
{
    /// <summary>The maximum line length. It is ample for any daemon, and always fits in a single send.</summary>
    private const int LineMax = 32 * 1024;

    /// <summary>A daemon that takes longer than this is considered hung.</summary>
    private const int SendTimeoutMs = 1000;

    private readonly int _facility;
    private readonly IReadOnlyList<string> _paths;
    private Socket? _socket;

    /// <param name="paths">The socket paths to try in order, or null for the usual paths.</param>
    public SyslogOutput(int facility, IReadOnlyList<string>? paths = null)
    {
        _facility = facility;
        _paths = paths ?? CurrentPlatform.SyslogPaths;
    }

    public string Name => "syslog";

    public TimeSpan RetryInterval => TimeSpan.FromSeconds(5);

    public int Write(ReadOnlySpan<LogLine> lines, out string? error)
    {
        for (int i = 0; i < lines.Length; i++)
        {
            byte[] message = Message(lines[i]);
            if (_socket is not null && Send(message) is null) continue;
            error = Connect() ?? Send(message);
            if (error is not null) return i;
        }

        error = null;
        return lines.Length;
    }

    public void Dispose() => Disconnect();

    /// <summary>Prefixes the line with the syslog header: priority, timestamp and program name.</summary>
    private byte[] Message(in LogLine line)
    {
        DateTimeOffset time = line.Time;
        string head = string.Create(
            CultureInfo.InvariantCulture,
            $"<{(_facility * 8) + Severity(line.Level)}>{time:MMM} {time.Day,2} {time:HH:mm:ss} consul[{Environment.ProcessId}]: ");
        byte[] start = Encoding.ASCII.GetBytes(head);
        return line.Text.Length <= LineMax ? [.. start, .. line.Text] : [.. start, .. line.Text.AsSpan(0, LineMax), (byte)'\n'];
    }

    /// <summary>Maps log levels to syslog severities as Consul does. The default level, info, maps to notice.</summary>
    private static int Severity(LogLevel level) => level switch
    {
        LogLevel.Trace => 7,
        LogLevel.Debug => 6,
        LogLevel.Information => 5,
        LogLevel.Warning => 4,
        _ => 3,
    };

    private string? Send(byte[] message)
    {
        try
        {
            for (int sent = 0; sent < message.Length;) sent += _socket!.Send(message.AsSpan(sent));
            return null;
        }
        catch (SocketException e)
        {
            Disconnect();
            return "write: " + GoErrors.SystemText(e.NativeErrorCode);
        }
    }

    /// <summary>Connects to the daemon. Returns an error message, or null on success.</summary>
    private string? Connect()
    {
        string error = "";
        foreach (SocketType type in new[] { SocketType.Dgram, SocketType.Stream })
        {
            foreach (string path in _paths)
            {
                var socket = new Socket(AddressFamily.Unix, type, ProtocolType.Unspecified) { SendTimeout = SendTimeoutMs };
                try
                {
                    socket.Connect(new UnixDomainSocketEndPoint(path));
                    _socket = socket;
                    return null;
                }
                catch (SocketException e)
                {
                    socket.Dispose();
                    if (error.Length == 0) error = GoErrors.Dial("unixgram", path, e);
                }
            }
        }

        return error;
    }

    private void Disconnect()
    {
        _socket?.Dispose();
        _socket = null;
    }
}
