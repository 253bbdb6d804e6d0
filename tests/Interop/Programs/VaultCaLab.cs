using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Net.Tls;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>One Vault server, and servers that use it as their CA, in an isolated network.</summary>
internal sealed class VaultCaLab : IDisposable
{
    public const string Address = "http://127.0.0.1:8200";
    public const string TlsAddress = "https://127.0.0.1:8210";

    private readonly TestCa _ca = new();
    private string _unsealKey = "";
    private int _leaves;

    public VaultCaLab()
    {
        Program = Programs.AddProgram("vault");
        Vault = Programs.CreateApi(Address);
    }

    /// <summary>Has no agents of its own. Provides the network, the waits, and a client certificate.</summary>
    public SecuredCluster Programs { get; } = new();

    public RunningProgram Program { get; }

    /// <summary>Vault's API, with the root token.</summary>
    public IsolatedApi Vault { get; }

    /// <summary>The CA of Vault's TLS listener, whose certificate is for the name <c>vault.test</c>.</summary>
    public string CaFile => Path.Combine(Program.Folder, "ca.pem");

    /// <summary>Returns the policy of the guide, which suffices for existing mounts.</summary>
    public static string CreateMinimalPolicy(string root, string intermediate)
    {
        string guide = File.ReadAllText(Path.Combine(Checkout.Root(), "docs", "operate", "vault-ca.md"));
        return guide.Split("```hcl\n")[1].Split("```")[0]
            .Replace("connect-root", root, StringComparison.Ordinal).Replace("connect-dc1", intermediate, StringComparison.Ordinal);
    }

