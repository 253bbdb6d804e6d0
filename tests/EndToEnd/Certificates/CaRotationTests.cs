using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>CA rotations that start from a broken or an older cluster.</summary>
[StartsFirst]
public sealed class CaRotationTests : IDisposable
{
    private readonly RenewingCluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Expired_CA_is_rotated_and_a_server_that_was_off_returns_with_one_command()
    {
        string[] hosts = ["s1", "s2", "s3", "c1"];
        await _cluster.InitAsync(hosts);
        _cluster.Deploy(hosts);
        await _cluster.WaitForWritesAsync(hosts);
        await _cluster.RunAsync(["kv", "put", "color", "blue"], "c1");
        _cluster.Kill(hosts);
        ExpireCa(hosts);
        _cluster.Deploy("s1", "s2", "c1");
        await _cluster.WaitAsync(
            async () => (await _cluster.TryRunAsync(["members"], "s1")).Error.Contains("certificate has expired"), "an expired certificate");
        Assert.Contains("init rotate-ca", (await _cluster.TryRunAsync(["init", "renew"])).Error);

        Assert.Contains("Once it runs: consul-fast init renew s3", await _cluster.RunAsync(["init", "rotate-ca"]));
        await _cluster.WaitForWritesAsync("s1", "s2", "c1");
        _cluster.Start("s3");
        await _cluster.WaitAsync(async () => (await _cluster.TryRunAsync(["init", "renew", "s3"])).Exit == 0, "s3 to accept its issuer");
        await _cluster.WaitForWritesAsync("s3");
        Assert.Equal("blue", (await _cluster.RunAsync(["kv", "get", "color"], "s3")).Trim());
    }

    [Fact]
    public async Task Cluster_without_renewal_opts_in_and_keeps_the_old_CA_until_all_hosts_have()
    {
        await _cluster.InitAsync("s1", "c1");
        string[] added = ["admin/ca-history.pem", "admin/cli.pem", "admin/cli-key.pem", "hosts/s1/tls/issuer.pem"];
        foreach (string file in added.Concat(["hosts/s1/auto-renew.hcl", "hosts/c1/auto-renew.hcl"])) File.Delete(_cluster.GetPath(file));
        _cluster.Deploy("s1", "c1");
        await _cluster.WaitForWritesAsync("c1");

        Assert.Contains("To enable automatic renewal", await _cluster.RunAsync(["init", "renew"]));
        _cluster.CopyDirectory("outdated");
        _cluster.Kill("s1");
        _cluster.Deploy("s1");
        await _cluster.WaitForWritesAsync("c1");
        await _cluster.WaitAsync(async () => (await _cluster.RunAsync(["members", "-status=alive"], "s1")).Contains("c1"), "c1 to be alive");
        CommandResult unfinished = await _cluster.TryRunAsync(["init", "rotate-ca"]);
        Assert.Equal(1, unfinished.Exit);
        Assert.Contains("c1: does not renew its certificate", unfinished.Error);
        await _cluster.WaitAsync(
            async () => (await _cluster.TryRunAsync(["doctor", "-only=certificates"], "s1")).Out.Contains("a CA rotation is not finished"),
            "doctor to report the rotation");
        CommandResult outdated = await _cluster.TryRunAsync(["init", "rotate-ca", "-dir=outdated", "-force"]);
        Assert.Equal((1, ""), (outdated.Exit, outdated.Out));
        Assert.Contains("s1 rejects this directory's CA", outdated.Error);

        // With the old CA file, the client accepts the server's new certificate on a new connection.
        _cluster.Kill("c1");
        _cluster.Start("c1");
        await _cluster.WaitForWritesAsync("c1");
        _cluster.Kill("c1");
        _cluster.Deploy("c1");
        await _cluster.WaitAsync(async () => (await _cluster.TryRunAsync(["init", "rotate-ca"])).Exit == 0, "the rotation to finish");
        await _cluster.WaitAsync(() => _cluster.CountTrustedCas("s1") == 1, "the server to retire the old CA");
        await _cluster.WaitForWritesAsync("c1");
    }

    [Fact]
    public async Task Operators_own_CA_is_rotated_by_replacing_files()
    {
        await _cluster.InitAsync("s1", "c1");
        (string Host, string Role)[] agents = [("s1", "server"), ("c1", "client")];
        foreach ((string host, _) in agents) File.Delete(_cluster.GetPath($"hosts/{host}/auto-renew.hcl"));
        _cluster.Deploy("s1", "c1");
        await _cluster.WaitForWritesAsync("c1");
        await _cluster.RunAsync(["tls", "ca", "create"]);
        string newCa = await File.ReadAllTextAsync(_cluster.GetPath("../consul-agent-ca.pem"));

        foreach ((string host, _) in agents) await File.AppendAllTextAsync(_cluster.GetHostPath(host, "tls/ca.pem"), newCa);
        foreach ((string host, string role) in agents)
        {
            await _cluster.RunAsync(["tls", "cert", "create", $"-{role}", $"-additional-ipaddress={_cluster.GetAddress(host)}"]);
            foreach (string suffix in (string[])[".pem", "-key.pem"])
                File.Move(_cluster.GetPath($"../dc1-{role}-consul-0{suffix}"), _cluster.GetHostPath(host, $"tls/agent{suffix}"), true);
        }

        await File.WriteAllTextAsync(_cluster.CaFile, newCa);
        await _cluster.WaitForWritesAsync("s1", "c1");
        foreach ((string host, _) in agents) await File.WriteAllTextAsync(_cluster.GetHostPath(host, "tls/ca.pem"), newCa);

        // The server has not restarted, and must verify a new connection.
        _cluster.Kill("c1");
        _cluster.Start("c1");
        await _cluster.WaitForWritesAsync("c1");
    }

    /// <summary>Signs the CA's certificate again with a validity that has ended, in the operator's folder.</summary>
    private void ExpireCa(string[] hosts)
    {
        using var ca = X509Certificate2.CreateFromPemFile(_cluster.CaFile, _cluster.GetPath("admin/consul-agent-ca-key.pem"));
        using ECDsa key = ca.GetECDsaPrivateKey()!;
        var request = new CertificateRequest(ca.SubjectName, key, HashAlgorithmName.SHA256);
        foreach (X509Extension extension in ca.Extensions) request.CertificateExtensions.Add(extension);
        using X509Certificate2 expired = request.CreateSelfSigned(ca.NotBefore, DateTimeOffset.UtcNow.AddSeconds(-1));
        foreach (string file in hosts.Select(host => _cluster.GetPath($"hosts/{host}/tls/ca.pem")).Append(_cluster.CaFile))
            File.WriteAllText(file, expired.ExportCertificatePem());
    }
}
