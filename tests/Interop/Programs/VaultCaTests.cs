using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Consul.Fast.Tests.Harness;
using static Consul.Fast.Interop.Tests.Programs.VaultCaLab;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>Runs the Vault CA provider against Vault. Unless a step needs more, its token has the minimal policy of the guide.</summary>
[Trait("Suite", "Release")]
public sealed class VaultCaTests : IDisposable
{
    private const string Single = "bootstrap_expect = 1";
    private const string MayManageMounts = """

        path "sys/mounts/*" { capabilities = ["update", "delete"] }
        path "+/ca/pem" { capabilities = ["read"] }
        path "+/root/generate/internal" { capabilities = ["update"] }
        path "+/root/sign-self-issued" { capabilities = ["update", "sudo"] }
        path "+/issuer/+/sign/leaf-cert" { capabilities = ["update"] }
        path "+/issuer/+" { capabilities = ["read", "delete"] }
        path "+/key/+" { capabilities = ["delete"] }
        """;

    private readonly VaultCaLab _lab = new();

    public void Dispose() => _lab.Dispose();

    [PeerFact(PeerProgram.Vault)]
    public async Task Two_datacenters_move_to_Vault_rotate_the_root_and_move_back()
    {
        string token = await PrepareAsync();
        ClusterAgent primary = _lab.StartServer(11, Single);
        await _lab.MountAsync("dc2");
        string minimal = CreateMinimalPolicy("+", "+");
        await _lab.SetPolicyAsync(minimal);
        ClusterAgent secondary = _lab.StartServer(12, $"{Single} datacenter = \"dc2\" retry_join_wan = [\"127.0.0.11\"] {UseVault("dc2", token)}");
        await _lab.WaitUntilSignsAsync(primary);
        JsonElement builtIn = await ReadRootAsync(primary);
        await _lab.WaitUntilSignsAsync(secondary, builtIn);

        (await ConfigureAsync(primary, "root", "dc1", new { Token = token })).Expect(200);
        JsonElement first = await AssertRotatedAsync(builtIn);
        Assert.Equal(("Vault CA Primary Cert", 2), (first.GetProperty("Name").GetString(), first.GetProperty("IntermediateCerts").GetArrayLength()));
        (await ConfigureAsync(primary, "root", "dc1", new { Token = token, LeafCertTTL = "24h" })).Expect(200);
        Assert.Equal(first.ToString(), (await ReadRootAsync(primary)).ToString());
        await _lab.AssertSignsAsync(primary, builtIn);

        await _lab.CreateRootAsync("second");
        AgentResponse denied = await ConfigureAsync(primary, "second", "dc1", new { Token = token });
        Assert.StartsWith("error having Vault cross-sign cert: ", denied.Text, StringComparison.Ordinal);
        Assert.EndsWith("""path "root/root/sign-self-issued" { capabilities = ["update", "sudo"] }""", denied.Text, StringComparison.Ordinal);
        await _lab.AssertSignsAsync(primary, first);
        await _lab.SetPolicyAsync(minimal + """path "+/root/sign-self-issued" { capabilities = ["update", "sudo"] }""");
        (await ConfigureAsync(primary, "second", "dc1", new { Token = token })).Expect(200);
        JsonElement second = await AssertRotatedAsync(first);

        await _lab.SetPolicyAsync(minimal + MayManageMounts);
        (await ConfigureAsync(primary, "third", "new", new { Token = token })).Expect(200);
        JsonElement third = await AssertRotatedAsync(second);
        Assert.Equal(404, (await _lab.Vault.GetAsync("/v1/dc1/ca/pem")).Status);

        const string BuiltIn = """{"Provider":"consul","Config":{"PrivateKeyType":"rsa","PrivateKeyBits":2048}}""";
        (await primary.Api.PutAsync("/v1/connect/ca/configuration", BuiltIn)).Expect(200);
        await AssertRotatedAsync(third);
        (await secondary.Api.PutAsync("/v1/connect/ca/configuration", BuiltIn)).Expect(200);
        await _lab.AssertSignsAsync(secondary, third);
        Assert.Equal(404, (await _lab.Vault.GetAsync("/v1/dc2/ca/pem")).Status);

        // Both datacenters sign under the new root, and peers that know only the old root accept their certificates.
        async Task<JsonElement> AssertRotatedAsync(JsonElement old)
        {
            await _lab.AssertSignsAsync(primary, old);
            JsonElement root = await ReadRootAsync(primary);
            Assert.NotEqual(old.GetProperty("ID").GetString(), root.GetProperty("ID").GetString());
            await _lab.Programs.WaitAsync(
                async () => Verifies((await _lab.RequestLeafAsync(secondary)).Expect(200).Json.GetProperty("CertPEM").GetString()!, root),
                "the secondary's new intermediate");
            await _lab.AssertSignsAsync(secondary, root, old);
            return root;
        }
    }

