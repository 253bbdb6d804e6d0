using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>Tests the example alert rules against problems on single hosts, and the example dashboard's queries.</summary>
[Trait("Suite", "Release")]
public sealed class HostAlertTests : IDisposable
{
    private const int DiskMegabytes = 150;

    private readonly SecuredCluster _cluster = new();

    [PeerFact(PeerProgram.Prometheus)]
    public async Task Alerts_report_a_stale_backup_an_expiring_certificate_and_a_full_disk_and_then_resolve()
    {
        using SmallDisk disk = SmallDisk.TryMount(DiskMegabytes) ?? throw new InvalidOperationException("Cannot mount a tmpfs.");
        string backups = Leftovers.NewFolder("backups");
        await _cluster.StartAsync(3, name => PrometheusServer.Telemetry + name switch
        {
            "server-1" => $$""" snapshot_schedule { path = "{{backups}}" interval = "3s" }""",
            "server-3" => $""" data_dir = "{disk.Path}/data" """,
            _ => "",
        });
        (ClusterAgent backedUp, ClusterAgent expiring, ClusterAgent full) = (_cluster.Servers[0], _cluster.Servers[1], _cluster.Servers[2]);
        var prometheus = new PrometheusServer(_cluster);
        await prometheus.StartAsync(secondsPerMinute: 1);
        foreach (string query in ReadDashboardQueries()) await prometheus.WaitForSeriesAsync(query);

        // Snapshots fail while a directory has the name of their temporary file. A file from the future must not hide the failure.
        string blocker = Path.Combine(backups, ".server-1-next.snap.part");
        await Until.True(() => TryCreateDirectory(blocker));
        await File.WriteAllTextAsync(Path.Combine(backups, "server-1-29991231T000000Z.snap"), "");
        _cluster.IssueCertificate(expiring, daysOld: 360, daysLeft: 5);
        // A short-lived certificate raises no alert for its agent. Only gossip shows that this one does not renew itself.
        _cluster.IssueCertificate(_cluster.Client, daysOld: 2, daysLeft: 1);
        await prometheus.WaitForSeriesAsync($$"""consul_agent_tls_cert_expiry{instance="{{_cluster.Client.Instance}}"} < 86400""");
        string ballast = Path.Combine(disk.Path, "ballast");
        await _cluster.Network.RunAsync(["fallocate", $"--length={new DriveInfo(disk.Path).AvailableFreeSpace - (1 << 20)}", ballast]);
        await prometheus.WaitForAlertsAsync(
            $"ConsulBackupStale@{backedUp.Instance}", $"ConsulCertificateExpiring@{expiring.Instance}",
            $"ConsulDiskAlmostFull@{full.Instance}", "ConsulManualCertificateExpiring");
        Assert.Contains(
            await prometheus.ReadSummariesAsync(), static summary => summary.Contains("expires in 4d 23h", StringComparison.Ordinal));

        Directory.Delete(blocker);
        _cluster.IssueCertificate(expiring, daysOld: 1, daysLeft: 365);
        _cluster.IssueCertificate(_cluster.Client, daysOld: 1, daysLeft: 365);
        File.Delete(ballast);
        await prometheus.WaitUntilHealthyAsync();
    }

    [PeerFact(PeerProgram.Prometheus)]
    public Task Rules_pass_their_unit_tests() => _cluster.Network.RunAsync(
    [
        PeerProgram.Locate(PeerProgram.Promtool), "test", "rules",
        Path.Combine(Checkout.Root(), "tests", "Interop", "Programs", "certificate-alerts.yml"),
        Path.Combine(Checkout.Root(), "tests", "Interop", "Programs", "external-check-alerts.yml"),
        Path.Combine(Checkout.Root(), "tests", "Interop", "Programs", "peering-alerts.yml"),
        Path.Combine(Checkout.Root(), "tests", "Interop", "Programs", "performance-alerts.yml"),
    ]);

    public void Dispose() => _cluster.Dispose();

    private static string[] ReadDashboardQueries()
    {
        string[] queries =
        [
            .. JsonElement.Parse(File.ReadAllText(Path.Combine(Checkout.Root(), "examples", "grafana", "dashboard.json")))
                .GetProperty("panels").EnumerateArray()
                .SelectMany(static panel => panel.GetProperty("targets").EnumerateArray())
                .Select(static target => target.GetProperty("expr").GetString()!),
        ];
        Assert.NotEmpty(queries);
        return queries;
    }

    /// <summary>Returns false while a file has the directory's name.</summary>
    private static bool TryCreateDirectory(string path)
    {
        try
        {
            return Directory.CreateDirectory(path).Exists;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
