using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tests.Tls;

namespace Consul.Fast.Daemon.Tests.Agent.Certificates;

/// <summary>Certificates that are replaced on disk while an agent runs.</summary>
public sealed class CertificateWatchTests : IDisposable
{
    private readonly TestCa _ca = new();
    private readonly X509Certificate2 _first;
    private readonly TlsFiles _files;
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly LogLines _log = new();
    private readonly Gauges _gauges = new();
    private readonly List<CertificateTag> _tags = [];
    private int _takenOver;

    public CertificateWatchTests()
    {
        _first = _ca.Server();
        _files = TlsFiles.With(_ca, _first);
    }

    public void Dispose()
    {
        _files.Dispose();
        _first.Dispose();
        _ca.Dispose();
    }

    [Fact]
    public async Task New_certificate_is_loaded_once_its_files_stop_changing()
    {
        AgentTls tls = Load();
        using CertificateWatch watch = Watch(tls);
        await PollAsync(times: 3);
        Assert.Equal(0, _takenOver);
        using X509Certificate2 next = _ca.Server();
        _files.Write("cert.pem", next.ExportCertificatePem());
        await PollAsync();
        _files.Write("key.pem", TlsFiles.GetKey(next));
        await PollAsync();
        Assert.Equal(_first.Thumbprint, tls.Https.Certificate!.Thumbprint);
        await PollAsync();
        Assert.Equal(next.Thumbprint, tls.Https.Certificate!.Thumbprint);
        Assert.Equal(next.Thumbprint, tls.Cluster.Certificate!.Thumbprint);
        await PollAsync(times: 3);
        Assert.Equal(1, _takenOver);
        Assert.DoesNotContain(_log.Lines, static line => line.Contains("are unusable", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Broken_file_is_reported_once_and_the_old_certificate_stays()
    {
        AgentTls tls = Load();
        using CertificateWatch watch = Watch(tls);
        string good = File.ReadAllText(_files.Path("cert.pem"));
        _files.Write("cert.pem", "half a certif");
        await PollAsync(times: 10);
        Assert.Equal(_first.Thumbprint, tls.Cluster.Certificate!.Thumbprint);
        Assert.Single(_log.Lines, static line => line.Contains(
            "New TLS certificates are unusable, keeping the current certificates", StringComparison.Ordinal));
        _files.Write("cert.pem", good + "\n");
        await PollAsync(times: 3);
        Assert.Equal(1, _takenOver);
    }

    [Fact]
    public async Task Certificate_expiry_is_reported()
    {
        using (CertificateWatch quiet = Watch(Load())) await PollAsync(times: 2);
        Assert.InRange(_gauges.Last["agent.tls.cert.expiry"], TimeSpan.FromDays(9.9).TotalSeconds, TimeSpan.FromDays(10).TotalSeconds);
        Assert.DoesNotContain(_log.Lines, static line => line.Contains("expire", StringComparison.Ordinal));
        foreach ((int days, string expected) in ((int, string)[])[(2, "expires soon"), (-1, "has expired")])
        {
            using X509Certificate2 old = _ca.Issue("server", ["localhost"], fromDays: -20, toDays: days);
            _files.Write("cert.pem", old.ExportCertificatePem());
            _files.Write("key.pem", TlsFiles.GetKey(old));
            using CertificateWatch watch = Watch(Load());
            await PollAsync(times: 5);
            Assert.Single(_log.Lines, line => line.Contains(expected, StringComparison.Ordinal) && line.Contains("cert.pem", StringComparison.Ordinal));
            Assert.Equal(days, Math.Ceiling(_gauges.Last["agent.tls.cert.expiry"] / TimeSpan.FromDays(1).TotalSeconds));
            Assert.Equal(20 + days, Math.Round(_gauges.Last["agent.tls.cert.lifetime"] / TimeSpan.FromDays(1).TotalSeconds));
        }
    }

    [Fact]
    public async Task Expiry_of_the_whole_chain_is_announced_once()
    {
        AgentTls tls = Load();
        using CertificateWatch watch = Watch(tls);
        await PollAsync(times: 3);
        DateTimeOffset caExpiry = tls.Cluster.CaCertificates[0].NotAfter;
        CertificateTag tag = Assert.Single(_tags);
        Assert.Equal(
            (new DateTimeOffset(_first.NotAfter).ToUnixTimeSeconds(), caExpiry.ToUnixTimeSeconds(), 8, 0L),
            (tag.Expiry, tag.CaExpiry, tag.CaId.Length, tag.RenewalDue));
        Assert.Equal(Math.Floor((caExpiry - _time.GetUtcNow()).TotalSeconds), _gauges.Last["agent.tls.ca.expiry"]);
        Assert.True(CertificateTag.TryParse(tag.ToString(), out CertificateTag parsed));
        Assert.Equal(tag, parsed);
    }

    /// <summary>An alert on the metric must not fire for agents without TLS.</summary>
    [Fact]
    public async Task Agent_without_a_certificate_reports_nothing()
    {
        using CertificateWatch watch = Watch(AgentTls.Load(new AgentConfig(), _log));
        await PollAsync(times: 2);
        Assert.Empty(_gauges.Last);
    }

    private AgentTls Load() => AgentTls.Load(
        new AgentConfig
        {
            Tls = new TlsConfig { CaFile = _files.Path("ca.pem"), CertFile = _files.Path("cert.pem"), KeyFile = _files.Path("key.pem") },
        },
        _log);

    private CertificateWatch Watch(AgentTls tls)
    {
        var watch = new CertificateWatch(tls, _gauges, _time, _log, () => _takenOver++) { Announce = _tags.Add };
        _ = watch.StartAsync();
        return watch;
    }

    private async Task PollAsync(int times = 1)
    {
        for (int i = 0; i < times; i++)
        {
            _time.Advance(CertificateWatch.Interval);
            await ConfigFileQueue.Shared.RunAsync(static () => true);
        }
    }

    private sealed class Gauges : IMetrics
    {
        public Dictionary<string, double> Last { get; } = [];

        public void IncrCounter(string name, double value = 1)
        {
        }

        public void AddSample(string name, double value)
        {
        }

        public void SetGauge(string name, double value) => Last[name] = value;

        public IMetricSeries Series(MetricKind kind, string name, params MetricLabel[] labels) => NoMetrics.Instance;
    }
}