    [PeerFact(PeerProgram.Vault)]
    public async Task Leaders_share_one_intermediate_and_a_sealed_Vault_stops_only_signing()
    {
        string settings = $"bootstrap_expect = 3 retry_join = [\"127.0.0.11\"] {UseVault("dc1", await PrepareAsync())}";
        ClusterAgent[] servers = [.. Enumerable.Range(11, 3).Select(number => _lab.StartServer(number, settings))];
        ClusterAgent server = servers[0];
        await _lab.WaitUntilSignsAsync(server);
        (await server.Api.GetAsync("/v1/agent/connect/ca/leaf/cached")).Expect(200);
        JsonElement root = await ReadRootAsync(server);
        await TransferLeadershipAsync(server);
        await _lab.WaitUntilSignsAsync(server);

        await _lab.PutAsync("sys/seal", new { });
        Assert.Contains("Vault is sealed", (await _lab.RequestLeafAsync(server)).Text, StringComparison.Ordinal);
        (await server.Api.GetAsync("/v1/agent/connect/ca/leaf/cached")).Expect(200);
        await TransferLeadershipAsync(server);
        await _lab.Programs.WaitAsync(async () => (await server.Api.PutAsync("/v1/kv/a", "1")).Status, 200, "a write");
        await WaitForHealthAsync(server, "CAError", "Vault is sealed");

        await _lab.UnsealAsync();
        await _lab.WaitUntilSignsAsync(server);
        Assert.Equal((root.ToString(), 1), ((await ReadRootAsync(server)).ToString(), await _lab.CountKeysAsync("dc1")));
        await _lab.Programs.WaitAsync(async () => await ReadHealthAsync(server, "CAError") + await ReadHealthAsync(server, "CAWarning"), "", "a healthy CA");
    }

    [PeerFact(PeerProgram.Vault)]
    public async Task Tokens_are_renewed_replaced_and_never_disclosed()
    {
        string periodic = await PrepareAsync();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string secretId = await EnableAuthMethodsAsync(key);
        // The API accepts these files because the server's own configuration names them.
        (string roleFile, string secretFile) = (_lab.Program.WriteFile("role", "the-role"), _lab.Program.WriteFile("secret", secretId));
        string method = $$"""auth_method { type = "approle" params { role_id_file_path = "{{roleFile}}" secret_id_file_path = "{{secretFile}}" } }""";
        ClusterAgent server = _lab.StartServer(11, $"{Single} {UseVault("dc1", "", method)}");
        await _lab.WaitUntilSignsAsync(server);
        string expiring = await _lab.CreateTokenAsync(maxTtl: "6s");
        (await ConfigureAsync(server, "root", "dc1", new { Token = expiring })).Expect(200);
        await WaitForHealthAsync(server, "CAError", "the Vault token has expired; configure a new token");
        await _lab.Programs.WaitAsync(async () => (await _lab.RequestLeafAsync(server)).Text.Contains("invalid token", StringComparison.Ordinal), "an error");

        using Socket reviews = ServeTokenReviews();
        string jwt = CreateJwt(key);
        (object Login, string Secret)[] logins =
        [
            (new { AuthMethod = new { Type = "jwt", Params = new { role = "ca", path = secretFile } } }, jwt),
            (new { auth_method = new { type = "kubernetes", mount_path = "k8s", @params = new { role = "ca", token_path = secretFile } } }, jwt),
            (new
            {
                AuthMethod = new { Type = "cert" }, Address = TlsAddress, CAFile = _lab.CaFile, TLSServerName = "vault.test",
                _lab.Programs.CertFile, _lab.Programs.KeyFile,
            }, ""),
            (new { AuthMethod = new { Type = "approle", Params = new { role_id_file_path = roleFile, secret_id_file_path = secretFile } } }, secretId),
        ];
        foreach ((object login, string secret) in logins)
        {
            await File.WriteAllTextAsync(secretFile, secret + "\n");
            (await ConfigureAsync(server, "root", "dc1", login)).Expect(200);
            await _lab.AssertSignsAsync(server);
        }

        // The tokens of the AppRole have a maximum TTL of 4 s.
        int CountLogins() => server.Program.Log.Split("logged in to Vault: mount=approle").Length;
        int earlier = CountLogins();
        await _lab.Programs.WaitAsync(() => Task.FromResult(CountLogins() >= earlier + 2), "two more logins");
        await _lab.WaitUntilSignsAsync(server);
        AgentResponse untrusted = await ConfigureAsync(server, "root", "dc1", new { Token = periodic, Address = TlsAddress });
        Assert.Contains("certificate signed by unknown authority", untrusted.Text, StringComparison.Ordinal);
        string metrics = (await server.Api.GetAsync("/v1/agent/metrics")).Text;
        string disclosed = server.Program.Log + metrics + (await server.Api.GetAsync("/v1/agent/self")).Text + (await server.Api.GetAsync("/v1/operator/servers")).Text;
        Assert.All((string[])["hvs.", jwt, secretId], secret => Assert.DoesNotContain(secret, disclosed, StringComparison.Ordinal));
        await _lab.Programs.WaitAsync(
            async () => (await server.Api.GetAsync("/v1/agent/metrics")).Text.Contains("mesh.ca.vault.token.ttl", StringComparison.Ordinal), "the gauge");
    }

