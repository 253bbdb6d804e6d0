using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>An operator changes the hosts and credentials of a cluster from <c>init</c>, and follows the remedies of <c>doctor</c>.</summary>
public sealed class CredentialChangeTests : IDisposable
{
    private readonly RenewingCluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Planned_rotation_accepts_old_client_certificates_until_it_is_finished()
    {
        await _cluster.InitAsync("s1");
        await _cluster.RunAsync(["init", "renew", "-days=3"]);
        await File.WriteAllTextAsync(_cluster.GetPath("hosts/s1/mutual.hcl"), "verify_incoming_https = true\n");
        _cluster.Deploy("s1");
        await WaitForDoctorAsync("WARNING   certificates: your client certificate", "$ consul-fast init renew\n");
        await _cluster.RunAsync(["init", "renew"]);
        Assert.DoesNotContain("your client certificate", (await _cluster.TryRunWithEnvironmentAsync("doctor")).Out);
        _cluster.CopyDirectory("old");
        string[] asApplication = ["members", "-client-cert=old/admin/cli.pem", "-client-key=old/admin/cli-key.pem"];

        Assert.Contains("No rotation is unfinished", await FailAsync("init", "rotate-ca", "-finish"));
        Assert.Contains("Both CAs remain trusted", await _cluster.RunAsync(["init", "rotate-ca", "-keep-old"]));
        await _cluster.RunAsync([.. asApplication, "-ca-file=old/admin/consul-agent-ca.pem"], "s1");
        await WaitForDoctorAsync("$ consul-fast init rotate-ca -finish\n");
        foreach (string[] command in (string[][])[["add", "-client=c9=127.0.0.9"], ["sync"], ["remove", "c9"], ["rotate-token"]])
            Assert.Contains("s1 has a later CA than old/admin", await FailAsync(["init", command[0], "-dir=old", .. command[1..]]));

        Assert.DoesNotContain("Warning", await _cluster.RunAsync(["init", "rotate-ca", "-finish"]));
        await _cluster.WaitAsync(async () => (await _cluster.TryRunAsync(asApplication, "s1")).Exit != 0, "the old CA to be rejected");
        await WaitForDoctorAsync("OK        certificates");

        File.Copy(_cluster.GetPath("hosts/s1/tls/ca.pem"), _cluster.GetPath("../old/hosts/s1/tls/ca.pem"), overwrite: true);
        Assert.Contains("has a CA that old/admin does not know", await FailAsync("init", "renew", "-dir=old"));
    }

    [Fact]
    public async Task Removal_revokes_or_names_each_token_and_a_replaced_management_token_stays_revoked()
    {
        await _cluster.InitAsync("s1", "c1");
        _cluster.Deploy("s1");
        await _cluster.WaitForWritesAsync("s1");
        await _cluster.RunAsync(["acl", "policy", "create", "-name=nodes", "-rules=node_prefix \"c\" { policy = \"write\" }"], "s1");
        string own = await CreateTokenAsync("-node-identity=c1:dc1"), shared = await CreateTokenAsync("-policy-name=nodes");
        string unrelated = await CreateTokenAsync("-node-identity=c2:dc1");

        string removal = await _cluster.RunAsync(["init", "remove", "c1"]);
        Assert.Contains("Deleted 3 tokens of c1", removal);
        Assert.Equal([shared], removal.Split('\n').Where(static line => line.StartsWith("    ", StringComparison.Ordinal)).Select(static line => line.Trim()));
        string tokens = await _cluster.RunAsync(["acl", "token", "list"], "s1");
        Assert.Equal((false, true), (tokens.Contains(own), tokens.Contains(unrelated)));

        await _cluster.RunAsync(["snapshot", "save", "before.snap"], "s1");
        string[] withOldToken = ["snapshot", "save", $"-token={_cluster.Token}", "stolen.snap"];
        await _cluster.RunAsync(["init", "rotate-token"]);
        // The server still has the old token as initial_management.
        _cluster.Kill("s1");
        _cluster.Start("s1");
        await _cluster.WaitForWritesAsync("s1");
        Assert.Contains("403", (await _cluster.TryRunAsync(withOldToken, "s1")).Error);

        await _cluster.RunAsync(["snapshot", "restore", "before.snap"], "s1");
        await _cluster.WaitAsync(async () => (await _cluster.TryRunAsync(["init", "sync"])).Error.Contains("init sync -restored"), "the advice");
        await _cluster.RunAsync(["init", "sync", "-restored"]);
        await _cluster.WaitForWritesAsync("s1");
        Assert.Contains("403", (await _cluster.TryRunAsync(withOldToken, "s1")).Error);

        await _cluster.RunAsync(["init", "-dir=other", "-server=s1=127.0.0.9"]);
        await _cluster.RunAsync(["init", "-dir=second", "-datacenter=dc2", "-server=s1=127.0.0.9"]);
        Assert.Contains("from another cluster", await FailAsync("init", "rebuild", "-dir=other", "-server=s1=127.0.0.9", "before.snap"));
        Assert.Contains("from datacenter dc1, not dc2", await FailAsync("init", "rebuild", "-dir=second", "-server=s1=127.0.0.9", "before.snap"));
    }