    /// <summary>Returns whether a leaf, with the intermediates that follow it, verifies against only the specified root.</summary>
    public static bool Verifies(string leaf, JsonElement root)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(leaf);
        using X509Certificate2 trusted = X509Certificate2.CreateFromPem(root.GetProperty("RootCert").GetString());
        using var chain = new X509Chain { ChainPolicy = ChainPolicies.Create([trusted]) };
        chain.ChainPolicy.ExtraStore.AddRange(certificates);
        return chain.Build(certificates[0]);
    }

    public async Task StartAsync()
    {
        await Programs.Network.ConfigureAsync([]);
        using X509Certificate2 certificate = _ca.Issue("vault", ["vault.test"]);
        Program.WriteFile("ca.pem", _ca.Pem);
        string config = Program.WriteFile("vault.hcl", $$"""
            disable_mlock = true
            storage "inmem" {}
            listener "tcp" { address = "127.0.0.1:8200" tls_disable = true }
            listener "tcp" {
              address       = "127.0.0.1:8210"
              tls_cert_file = "{{Program.WriteFile("cert.pem", certificate.ExportCertificatePem())}}"
              tls_key_file  = "{{Program.WriteFile("key.pem", certificate.GetECDsaPrivateKey()!.ExportECPrivateKeyPem())}}"
            }
            """);
        Program.Start([.. VaultTests.QuietEnvironment, PeerProgram.Locate(PeerProgram.Vault), "server", $"-config={config}"]);
        await Programs.WaitAsync(async () => (await Vault.GetAsync("/v1/sys/init")).Status, 200, "Vault's API");
        JsonElement keys = (await PutAsync("sys/init", new { secret_shares = 1, secret_threshold = 1 })).Json;
        _unsealKey = keys.GetProperty("keys")[0].GetString()!;
        Vault.UseToken(keys.GetProperty("root_token").GetString()!);
        await UnsealAsync();
    }

    public async Task UnsealAsync()
    {
        await PutAsync("sys/unseal", new { key = _unsealKey });
        await Programs.WaitAsync(async () => (await Vault.GetAsync("/v1/sys/mounts")).Status, 200, "Vault to unseal");
    }

    /// <summary>Sends a request to Vault that must succeed.</summary>
    public async Task<AgentResponse> PutAsync(string path, object body)
    {
        AgentResponse response = await Vault.PutAsync("/v1/" + path, JsonSerializer.Serialize(body));
        Assert.True(response.Status < 300, $"{path}: {response.Text}");
        return response;
    }

    public Task MountAsync(string path) => PutAsync("sys/mounts/" + path, new { type = "pki", config = new { max_lease_ttl = "87600h" } });

    public async Task CreateRootAsync(string path)
    {
        await MountAsync(path);
        await PutAsync(path + "/root/generate/internal", new { common_name = path, key_type = "ec", ttl = "87600h" });
    }

    public Task SetPolicyAsync(string policy) => PutAsync("sys/policies/acl/ca", new { policy });

    /// <summary>Creates a token that has only the policy of <see cref="SetPolicyAsync"/>.</summary>
    public async Task<string> CreateTokenAsync(string period = "1h", string maxTtl = "0", string id = "") => (await PutAsync(
        "auth/token/create-orphan", new { id, policies = (string[])["ca"], no_default_policy = true, period, explicit_max_ttl = maxTtl }))
        .Json.GetProperty("auth").GetProperty("client_token").GetString()!;

    /// <summary>Returns the number of intermediates in a mount.</summary>
    public async Task<int> CountKeysAsync(string mount) =>
        (await Vault.ReadAsync($"/v1/{mount}/keys?list=true")).GetProperty("data").GetProperty("keys").GetArrayLength();

    /// <summary>Starts a server on the address 127.0.0.<paramref name="number"/>, with debug logging.</summary>
    public ClusterAgent StartServer(int number, string settings, params string[] flags)
    {
        string address = new IPAddress([127, 0, 0, (byte)number]).ToString();
        var server = new ClusterAgent(address, IsServer: true, Programs.AddProgram($"server-{number}"), Programs.CreateApi($"http://{address}:8500"));
        string common = server.Program.WriteFile("common.hcl", $$"""
            node_name = "{{server.Name}}"
            server = true
            data_dir = "data"
            bind_addr = "{{address}}"
            client_addr = "{{address}}"
            log_level = "debug"
            primary_datacenter = "dc1"
            retry_interval = "200ms"
            retry_interval_wan = "200ms"
            performance { raft_multiplier = 2 }
            connect { enabled = true }
            """);
        server.Program.Start(
            [ProgramFile.FullPath, "agent", $"-config-file={common}", $"-config-file={server.Program.WriteFile("agent.hcl", settings)}", .. flags]);
        return server;
    }

    /// <summary>Writes a configuration of the Vault provider.</summary>
    /// <param name="settings">Further settings, which include the credentials.</param>
    public static Task<AgentResponse> ConfigureAsync(ClusterAgent server, string root, string intermediate, object settings, bool isForced = false)
    {
        JsonObject config = JsonSerializer.SerializeToNode(settings)!.AsObject();
        config.TryAdd("Address", Address);
        (config["RootPKIPath"], config["IntermediatePKIPath"]) = (root, intermediate);
        return server.Api.PutAsync(
            "/v1/connect/ca/configuration", JsonSerializer.Serialize(new { Provider = "vault", Config = config, ForceWithoutCrossSigning = isForced }));
    }

    public static async Task<JsonElement> ReadRootAsync(ClusterAgent server) => (await server.Api.ReadAsync("/v1/connect/ca/roots"))
        .GetProperty("Roots").EnumerateArray().Single(static root => root.GetProperty("Active").GetBoolean());

    /// <summary>Returns the leader's report on its CA, as <c>doctor</c> reads it.</summary>
    public static async Task<string> ReadHealthAsync(ClusterAgent server, string field) => string.Concat(
        (await server.Api.ReadAsync("/v1/operator/servers")).EnumerateArray().Select(each => each.GetProperty("Report").GetProperty(field).GetString()));

    /// <summary>Requests a leaf certificate for a new service, so that no cache has it.</summary>
    public Task<AgentResponse> RequestLeafAsync(ClusterAgent server) => server.Api.GetAsync($"/v1/agent/connect/ca/leaf/svc{++_leaves}");

    /// <summary>Asserts that a new leaf certificate verifies against the active root, and against each of the other roots.</summary>
    public async Task AssertSignsAsync(ClusterAgent server, params JsonElement[] others)
    {
        string leaf = (await RequestLeafAsync(server)).Expect(200).Json.GetProperty("CertPEM").GetString()!;
        Assert.All([await ReadRootAsync(server), .. others], root => Assert.True(Verifies(leaf, root), $"{root}\n{leaf}"));
        using var certificate = X509Certificate2.CreateFromPem(leaf);
        Assert.Empty(certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().Single().EnumerateDnsNames());
    }

    public async Task WaitUntilSignsAsync(ClusterAgent server, params JsonElement[] others)
    {
        await Programs.WaitAsync(async () => (await RequestLeafAsync(server)).Expect(200).Status, 200, $"a leaf from {server.Name}");
        await AssertSignsAsync(server, others);
    }

    public void Dispose()
    {
        Programs.Dispose();
        _ca.Dispose();
    }
}