    /// <summary>The snapshot names a Vault at this address, whose keys no longer exist.</summary>
    [PeerFact(PeerProgram.Vault)]
    public async Task Snapshot_from_Consul_is_restored_and_its_lost_root_is_replaced_only_on_request()
    {
        await _lab.StartAsync();
        await _lab.SetPolicyAsync(CreateMinimalPolicy("+", "+") + MayManageMounts);
        await _lab.CreateTokenAsync(id: "labroot");
        string snapshot = Path.Combine(Checkout.Root(), "tests", "Daemon.Tests", "Vectors", "newer", "vault-ca.snap");
        ClusterAgent server = _lab.StartServer(11, Single, $"-restore={snapshot}");
        await WaitForHealthAsync(server, "CAError", "Vault has no root at");
        Assert.Equal("88:0a:78:20:c9:38:c7:c4:d4:4f:c2:9b:02:87:83:cb:dd:be:0f:fe", (await ReadRootAsync(server)).GetProperty("ID").GetString());

        JsonElement stored = (await server.Api.ReadAsync("/v1/connect/ca/configuration")).GetProperty("Config");
        (string root, string intermediate) = (stored.GetProperty("RootPKIPath").GetString()!, stored.GetProperty("IntermediatePKIPath").GetString()!);
        (await ConfigureAsync(server, root, intermediate, stored, isForced: true)).Expect(200);
        await _lab.AssertSignsAsync(server);

        // Vault loses the intermediate. A snapshot from before a renewal has the same effect.
        JsonElement before = await ReadRootAsync(server);
        (await _lab.Vault.DeleteAsync($"/v1/sys/mounts/{intermediate}")).Expect(204);
        await _lab.WaitUntilSignsAsync(server, before);

        // Vault backdates certificates by 30 s, so half of this lifetime has passed after 3 s.
        await _lab.MountAsync("short");
        (await ConfigureAsync(server, root, "short", new { Token = "labroot", SkipValidate = true, LeafCertTTL = "10s", IntermediateCertTTL = "36s" })).Expect(200);
        await _lab.Programs.WaitAsync(() => Task.FromResult(server.Program.Log.Contains("renewed the intermediate", StringComparison.Ordinal)), "a renewal");
        await _lab.Programs.WaitAsync(() => _lab.CountKeysAsync("short"), 1, "the deletion of the old key");
        await _lab.WaitUntilSignsAsync(server, before);
    }

    private static string UseVault(string intermediate, string token, string authMethod = "") => $$"""
        connect {
          ca_provider = "vault"
          ca_config { address = "{{Address}}" token = "{{token}}" root_pki_path = "root" intermediate_pki_path = "{{intermediate}}" {{authMethod}} }
        }
        """;