    [Fact]
    public async Task Moved_hosts_get_certificates_for_their_new_addresses_and_names()
    {
        await _cluster.InitAsync("s1", "c1");
        _cluster.Deploy("s1", "c1");
        await _cluster.WaitForWritesAsync("c1");
        _cluster.Kill("s1", "c1");
        string leftover = _cluster.GetHostPath("c1", $"data/tls/agent.pem-{Guid.NewGuid()}.tmp");
        await File.WriteAllTextAsync(leftover, "key");

        Assert.Contains("could identify a server", await FailAsync("init", "renew", "-additional-dnsname=server.dc2.consul", "c1"));
        Assert.Contains("s1 already has the address", await FailAsync("init", "renew", $"-address={_cluster.GetAddress("s1")}", "c1"));
        await _cluster.RunAsync(["init", "renew", "-additional-dnsname=app.example.com", "c1"]);
        await _cluster.RunAsync(["init", "renew", $"-address={_cluster.Move("s1")}", "s1"]);
        _cluster.Deploy("s1");

        // The client is moved by editing its configuration.
        string config = await File.ReadAllTextAsync(_cluster.GetPath("hosts/c1/agent.hcl"));
        await File.WriteAllTextAsync(_cluster.GetHostPath("c1", "agent.hcl"), config.Replace($"\"{_cluster.GetAddress("c1")}\"", $"\"{_cluster.Move("c1")}\""));
        _cluster.Start("c1");
        string[] remedy = ["init", "renew", $"-address={_cluster.GetAddress("c1")}", "c1"];
        await WaitForDoctorAsync("the certificate of c1 lacks its address", $"$ consul-fast {string.Join(' ', remedy)}\n");
        await _cluster.RunAsync(remedy);
        _cluster.Kill("c1");
        _cluster.Deploy("c1");
        await WaitForDoctorAsync("OK        certificates");
        await _cluster.WaitForWritesAsync("s1", "c1");
        await _cluster.RunAsync(["members", "-tls-server-name=app.example.com"], "c1");
        Assert.Equal(0, (await _cluster.TryRunWithEnvironmentAsync("members")).Exit);
        Assert.False(File.Exists(leftover));
    }

    [Fact]
    public async Task Doctor_uses_another_server_and_reports_a_rejected_reload()
    {
        await _cluster.InitAsync("s1", "s2", "s3");
        _cluster.Deploy("s1", "s2", "s3");
        await _cluster.WaitForWritesAsync("s1", "s2", "s3");
        Assert.StartsWith("The active root is now", await _cluster.RunAsync(["connect", "ca", "rotate"], "s2"));
        _cluster.Kill("s1");
        await _cluster.WaitForWritesAsync("s2");
        string typo = _cluster.GetHostPath("s2", "local.hcl");
        await File.WriteAllTextAsync(typo, "log_levl = \"debug\"\n");
        Assert.Equal(1, (await _cluster.TryRunAsync(["reload"], "s2")).Exit);

        string report = (await _cluster.TryRunWithEnvironmentAsync("doctor")).Out;
        Assert.Contains($"so these checks used https://{_cluster.GetAddress("s2")}:8501", report);
        Assert.Matches("settings: s2 rejected its last reload.*log_levl", report);
        // A command that changes something must never reach another server than the chosen one.
        Assert.Contains($"pass -http-addr=https://{_cluster.GetAddress("s2")}:8501", (await _cluster.TryRunWithEnvironmentAsync("leave")).Error);

        File.Delete(typo);
        await _cluster.RunAsync(["reload"], "s2");
        Assert.DoesNotContain("rejected its last reload", (await _cluster.TryRunWithEnvironmentAsync("doctor")).Out);
    }

    private async Task<string> FailAsync(params string[] words)
    {
        CommandResult result = await _cluster.TryRunAsync(words);
        Assert.Equal(1, result.Exit);
        return result.Error;
    }

    /// <summary>Returns the token's accessor ID.</summary>
    private async Task<string> CreateTokenAsync(string grant) =>
        JsonElement.Parse(await _cluster.RunAsync(["acl", "token", "create", "-format=json", grant], "s1")).GetProperty("AccessorID").GetString()!;

    private Task WaitForDoctorAsync(params string[] parts) => _cluster.WaitAsync(
        async () => parts.All((await _cluster.TryRunWithEnvironmentAsync("doctor", "-only=certificates")).Out.Contains), $"doctor to print {parts[0]}");
}
