using System.Net.Sockets;
using System.Text;
using Consul.Fast.Daemon.Telemetry.Logging;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Tests.Telemetry;

/// <summary>Tests the messages sent to the syslog daemon, and the behavior when the daemon is missing or hangs.</summary>
public sealed class SyslogTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("consul-fast-syslog-").FullName;

    private string SocketPath => Path.Combine(_folder, "log");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Messages_have_priority_date_and_program()
    {
        using Socket daemon = Listen(SocketType.Dgram);
        using SyslogOutput output = Open();
        Assert.Equal(2, output.Write([Line(5, LogLevel.Information, "[ERROR] is only text"), Line(15, LogLevel.Error, "b")], out _));
        string tag = $"consul[{Environment.ProcessId}]: ";
        Assert.Equal($"<133>Nov  5 02:43:01 {tag}[ERROR] is only text\n", Receive(daemon));
        Assert.Equal($"<131>Nov 15 02:43:01 {tag}b\n", Receive(daemon));
    }

    [Theory]
    [InlineData(LogLevel.Trace, 7)]
    [InlineData(LogLevel.Debug, 6)]
    [InlineData(LogLevel.Information, 5)]
    [InlineData(LogLevel.Warning, 4)]
    [InlineData(LogLevel.Error, 3)]
    public void Levels_become_severities(LogLevel level, int severity)
    {
        using Socket daemon = Listen(SocketType.Dgram);
        using SyslogOutput output = Open();
        output.Write([Line(5, level, "a")], out _);
        Assert.StartsWith($"<{(16 * 8) + severity}>", Receive(daemon), StringComparison.Ordinal);
    }

    [Fact]
    public void No_line_is_lost_across_a_daemon_restart()
    {
        using SyslogOutput output = Open();
        Assert.Equal(0, output.Write([Line(5, LogLevel.Information, "a")], out string? error));
        Assert.Contains(SocketPath, error, StringComparison.Ordinal);
        for (int i = 0; i < 3; i++)
        {
            using Socket daemon = Listen(SocketType.Dgram);
            Assert.Equal(1, output.Write([Line(5, LogLevel.Information, $"line {i}")], out error));
            Assert.Null(error);
            Assert.EndsWith($": line {i}\n", Receive(daemon), StringComparison.Ordinal);
            File.Delete(SocketPath);
        }
    }

    [Fact]
    public void Stream_socket_is_supported()
    {
        using Socket daemon = Listen(SocketType.Stream);
        daemon.Listen();
        using SyslogOutput output = Open();
        Assert.Equal(1, output.Write([Line(5, LogLevel.Information, "a")], out _));
        using Socket connection = daemon.Accept();
        Assert.EndsWith(": a\n", Receive(connection), StringComparison.Ordinal);
    }

    [Fact]
    public void Line_too_long_for_a_datagram_is_truncated()
    {
        using Socket daemon = Listen(SocketType.Dgram);
        using SyslogOutput output = Open();
        Assert.Equal(1, output.Write([Line(5, LogLevel.Information, new string('x', 1_000_000))], out string? error));
        Assert.Null(error);
        Assert.EndsWith("xxx\n", Receive(daemon), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Hung_daemon_does_not_block_logging()
    {
        using Socket daemon = Listen(SocketType.Dgram);
        using var seen = new MemoryStream();
        var logging = new AgentLogging(LogLevel.Information, false, [Open(), new StreamLogOutput(seen)]);
        logging.Start();
        for (int i = 0; i < 2 * LogPump.LinesMax; i++) logging.Write(LogLevel.Information, "agent", "a line", null, [], null);
        await Until.True(() => logging.Sinks[0] is { Dropped: > 0, IsFlowing: false }, "lines are dropped");
        await Task.Run(logging.Dispose).WaitAsync(Until.Deadline);
        Assert.Contains("a line", Encoding.UTF8.GetString(seen.ToArray()), StringComparison.Ordinal);
    }

    private SyslogOutput Open()
    {
        Assert.True(SyslogFacility.TryParse("local0", out int facility));
        return new SyslogOutput(facility, [SocketPath]);
    }

    private Socket Listen(SocketType type)
    {
        var socket = new Socket(AddressFamily.Unix, type, ProtocolType.Unspecified) { ReceiveTimeout = 30_000 };
        socket.Bind(new UnixDomainSocketEndPoint(SocketPath));
        return socket;
    }

    private static string Receive(Socket socket)
    {
        byte[] buffer = new byte[256 * 1024];
        return Encoding.UTF8.GetString(buffer, 0, socket.Receive(buffer));
    }

    private static LogLine Line(int day, LogLevel level, string text) =>
        new(new DateTimeOffset(2026, 11, day, 2, 43, 1, TimeSpan.Zero), level, Encoding.UTF8.GetBytes(text + "\n"));
}
