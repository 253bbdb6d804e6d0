using System.Net;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Telemetry.Metrics;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Tests.Telemetry;

public sealed class CertificateGaugeTests
{
    private readonly MetricsRegistry _metrics = new(new TelemetryConfig { DisableHostname = true }, "host");

    [Fact]
    public void Gauges_cover_the_live_agents_and_follow_the_clock_and_the_pool()
    {
        var gauges = new CertificateGauges(_metrics);
        Member renewing = CreateMember(new(Expiry: 500, CaExpiry: 9000, "a", RenewalDue: 200));
        Member[] members =
        [
            renewing, CreateMember(new(Expiry: 700, CaExpiry: 0, "", RenewalDue: 0)), CreateMember(null),
            CreateMember(new(Expiry: 1, CaExpiry: 1, "a", RenewalDue: 1), MemberStatus.Failed),
        ];
        gauges.Report(members, DateTimeOffset.FromUnixTimeSeconds(100));
        Assert.Equal([400, 600, 8900, 0], Read());
        gauges.Report(members, DateTimeOffset.FromUnixTimeSeconds(600));
        Assert.Equal([-100, 100, 8400, 1], Read());
        gauges.Report([renewing], DateTimeOffset.FromUnixTimeSeconds(100));
        Assert.Equal([400, double.NaN, 8900, 0], Read());
    }

    [Fact]
    public void Certificates_from_the_future_and_those_of_gateways_are_reported()
    {
        var gauges = new CertificateGauges(_metrics);
        DateTimeOffset now = DateTimeOffset.FromUnixTimeSeconds(100);
        gauges.Report([CreateMember(new(500, 9000, "a", 200, Start: 101)), CreateMember(new(500, 9000, "a", 200, Start: 100))], now);
        Assert.Equal(1, ReadGauge("members.tls.cert.not_yet_valid"));

        gauges.ReportGateways([Inline(2), Inline(1), new() { Certificate = "unreadable" }], now);
        Assert.Equal(TimeSpan.FromDays(1).TotalSeconds, ReadGauge(ExpiryKind.GatewayCertificate.Gauge));
        gauges.ReportGateways([], now);
        Assert.Equal(double.NaN, ReadGauge(ExpiryKind.GatewayCertificate.Gauge));

        InlineCertificateConfigEntry Inline(int days) => new() { Certificate = SigningCa.Create("a", Validity.ForDays(now, days), [], "").Certificate };
    }

    [Fact]
    public void Each_kind_of_expiry_has_an_alert_and_a_line_in_the_manual()
    {
        string rules = File.ReadAllText(Path.Combine(Checkout.Root(), "examples", "prometheus", "alerts.yml"));
        string[] manual = File.ReadAllLines(Path.Combine(Checkout.Root(), "docs", "operate", "certificates.md"));
        Assert.All(ExpiryKind.All, kind =>
        {
            string metric = kind.Gauge.Length == 0 ? "none" : $"consul_{kind.Gauge.Replace('.', '_').Replace('-', '_')}";
            string threshold = kind.NoticeDays == 0 ? "<= 0" : $"< {kind.NoticeDays} * 24 * 3600";
            if (kind.Gauge.Length > 0) Assert.Contains($"expr: min by (datacenter) ({metric}) {threshold}\n", rules, StringComparison.Ordinal);
            string[] cells = [metric, $"`{kind.Remedy}", kind.NoticeDays == 0 ? "" : $"| {kind.NoticeDays} days"];
            Assert.Contains(manual, line => cells.All(line.Contains));
        });
    }

    [Fact]
    public void Cluster_without_certificates_has_no_gauges()
    {
        new CertificateGauges(_metrics).Report([CreateMember(null)], DateTimeOffset.UnixEpoch);
        Assert.DoesNotContain(_metrics.All(), static series => series.Name.Contains(".tls.", StringComparison.Ordinal));
    }

    private static Member CreateMember(CertificateTag? tag, MemberStatus status = MemberStatus.Alive) =>
        new("n", IPAddress.Loopback, 8301, tag is null ? [] : [new(CertificateTag.Key, $"{tag}")], status);

    private double[] Read() =>
        [.. ((string[])["cert.expiry", "manual_cert.expiry", "ca.expiry", "renewal.overdue"]).Select(name => ReadGauge($"members.tls.{name}"))];

    private double ReadGauge(string name) => _metrics.All().Single(series => series.Name == $"consul.{name}").ReadTotals().Gauge;
}
