using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Checks;

public sealed class CheckSetTests : IDisposable
{
    private readonly CheckHarness _harness = new();
    private readonly CheckSet _checks;

    public CheckSetTests() => _checks = new CheckSet(_harness.Environment, "n1", static _ => "");

    public void Dispose()
    {
        _checks.StopAll();
        _harness.Dispose();
    }

    [Fact]
    public async Task Reloads_preserve_the_consecutive_failure_count()
    {
        using var closed = new Socket(SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        CheckType check = Tcp("c", closed) with { FailuresBeforeCritical = 25, Status = "passing" };
        _checks.Start(check, "");
        await Until.True(
            () =>
            {
                _checks.MarkAllStale();
                _checks.Start(check, "");
                _checks.StopStale();
                return Count("c") > 0;
            },
            "25 failures in a row");
        Assert.Equal("critical", _harness.Results[0].Status);
    }

    [Fact]
    public async Task Reload_stops_checks_that_were_removed()
    {
        using var open = new Socket(SocketType.Stream, ProtocolType.Tcp);
        open.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        open.Listen();
        _checks.Start(Tcp("kept", open), "");
        _checks.Start(Tcp("gone", open), "");
        await Until.True(() => Count("kept") > 0 && Count("gone") > 0, "both checks run");
        _checks.MarkAllStale();
        _checks.Start(Tcp("kept", open), "");
        _checks.StopStale();
        Assert.Equal(1, _checks.Monitors);
        int removed = Count("gone"), retained = Count("kept");
        await Until.True(() => Count("kept") > retained + 2, "the kept check runs on");
        Assert.Equal(removed, Count("gone"));
    }

    private static CheckType Tcp(string id, Socket target) =>
        new() { CheckId = id, Tcp = target.LocalEndPoint!.ToString()!, IntervalNs = 20 * GoDuration.Millisecond };

    private int Count(string id) => _harness.Results.Count(result => result.CheckId == id);
}
