using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A cluster whose certificates last 20 seconds.</summary>
[StartsFirst]
public sealed class RenewalTests : IDisposable
{
    private const int Renewals = 2;

    private static readonly string[] s_hosts = ["s1", "s2", "s3", "c1"];

    private readonly RenewingCluster _cluster = new() { Lifetime = "20s" };
    private readonly ConcurrentDictionary<(string Host, string Thumbprint), bool> _presented = [];

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task No_write_fails_during_two_renewals_and_a_CA_rotation()
    {
        await _cluster.InitAsync([.. s_hosts, "c2"]);
        _cluster.Deploy([.. s_hosts, "c2"]);
        await _cluster.WaitForWritesAsync([.. s_hosts, "c2"]);
        await _cluster.WaitAsync(() => _cluster.GetLog("c2").Contains("renewed the agent's certificate"), "c2 to renew");
        _cluster.Kill("c2");

        using var firstCa = X509Certificate2.CreateFromPem(File.ReadAllText(_cluster.CaFile));
        using var stop = new CancellationTokenSource();
        Task<int> writing = WriteAsync(firstCa, stop.Token);
        await WaitForRenewalsAsync(Renewals / 2, writing);
        Assert.Contains("3/3 Retired the old CA", await _cluster.RunAsync(["init", "rotate-ca"]));
        await _cluster.WaitAsync(() => s_hosts.All(host => _cluster.CountTrustedCas(host) == 1), "all agents to retire the old CA");
        // The rotation replaces each certificate once more.
        await WaitForRenewalsAsync(Renewals + 1, writing);
        await stop.CancelAsync();
        Assert.Equal($"{await writing}", (await _cluster.RunAsync(["kv", "get", "counter"], "s2")).Trim());

        using X509Certificate2 old = _cluster.ReadCertificate("c2");
        await _cluster.WaitAsync(() => old.NotAfter < DateTime.Now, "the certificate of c2 to expire");
        // Its CA is also retired. The restarted agents must open new connections.
        _cluster.Kill("s3", "c1");
        _cluster.Start("s3", "c1", "c2");
        await _cluster.WaitForWritesAsync("s3", "c1", "c2");
        await AssertClientWithoutTokenIsNotRenewedAsync();
    }

    private async Task AssertClientWithoutTokenIsNotRenewedAsync()
    {
        await _cluster.RunAsync(["acl", "set-agent-token", "agent", "anonymous"], "c2");
        await _cluster.WaitAsync(() => _cluster.GetLog("c2").Contains("the agent token needs node:write"), "a denied renewal");
    }

    private async Task WaitForRenewalsAsync(int count, Task writing)
    {
        for (int renewals = 1; renewals <= count; renewals++)
        {
            await _cluster.WaitAsync(
                () => writing.IsCompleted || s_hosts.All(host => _presented.Keys.Count(seen => seen.Host == host) > renewals),
                $"{renewals} renewals on every host");
            if (writing.IsCompleted) await writing;
        }
    }

    /// <summary>Writes through the agents in turn, each time on a new TLS connection and without a retry. Returns the last value.</summary>
    private async Task<int> WriteAsync(X509Certificate2 ca, CancellationToken stop)
    {
        string token = _cluster.Token;
        int written = 0;
        for (; !stop.IsCancellationRequested; await Task.Delay(TimeSpan.FromMilliseconds(200), CancellationToken.None))
        {
            string host = s_hosts[written % s_hosts.Length];
            using var http = new HttpClient(CreateHandler(host, ca));
            using var body = new StringContent($"{++written}");
            var url = new Uri($"https://{_cluster.GetAddress(host)}:8501/v1/kv/counter?token={token}");
            try
            {
                using HttpResponseMessage response = await http.PutAsync(url, body, CancellationToken.None);
                Assert.Equal((host, "true"), (host, (await response.Content.ReadAsStringAsync(CancellationToken.None)).Trim()));
            }
            catch (HttpRequestException ex)
            {
                throw new InvalidOperationException($"write {written} through {host} failed:\n{_cluster.GetLog(host)}", ex);
            }
        }

        return written;
    }

    private SocketsHttpHandler CreateHandler(string host, X509Certificate2 ca) => new()
    {
        UseProxy = false,
        SslOptions =
        {
            AllowTlsResume = false,
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { ca },
                RevocationMode = X509RevocationMode.NoCheck,
            },
            RemoteCertificateValidationCallback = (_, certificate, _, errors) =>
            {
                _presented[(host, certificate!.GetCertHashString())] = true;
                return errors == SslPolicyErrors.None;
            },
        },
    };
}
