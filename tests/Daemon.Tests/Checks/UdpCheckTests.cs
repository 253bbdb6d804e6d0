using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Checks;

/// <summary>UDP checks against open and closed ports.</summary>
public sealed class UdpCheckTests : IDisposable
{
    private readonly CheckHarness _harness = new();

    public void Dispose() => _harness.Dispose();

    [Fact]
    public async Task No_response_is_passing_and_connection_refused_is_critical()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        string target = socket.LocalEndPoint!.ToString()!;
        Assert.Equal(
            new CheckResult("c", "passing", $"UDP connect {target}: Success"), await _harness.RunOnceAsync(Create(target, _harness, 100)));
        // A connected socket keeps its port, and the kernel refuses datagrams from any other source.
        socket.Connect(socket.LocalEndPoint);
        using var other = new CheckHarness();
        Assert.Equal(
            new CheckResult("c", "critical", $"dial udp {target}: connection refused"),
            await other.RunOnceAsync(Create(target, other, 30_000)));
    }

    private static UdpCheck Create(string target, CheckHarness harness, long timeoutMs) => new(harness.Environment, new CheckType
    {
        CheckId = "c",
        Udp = target,
        IntervalNs = 20 * GoDuration.Millisecond,
        TimeoutNs = timeoutMs * GoDuration.Millisecond,
    });
}
