using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>Tests the example alert rules against dead servers.</summary>
[StartsFirst]
[Trait("Suite", "Release")]
public sealed class OutageAlertTests : IDisposable
{
    private readonly SecuredCluster _cluster = new();

    [PeerFact(PeerProgram.Prometheus)]
    public async Task Alerts_report_a_removed_server_and_a_lost_quorum_and_then_resolve()
    {
        await _cluster.StartAsync(3, static _ => $$"""{{PrometheusServer.Telemetry}} autopilot { server_stabilization_time = "1s" }""");
        var prometheus = new PrometheusServer(_cluster);
        await prometheus.StartAsync(secondsPerMinute: 1);
        (ClusterAgent first, ClusterAgent second, ClusterAgent survivor) = (_cluster.Servers[0], _cluster.Servers[1], _cluster.Servers[2]);

        await first.Program.StopAsync(Signal.Kill);
        // Once autopilot has removed the server, it reports a healthy cluster. The alert must keep firing.
        await prometheus.WaitForSeriesAsync("min_over_time(consul_autopilot_healthy[4s]) == 1 and consul_raft_peers == 2");
        await prometheus.WaitForAlertsAsync("ConsulServerMissing", $"ConsulTargetDown@{first.Instance}");

        await second.Program.StopAsync(Signal.Kill);
        await prometheus.WaitForAlertsAsync("ConsulNoLeader", $"ConsulTargetDown@{first.Instance}", $"ConsulTargetDown@{second.Instance}");
        await prometheus.WaitForSeriesAsync($$"""consul_server_isLeader{instance="{{survivor.Instance}}"} == 0""");
        Assert.Contains("Datacenter dc1 has no leader", await prometheus.ReadSummariesAsync());

        await survivor.Program.StopAsync(Signal.Kill);
        await prometheus.WaitForAlertsAsync(
            ["ConsulNoLeader", .. _cluster.Servers.Select(static server => $"ConsulTargetDown@{server.Instance}")]);

        foreach (ClusterAgent server in _cluster.Servers) server.Program.Restart();
        await prometheus.WaitUntilHealthyAsync();
    }

    public void Dispose() => _cluster.Dispose();
}
