using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Outbound;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class DialerTests : IDisposable
{
    private readonly List<Socket> _sockets = [];
    private readonly CancellationTokenSource _end = new();

    public void Dispose()
    {
        foreach (Socket socket in _sockets) socket.Dispose();
        _end.Dispose();
    }

    [Fact]
    public async Task Dead_address_leaves_time_for_the_next_one()
    {
        IPEndPoint alive = Listen(IPAddress.Loopback);
        // Each address gets two seconds of the minute. The live address repeats, so that a stall of the machine cannot use up its time.
        using Socket socket = await Dialer.ConnectAsync([Dead(), .. Enumerable.Repeat(alive, 29)], Deadline(TimeSpan.FromMinutes(1)));
        Assert.Equal(alive, socket.RemoteEndPoint);
    }

    [Fact]
    public async Task Dead_address_family_falls_back_to_the_other()
    {
        IPEndPoint alive = Listen(IPAddress.IPv6Loopback);
        var watch = Stopwatch.StartNew();
        using Socket socket = await Dialer.ConnectAsync([Dead(), alive], Deadline(TimeSpan.FromMinutes(5)));
        Assert.Equal(alive, socket.RemoteEndPoint);
        // The dead address's share of the timeout would have been minutes.
        Assert.InRange(watch.Elapsed, TimeSpan.FromMilliseconds(250), TimeSpan.FromSeconds(60));
    }

    [Fact]
    public async Task Refused_connection_falls_back_immediately_and_reports_the_first_error()
    {
        IPEndPoint first = Closed(IPAddress.Loopback), second = Closed(IPAddress.IPv6Loopback);
        DialException ex = await Assert.ThrowsAsync<DialException>(
            () => Dialer.ConnectAsync([first, second], Deadline(TimeSpan.FromMinutes(5))));
        Assert.Equal($"dial tcp {first}: connect: connection refused", ex.Message);
    }

    [Fact]
    public async Task Cancellation_is_not_reported_as_a_timeout()
    {
        Task<Socket> connecting = Dialer.ConnectAsync("127.0.0.1", Dead().Port, _end.Token);
        await _end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connecting);
    }

    [Theory]
    [InlineData("localhost:http", "localhost", 80)]
    [InlineData("[::1]:443", "::1", 443)]
    [InlineData(":80", "", 80)]
    [InlineData("a:", "a", 0)]
    public void Target_splits_into_a_host_and_a_numeric_or_named_port(string target, string host, int port)
    {
        Assert.True(Dialer.TrySplit(target, out string foundHost, out int foundPort, out string error), error);
        Assert.Equal((host, port), (foundHost, foundPort));
    }

    [Theory]
    [InlineData("nothing", "dial tcp: address nothing: missing port in address")]
    [InlineData("::1:80", "dial tcp: address ::1:80: too many colons in address")]
    [InlineData("[::1:80", "dial tcp: address [::1:80: missing ']' in address")]
    [InlineData("a:70000", "dial tcp: address 70000: invalid port")]
    [InlineData("a:-1", "dial tcp: address -1: invalid port")]
    [InlineData("a:no-such-name", "dial tcp: address tcp/no-such-name: unknown port")]
    public void Bad_target_is_rejected_with_a_reason(string target, string expected)
    {
        Assert.False(Dialer.TrySplit(target, out _, out _, out string error));
        Assert.Equal(expected, error);
    }

    private Deadline Deadline(TimeSpan time)
    {
        _end.CancelAfter(time);
        return new Deadline(time, _end.Token);
    }

    private IPEndPoint Listen(IPAddress address)
    {
        Socket socket = Bind(address);
        socket.Listen();
        return (IPEndPoint)socket.LocalEndPoint!;
    }

    private IPEndPoint Closed(IPAddress address) => (IPEndPoint)Bind(address).LocalEndPoint!;

    /// <summary>Returns an address that never accepts, because its listen backlog is full.</summary>
    private IPEndPoint Dead()
    {
        Socket socket = Bind(IPAddress.Loopback);
        socket.Listen(0);
        for (int i = 0; i < 4; i++)
        {
            var waiting = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            _sockets.Add(waiting);
            _ = waiting.ConnectAsync(socket.LocalEndPoint!);
        }

        return (IPEndPoint)socket.LocalEndPoint!;
    }

    private Socket Bind(IPAddress address)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        _sockets.Add(socket);
        socket.Bind(new IPEndPoint(address, 0));
        return socket;
    }
}
