using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Telemetry.Logging;

/// <summary>
/// Writes to the local syslog daemon. A line that it does not take is tried once more on a new connection, which gets it over a
/// restart, and then again after a pause, for ever.
/// </summary>
internal sealed class SyslogOutput : ILogOutput
{
    /// <summary>Where daemons listen.</summary>
    private static readonly string[] Paths = ["/dev/log", "/var/run/syslog", "/var/run/log"];

    /// <summary>Ample for any daemon, and always within what the system sends at once.</summary>
    private const int LineMax = 32 * 1024;

    /// <summary>A daemon that takes longer hangs.</summary>
    private const int SendTimeoutMs = 1000;

    private readonly int _facility;
    private readonly IReadOnlyList<string> _paths;
    private Socket? _socket;

    /// <param name="paths">Of the daemon's socket, the first that answers; null for the usual ones.</param>
    public SyslogOutput(int facility, IReadOnlyList<string>? paths = null)
    {
        _facility = facility;
        _paths = paths ?? Paths;
    }

    public string Name => "syslog";

    public TimeSpan RetryPause => TimeSpan.FromSeconds(5);

    public int Write(ReadOnlySpan<LogLine> lines, out string? fault)
    {
        for (int i = 0; i < lines.Length; i++)
        {
            byte[] message = Message(lines[i]);
            if (_socket is not null && Send(message) is null) continue;
            fault = Connect() ?? Send(message);
            if (fault is not null) return i;
        }

        fault = null;
        return lines.Length;
    }

    public void Dispose() => Disconnect();

    /// <summary>The line as it is, behind its priority, the time and the name of the program.</summary>
    private byte[] Message(in LogLine line)
    {
        DateTimeOffset time = line.Time;
        string head = string.Create(
            CultureInfo.InvariantCulture,
            $"<{(_facility * 8) + Severity(line.Level)}>{time:MMM} {time.Day,2} {time:HH:mm:ss} consul[{Environment.ProcessId}]: ");
        byte[] start = Encoding.ASCII.GetBytes(head);
        return line.Text.Length <= LineMax ? [.. start, .. line.Text] : [.. start, .. line.Text.AsSpan(0, LineMax), (byte)'\n'];
    }

    /// <summary>The severities of Consul's levels: its default level is a notice.</summary>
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

    /// <summary>Null, or why no daemon can be reached.</summary>
    private string? Connect()
    {
        string fault = "";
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
                    if (fault.Length == 0) fault = GoErrors.Dial("unixgram", path, e);
                }
            }
        }

        return fault;
    }

    private void Disconnect()
    {
        _socket?.Dispose();
        _socket = null;
    }
}
