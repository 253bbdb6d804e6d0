using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests clients that bootstrap from the servers with <c>auto_config</c> and <c>auto_encrypt</c>.</summary>
public sealed class EnrollmentTests : IDisposable
{
    private const string Node = "web-1.example";

    private readonly ClosedCluster _cluster = new();

    private string PersistedToken => (string)_cluster.ReadPersisted(Node)["Config"]!["ACL"]!["Tokens"]!["Agent"]!;

    private string PersistedCertificate => (string)_cluster.ReadPersisted(Node)["Certificate"]!["CertPEM"]!;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Intro_token_is_needed_initially_and_after_the_certificate_expires()
    {
        using Agent server = await Agent.StartAsync(new AgentOptions { Flags = [_cluster.ServerFlag] });
        string intro = _cluster.Issuer.GetToken(Node);
        await File.WriteAllTextAsync(_cluster.IntroFile(Node), intro + "\n");
        string own = Path.Combine(server.Folder, "client.hcl");
        await File.WriteAllTextAsync(own, "acl { token_ttl = \"7s\" }");
        using Agent client = ClosedCluster.Launch(Node, [.. _cluster.ClientFlags(Node, server.ServerPort), $"-config-file={own}"]);
        await ClosedCluster.WritesAsync(client.Api, client.Output);
        string token = PersistedToken, first = PersistedCertificate;
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_cluster.GetPersistedFile(Node)));

        // A reload retains the settings from the servers, and local settings take precedence.
        (await client.Api.Put($"/v1/agent/reload?{ClosedCluster.Manager}")).Expect(200);
        (await client.Api.Get("/v1/agent/self")).Expect(403);
        string diagnosis = (await client.Run("doctor", $"-{ClosedCluster.Manager}")).Out;
        Assert.DoesNotContain("only servers can list the keyring", diagnosis, StringComparison.Ordinal);
        Assert.Contains(ClosedCluster.GossipKey, (await client.Run("keyring", "-list", $"-{ClosedCluster.Manager}")).Out, StringComparison.Ordinal);
        Assert.Contains("Reading keyring denied by ACLs", (await client.Run("keyring", "-list")).Error, StringComparison.Ordinal);
        Assert.DoesNotContain($"the certificate of {Node}", diagnosis, StringComparison.Ordinal);
        AgentResponse self = await client.Api.Get($"/v1/agent/self?{ClosedCluster.Manager}");
        JsonElement settings = self.Json.GetProperty("DebugConfig");
        Assert.Equal(("deny", "7s"), (settings.GetProperty("ACLDefaultPolicy").GetString(), settings.GetProperty("ACLTokenTTL").GetString()));
        foreach (string secret in (string[])[intro, token, ClosedCluster.GossipKey, "PRIVATE KEY"])
            Assert.DoesNotContain(secret, self.Text + client.Output.Text + server.Output.Text, StringComparison.Ordinal);

        // Near its expiry, the certificate is renewed using the agent token.
        File.Delete(_cluster.IntroFile(Node));
        await RestartAsync(client, static persisted => persisted["ValidAfter"] = "2001-01-01T00:00:00Z");
        await Until.True(() => PersistedCertificate != first, "the next certificate in the file");
        Assert.Equal(token, PersistedToken);

        await File.WriteAllTextAsync(_cluster.IntroFile(Node), intro);
        string accessor = (await server.Api.Get($"/v1/acl/token/self?token={token}")).Json.GetProperty("AccessorID").GetString()!;
        (await server.Api.Delete($"/v1/acl/token/{accessor}?{ClosedCluster.Manager}")).Expect(200);
        await File.WriteAllTextAsync(own, "node_meta { life = \"third\" }");
        using X509Certificate2 ended = _cluster.Ca.Issue("ended", [], fromDays: -2, toDays: -1);
        await RestartAsync(client, persisted =>
        {
            persisted["CertPEM"] = ended.ExportCertificatePem();
            persisted["PrivateKeyPEM"] = ended.GetECDsaPrivateKey()!.ExportECPrivateKeyPem();
        });
        Assert.NotEqual(token, PersistedToken);
        await Until.True(
            async () => (await server.Api.Get($"/v1/catalog/node/{Node}?{ClosedCluster.Manager}")).Text.Contains("third", StringComparison.Ordinal),
            "a sync with the new token", 2 * Until.Deadline);
    }

    [Fact]
    public async Task Client_that_joined_after_a_restored_snapshot_enrolls_again()
    {
        using Agent server = await Agent.StartAsync(new AgentOptions { Flags = [_cluster.ServerFlag] });
        await Until.True(async () => (await server.Api.Get("/v1/connect/ca/roots")).Text.Contains("RootCert", StringComparison.Ordinal), "the CA");
        string snapshot = Path.Combine(server.Folder, "before.snap");
        Assert.Equal(0, (await server.Run("snapshot", "save", $"-{ClosedCluster.Manager}", snapshot)).Exit);
        await File.WriteAllTextAsync(_cluster.IntroFile(Node), _cluster.Issuer.GetToken(Node));
        using Agent client = ClosedCluster.Launch(Node, _cluster.ClientFlags(Node, server.ServerPort));
        await ClosedCluster.WritesAsync(client.Api, client.Output);
        string lost = PersistedToken;

        Assert.Equal(0, (await server.Run("snapshot", "restore", $"-{ClosedCluster.Manager}", snapshot)).Exit);
        await Until.True(() => PersistedToken != lost, "the new token in the file", 2 * Until.Deadline);
        (await server.Api.Get($"/v1/acl/token/self?token={PersistedToken}")).Expect(200);
    }

    [Fact]
    public async Task Client_that_cannot_start_says_why()
    {
        using Agent server = await Agent.StartAsync(new AgentOptions { Flags = [_cluster.ServerFlag] });
        await File.WriteAllTextAsync(_cluster.IntroFile(Node), _cluster.Issuer.GetToken("another"));
        using Agent client = ClosedCluster.Launch(Node, _cluster.ClientFlags(Node, server.ServerPort));
        await Until.True(() => client.Output.Contains("Permission denied: Failed JWT claim assertion"), "the refusal");
        client.Send(Signal.Interrupt);
        Assert.Equal(1, await client.WaitForExit());
        Assert.False(File.Exists(_cluster.GetPersistedFile(Node)));

        await File.WriteAllTextAsync(_cluster.GetPersistedFile(Node), "{}");
        client.Start();
        Assert.Equal(1, await client.WaitForExit());
        Assert.Contains($"remove {_cluster.GetPersistedFile(Node)} to ask the servers again", client.Output.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Auto_encrypt_certificate_has_the_same_names_as_in_Consul()
    {
        using Agent server = await Agent.StartAsync(new AgentOptions
        {
            Flags =
            [
                _cluster.ServerFlag,
                """-hcl=auto_encrypt { allow_tls = true } connect { ca_config { cluster_id = "edcb2a1e-962b-f327-a5ae-f9266bd310a0" } }""",
            ],
        });
        int https = Ports.Free();
        using Agent client = ClosedCluster.Launch(
            "cl-enc", _cluster.TrustFlag, $"-encrypt={ClosedCluster.GossipKey}", $"-retry-join={server.LanAddress}",
            $"-server-port={server.ServerPort}", $"-https-port={https}", $"-hcl=acl {{ tokens {{ agent = \"{ClosedCluster.Manager[6..]}\" }} }}",
            """-hcl=auto_encrypt { tls = true dns_san = ["extra.example"] ip_san = ["127.0.160.5"] }""");
        await ClosedCluster.WritesAsync(client.Api, client.Output);
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPem((await server.Api.Get("/v1/connect/ca/roots")).Json.GetProperty("Roots")[0].GetProperty("RootCert").GetString());
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, https);
        await using var tls = new SslStream(socket.GetStream());
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = "extra.example", CertificateChainPolicy = trust });
        var shown = (X509Certificate2)tls.RemoteCertificate!;
        string[] recorded = [.. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Vectors/mesh/certificate-auto-encrypt.txt")).Select(static line => line.Trim())];
        Assert.Contains("Subject: CN = " + shown.GetNameInfo(X509NameType.SimpleName, forIssuer: false), recorded);
        Assert.Contains(shown.Extensions["2.5.29.17"]!.Format(multiLine: false), recorded);
    }

    [Fact]
    public async Task Auto_encrypt_client_restarts_without_servers_and_enrolls_in_a_rebuilt_cluster()
    {
        using Agent server = await Agent.StartAsync(new AgentOptions { Flags = [_cluster.ServerFlag, "-hcl=auto_encrypt { allow_tls = true }"] });
        int https = Ports.Free();
        using Agent client = ClosedCluster.Launch(
            "cl-enc", _cluster.TrustFlag, $"-encrypt={ClosedCluster.GossipKey}", $"-retry-join={server.LanAddress}", "-retry-interval=1s",
            $"-server-port={server.ServerPort}", $"-https-port={https}", $"-hcl=acl {{ tokens {{ agent = \"{ClosedCluster.Manager[6..]}\" }} }}",
            $$"""-hcl=auto_encrypt { tls = true } check { name = "own" tcp = "127.0.0.1:{{https}}" interval = "1s" }""");
        await ClosedCluster.WritesAsync(client.Api, client.Output);
        string file = Path.Combine(client.Folder, "data", "auto-encrypt.json");
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        await server.KillAsync();
        await client.KillAsync();

        // Even an expired certificate must not delay the start.
        string valid = await File.ReadAllTextAsync(file);
        JsonNode expired = JsonNode.Parse(valid)!;
        using X509Certificate2 certificate = _cluster.Ca.Issue("expired", [], fromDays: -2, toDays: -1);
        expired["Certificate"]!["CertPEM"] = certificate.ExportCertificatePem();
        expired["Certificate"]!["PrivateKeyPEM"] = certificate.GetECDsaPrivateKey()!.ExportECPrivateKeyPem();
        await StartWithoutServersAsync(expired.ToJsonString());
        await client.KillAsync();
        await StartWithoutServersAsync(valid);

        // An empty data directory gives the cluster a new CA, which does not accept the restored certificate.
        Directory.Delete(server.DataDir, recursive: true);
        await server.RestartAsync();
        await ClosedCluster.WritesAsync(client.Api, client.Output);
        Assert.NotEqual(valid, await File.ReadAllTextAsync(file));

        async Task StartWithoutServersAsync(string persisted)
        {
            await File.WriteAllTextAsync(file, persisted);
            client.Start();
            await Until.True(() => client.Output.Contains("Consul agent running!"), "the start");
            await Until.True(async () => (await client.Api.Get("/v1/agent/checks")).Text.Contains("passing", StringComparison.Ordinal), "the check");
        }
    }

    [Fact]
    public async Task Auto_config_client_follows_corrected_server_addresses()
    {
        using Agent first = await Agent.StartAsync(new AgentOptions { Flags = [_cluster.ServerFlag] });
        string addresses = Path.Combine(first.Folder, "addresses.hcl");
        await File.WriteAllTextAsync(_cluster.IntroFile(Node), _cluster.Issuer.GetToken(Node));
        await PointAtAsync(first);
        using Agent client = ClosedCluster.Launch(Node, _cluster.TrustFlag, "-retry-interval=1s", $"-config-file={addresses}");
        await ClosedCluster.WritesAsync(client.Api, client.Output);
        await client.KillAsync();
        await first.KillAsync();

        using Agent second = await Agent.StartAsync(new AgentOptions { NodeName = "n2", Flags = [_cluster.ServerFlag] });
        await Until.True(async () => (await second.Api.Get("/v1/connect/ca/roots")).Text.Contains("RootCert", StringComparison.Ordinal), "the CA");
        await PointAtAsync(second);
        client.Start();
        await ClosedCluster.WritesAsync(client.Api, client.Output);

        Task PointAtAsync(Agent server) => File.WriteAllTextAsync(addresses, $$"""
            auto_config { enabled = true intro_token_file = "{{_cluster.IntroFile(Node)}}" server_addresses = ["127.0.0.1:{{server.ServerPort}}"] }
            """);
    }

    private async Task RestartAsync(Agent client, Action<JsonNode> changeCertificate)
    {
        await client.KillAsync();
        JsonNode persisted = _cluster.ReadPersisted(Node);
        changeCertificate(persisted["Certificate"]!);
        await File.WriteAllTextAsync(_cluster.GetPersistedFile(Node), persisted.ToJsonString());
        client.Start();
        await ClosedCluster.WritesAsync(client.Api, client.Output);
    }
}
