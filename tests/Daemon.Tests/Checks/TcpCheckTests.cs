using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class TcpCheckTests : IDisposable
{
    private readonly CheckHarness _harness = new();

    public void Dispose() => _harness.Dispose();

    [Fact]
    public async Task Closed_port_is_critical_and_an_open_one_passing()
    {
        // The port opens during the test. Closing it instead could reset a probe in flight.
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        string target = socket.LocalEndPoint!.ToString()!;
        TcpCheck check = Create(target);
        check.Start();
        Assert.Equal(new CheckResult("c", "critical", $"dial tcp {target}: connect: connection refused"), await _harness.NextAsync());
        socket.Listen();
        await _harness.ExpectAsync(new CheckResult("c", "passing", $"TCP connect {target}: Success"));
        check.Stop();
    }

    [Fact]
    public async Task Bad_target_is_critical_with_a_reason() => Assert.Equal(
        new CheckResult("c", "critical", "dial tcp: address nothing: missing port in address"),
        await _harness.RunOnceAsync(Create("nothing")));

    [Fact]
    public async Task With_tls_the_handshake_must_succeed()
    {
        using var server = new TestTlsServer();
        var type = new CheckType { CheckId = "c", Tcp = server.EndPoint.ToString(), TcpUseTls = true, IntervalNs = 20 * GoDuration.Millisecond };
        CheckResult distrusted = await _harness.RunOnceAsync(new TcpCheck(_harness.Environment, type));
        Assert.Equal("critical", distrusted.Status);
        using var other = new CheckHarness();
        Assert.Equal(
            new CheckResult("c", "passing", $"TCP+TLS connect {server.EndPoint}: Success"),
            await other.RunOnceAsync(new TcpCheck(other.Environment, type with { TlsSkipVerify = true })));
    }

    [Fact]
    public async Task Stopped_check_publishes_nothing_more()
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        TcpCheck check = Create(listener.LocalEndpoint.ToString()!);
        await _harness.RunOnceAsync(check);
        int seen = GetResults("c");
        TcpCheck other = Create(listener.LocalEndpoint.ToString()!, "other");
        other.Start();
        await Until.True(() => GetResults("other") > 4, "the other check has run five times");
        other.Stop();
        Assert.Equal(seen, GetResults("c"));
        Assert.Equal(0, _harness.Wheel.Scheduled);
        listener.Stop();
    }

    private int GetResults(string check) => _harness.Results.Count(result => result.CheckId == check);

    private TcpCheck Create(string target, string id = "c") =>
        new(_harness.Environment, new CheckType { CheckId = id, Tcp = target, IntervalNs = 20 * GoDuration.Millisecond });
}