    private static string CreateJwt(ECDsa key)
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        var claims = new Dictionary<string, object>
        {
            ["iss"] = "kubernetes/serviceaccount",
            ["sub"] = "system:serviceaccount:default:consul",
            ["aud"] = (string[])["vault"],
            ["iat"] = now,
            ["exp"] = now + 3600,
            ["kubernetes.io"] = new { @namespace = "default", serviceaccount = new { name = "consul", uid = "u1" } },
        };
        string signed = $"{Base64Url.EncodeToString("""{"alg":"ES256"}"""u8)}.{Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(claims))}";
        return $"{signed}.{Base64Url.EncodeToString(key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256))}";
    }

    /// <summary>Starts Vault with the mounts <c>root</c> and <c>dc1</c>, and returns a token with the minimal policy.</summary>
    private async Task<string> PrepareAsync()
    {
        await _lab.StartAsync();
        await _lab.CreateRootAsync("root");
        await _lab.MountAsync("dc1");
        await _lab.SetPolicyAsync(CreateMinimalPolicy("root", "dc1"));
        return await _lab.CreateTokenAsync();
    }

    private Task WaitForHealthAsync(ClusterAgent server, string field, string text) => _lab.Programs.WaitAsync(
        async () => await ReadHealthAsync(server, field) is var report && report.Contains(text, StringComparison.Ordinal) ? text : report, text, field);

    private async Task TransferLeadershipAsync(ClusterAgent server)
    {
        string before = (await server.Api.GetAsync("/v1/status/leader")).Text;
        await _lab.Programs.WaitAsync(async () => (await server.Api.PostAsync("/v1/operator/raft/transfer-leader")).Status, 200, "a transfer");
        await _lab.Programs.WaitAsync(
            async () => (await server.Api.GetAsync("/v1/status/leader")).Text is var leader && leader != before && leader.Contains(':'), "a new leader");
    }

    /// <returns>The AppRole's secret ID.</returns>
    private async Task<string> EnableAuthMethodsAsync(ECDsa key)
    {
        foreach ((string path, string type) in new[] { ("jwt", "jwt"), ("k8s", "kubernetes"), ("cert", "cert"), ("approle", "approle") })
            await _lab.PutAsync("sys/auth/" + path, new { type });
        await _lab.PutAsync("auth/jwt/config", new { jwt_validation_pubkeys = key.ExportSubjectPublicKeyInfoPem() });
        await _lab.PutAsync("auth/jwt/role/ca", new { role_type = "jwt", user_claim = "sub", bound_audiences = "vault", token_policies = "ca" });
        await _lab.PutAsync("auth/k8s/config", new { kubernetes_host = "http://127.0.0.1:6443", disable_local_ca_jwt = true });
        await _lab.PutAsync(
            "auth/k8s/role/ca", new { bound_service_account_names = "consul", bound_service_account_namespaces = "default", token_policies = "ca" });
        await _lab.PutAsync("auth/cert/certs/ca", new { certificate = await File.ReadAllTextAsync(_lab.Programs.CaFile), token_policies = "ca" });
        await _lab.PutAsync("auth/approle/role/ca", new { role_id = "the-role", token_policies = "ca", token_ttl = "3s", token_max_ttl = "4s" });
        return (await _lab.PutAsync("auth/approle/role/ca/secret-id", new { })).Json.GetProperty("data").GetProperty("secret_id").GetString()!;
    }

    /// <summary>Acts as the Kubernetes API for Vault, and accepts one token review.</summary>
    private Socket ServeTokenReviews()
    {
        const string Review = """{"status":{"authenticated":true,"audiences":["vault"],"user":{"username":"system:serviceaccount:default:consul","uid":"u1"}}}""";
        Socket listener = _lab.Programs.Network.CreateSocket();
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 6443));
        listener.Listen();
        _ = Task.Run(async () =>
        {
            using Socket connection = await listener.AcceptAsync();
            var request = new byte[16 << 10];
            await connection.ReceiveAsync(request);
            await connection.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 201 Created\r\nConnection: close\r\nContent-Length: {Review.Length}\r\n\r\n{Review}"));
            // Closing with unread data would reset the connection.
            while (await connection.ReceiveAsync(request) > 0) continue;
        });
        return listener;
    }
}
