using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>Tests that routine maintenance does not trigger the example alert rules.</summary>
[StartsFirst]
[Trait("Suite", "Release")]
public sealed class RollingRestartAlertTests : IDisposable
{
    private readonly SecuredCluster _cluster = new();

    [PeerFact(PeerProgram.Prometheus)]
    public async Task No_alert_fires_during_a_rolling_restart()
    {
        string backups = Leftovers.NewFolder("backups");
        await _cluster.StartAsync(3, name => name == SecuredCluster.ClientName ? PrometheusServer.Telemetry : $$"""
            {{PrometheusServer.Telemetry}}
            autopilot { server_stabilization_time = "1s" min_quorum = 3 }
            snapshot_schedule { path = "{{backups}}" interval = "1h" }
            """);
        var prometheus = new PrometheusServer(_cluster);
        await prometheus.StartAsync(secondsPerMinute: 60);
        await prometheus.WaitForSeriesAsync("count(consul_snapshot_schedule_last_success > 0) == 3");

        foreach (ClusterAgent agent in _cluster.Servers.Append(_cluster.Client))
        {
            await agent.Program.StopAsync();
            await prometheus.WaitForSeriesAsync($$"""ALERTS{alertname="ConsulTargetDown",instance="{{agent.Instance}}"}""");
            agent.Program.Restart();
            await prometheus.WaitUntilHealthyAsync();
        }

        // The servers report the snapshots that they saved before the restart.
        await prometheus.WaitForSeriesAsync("count(consul_snapshot_schedule_last_success > 0) == 3");
        Assert.Equal(3, Directory.GetFiles(backups).Length);
        Assert.Equal("", await prometheus.ListAlertsAsync("""count_over_time(ALERTS{alertstate="firing"}[1h])"""));
    }

    public void Dispose() => _cluster.Dispose();
}
