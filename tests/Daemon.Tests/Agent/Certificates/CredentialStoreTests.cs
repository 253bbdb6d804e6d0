using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Agent.Certificates.Renewal;
using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Tests.Pki;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Tests.Agent.Certificates;

/// <summary>How an agent chooses between its configured files and those that it has persisted, and when it renews them.</summary>
public sealed class CredentialStoreTests : IDisposable
{
    private static readonly HostIdentity s_server = TestClusterCa.Server;

    private readonly TestClusterCa _cluster = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly LogLines _log = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Server_renews_on_schedule_and_keeps_its_certificate_across_restarts()
    {
        for (int renewal = 0; renewal < 3; renewal++)
        {
            X509Certificate2 current = Open(s_server).Current.Certificate;
            _time.Advance(TimeSpan.FromDays(29.9));
            Assert.Equal(current, await RenewIfDueAsync(Open(s_server)));
            _time.Advance(TimeSpan.FromDays(15.2));
            X509Certificate2 next = await RenewIfDueAsync(Open(s_server));
            Assert.Equal(90, Math.Round((Validity.GetExpiry(next) - _time.GetUtcNow()).TotalDays, 2));
            Assert.False(CertificateChains.HaveSameKey(current, next));
            Assert.Equal(CertificateNaming.ReadNames(current).DnsNames, CertificateNaming.ReadNames(next).DnsNames);
        }
    }

    [Fact]
    public async Task Certificate_and_issuer_from_the_future_are_replaced()
    {
        DateTimeOffset now = _time.GetUtcNow(), ahead = now.AddDays(50);
        using var ca = SigningCa.Read(
            File.ReadAllText(Path.Combine(_cluster.Admin, ClusterCa.CaName)), File.ReadAllText(Path.Combine(_cluster.Admin, "consul-agent-ca-key.pem")));
        File.WriteAllText(_cluster.GetPath(s_server, ClusterCa.HostIssuerFile), Issuer.Create(ca, "", _cluster.Ca.History!, "s1", ahead).ToPem());
        CredentialStore store = Open(s_server);
        using var key = Daemon.Pki.SigningKey.Create();
        store.SaveCertificate(store.Current, store.Current.Issuer!.Certify(s_server.CreateNaming(), key.PublicKey, ahead, TimeSpan.FromDays(90)), key);
        Assert.True(Validity.GetStart(await RenewIfDueAsync(store)) > now);
        Assert.Contains(_log.Lines, static line => line.Contains("the issuer is not valid before", StringComparison.Ordinal));

        Assert.Null(store.SaveIssuer(_cluster.Ca.CreateIssuer(s_server.Name)));
        Assert.True(Validity.GetStart(await RenewIfDueAsync(Open(s_server))) < now);
    }

    [Fact]
    public async Task Expired_CA_is_reported_with_its_remedy()
    {
        _time.Advance(TimeSpan.FromDays(3651));
        Assert.Equal(_cluster.ReadChain(s_server)[0], await RenewIfDueAsync(Open(s_server)));
        Assert.Contains(_log.Lines, static line => line.Contains("init rotate-ca", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Replaced_files_take_precedence_over_a_renewed_certificate()
    {
        CredentialStore store = Open(s_server);
        _time.Advance(TimeSpan.FromDays(50));
        X509Certificate2 renewed = await RenewIfDueAsync(store);
        _cluster.ReplaceFiles(s_server);
        store.Poll();
        Assert.Equal(renewed, store.Current.Certificate);
        store.Poll();
        Assert.Equal(_cluster.ReadChain(s_server)[0], store.Current.Certificate);
    }

    [Fact]
    public async Task New_issuer_survives_a_restart_and_cannot_be_rolled_back()
    {
        CredentialStore store = Open(s_server);
        _cluster.Ca.StartRotation(_cluster.Admin, days: 1);
        Issuer rotating = _cluster.Ca.CreateIssuer(s_server.Name);
        _cluster.Ca.FinishRotation(_cluster.Admin);
        Assert.Null(store.SaveIssuer(_cluster.Ca.CreateIssuer(s_server.Name)));
        Assert.Contains("has version 2", store.SaveIssuer(rotating));
        using var other = ClusterCa.Create(days: 1);
        Assert.Contains("lacks this agent's CA", store.SaveIssuer(other.CreateIssuer(s_server.Name)));

        store = Open(s_server);
        Assert.Equal([_cluster.Ca.History!.Newest], store.Current.Trusted);
        Assert.False(store.Current.IsFromNewestCa);
        await RenewIfDueAsync(store);
        Assert.True(store.Current.IsFromNewestCa);
    }

    [Fact]
    public void Files_of_an_unrelated_CA_replace_the_persisted_history()
    {
        _cluster.Rotate();
        Open(TestClusterCa.Client).SaveHistory(_cluster.Ca.History!);
        Assert.Equal([_cluster.Ca.History!.Newest], Open(TestClusterCa.Client).Current.Trusted);
        using var other = new TestClusterCa();
        foreach (string file in Directory.GetFiles(other.GetPath(TestClusterCa.Client, "tls")))
            File.Copy(file, _cluster.GetPath(TestClusterCa.Client, $"tls/{Path.GetFileName(file)}"), overwrite: true);
        Assert.Equal(other.Ca.Trusted, Open(TestClusterCa.Client).Current.Trusted);
    }

    [Fact]
    public void Damaged_persisted_files_are_reported_and_ignored()
    {
        _ = Open(s_server);
        string certificate = _cluster.GetPath(s_server, "data/tls/agent.pem");
        File.WriteAllText(certificate, File.ReadAllText(certificate)[..300]);
        File.WriteAllText(_cluster.GetPath(s_server, "data/tls/issuer.pem"), "");
        Assert.Equal(_cluster.ReadChain(s_server)[0], Open(s_server).Current.Certificate);
        Assert.Equal(2, _log.Lines.Count(static line => line.Contains("ignoring a persisted TLS file", StringComparison.Ordinal)));
    }

    [Fact]
    public void Issuer_of_another_cluster_stops_the_start()
    {
        using var other = ClusterCa.Create(days: 1);
        File.WriteAllText(_cluster.GetPath(s_server, "tls/issuer.pem"), other.CreateIssuer(s_server.Name).ToPem());
        Assert.Contains("are not from the same CA", Assert.Throws<ConfigException>(() => Open(s_server)).Message);
        Assert.Contains("are not from the same CA", CredentialStore.Check(_cluster.CreateConfig(s_server)));
    }

    [Fact]
    public void Listener_with_its_own_certificate_is_not_redirected()
    {
        AgentConfig config = _cluster.CreateConfig(s_server);
        config = config with { Tls = config.Tls with { OwnHttps = config.Tls with { CertFile = "web.pem", KeyFile = "web-key.pem" } } };
        AgentConfig redirected = Open(s_server).Redirect(config);
        Assert.Equal(_cluster.GetPath(s_server, "data/tls/agent.pem"), redirected.Tls.KeyFile);
        Assert.Equal(("web.pem", "web-key.pem"), (redirected.Tls.ForHttps().CertFile, redirected.Tls.ForHttps().KeyFile));
    }

    private CredentialStore Open(HostIdentity host) => new(_cluster.CreateConfig(host), _log);

    private async Task<X509Certificate2> RenewIfDueAsync(CredentialStore store)
    {
        await using var loop = new RenewalLoop(store, new LocalCertificateSource(store, _time), NoMetrics.Instance, _time, _log);
        await loop.RenewIfDueAsync(CancellationToken.None);
        return store.Current.Certificate;
    }
}
