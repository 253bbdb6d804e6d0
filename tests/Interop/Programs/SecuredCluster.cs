using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>
/// Servers and one client agent with gossip encryption, TLS and default-deny ACLs, in an isolated network. The agents have the addresses
/// of the manual's examples. Disposing the cluster also stops the programs that were added to it.
/// </summary>
internal sealed class SecuredCluster : IDisposable
{
    public const string ManagementToken = "11111111-1111-1111-1111-111111111111";
    public const string ClientName = "app-1";

    /// <summary>The client agent's HTTPS address, as programs on its host use it.</summary>
    public const string LocalAgent = "127.0.0.1:8501";

    /// <summary>Longer than usual, because the programs are large binaries with their own retry intervals.</summary>
    public static readonly TimeSpan Deadline = 3 * Until.Deadline;

    private const string ClientAddress = "10.0.0.11";
    private const int LogLinesShown = 25;

    private readonly string _folder = Leftovers.NewFolder("secured");
    private readonly TestCa _ca = new(daysLeft: 5 * 365);
    private readonly X509Certificate2 _callerCertificate;
    private readonly List<RunningProgram> _programs = [];
    private readonly List<IsolatedApi> _apis = [];

    public SecuredCluster()
    {
        _callerCertificate = _ca.Client();
        File.WriteAllText(CaFile, _ca.Pem);
        Save(_callerCertificate, CertFile, KeyFile);
    }

    public IsolatedNetwork Network { get; } = new();

    public List<ClusterAgent> Servers { get; } = [];

    public ClusterAgent Client { get; private set; } = null!;

    public string CaFile => Path.Combine(_folder, "ca.pem");

    /// <summary>A client certificate for programs that call the HTTPS API.</summary>
    public string CertFile => Path.Combine(_folder, "caller.pem");

    public string KeyFile => Path.Combine(_folder, "caller-key.pem");

    /// <summary>Starts one server and the client, which both require a client certificate for HTTPS.</summary>
    public Task StartAsync() => StartAsync(1, static _ => "verify_incoming_https = true");

    /// <param name="settings">Returns additional HCL for the agent with the given name.</param>
    public async Task StartAsync(int servers, Func<string, string> settings)
    {
        string[] addresses = [.. Enumerable.Range(1, servers).Select(static n => $"10.0.0.{n}")];
        await Network.ConfigureAsync([.. addresses, ClientAddress]);
        string join = $"retry_join = {JsonSerializer.Serialize(addresses)}";
        for (int n = 1; n <= servers; n++)
        {
            Servers.Add(StartAgent($"server-{n}", addresses[n - 1], isServer: true, $$"""
                {{join}}
                bootstrap_expect = {{servers}}
                ports { http = -1 }
                acl { tokens { master = "{{ManagementToken}}" } }
                {{settings($"server-{n}")}}
                """));
        }

        await WaitAsync(async () => (await Servers[0].Api.GetAsync("/v1/acl/token/self")).Status == 200, "the management token");
        Client = StartAgent(ClientName, ClientAddress, isServer: false, $$"""
            {{join}}
            addresses { http = "127.0.0.1" https = "127.0.0.1 {{ClientAddress}}" }
            {{settings(ClientName)}}
            """);
        foreach (ClusterAgent agent in Servers.Append(Client))
        {
            string token = await CreateTokenAsync(new { NodeIdentities = new[] { new { NodeName = agent.Name, Datacenter = "dc1" } } });
            await WaitAsync(
                async () => (await agent.Api.PutAsync("/v1/agent/token/agent", $$"""{"Token":"{{token}}"}""")).Status == 200,
                $"{agent.Name} accepts its token");
        }

        await WaitAsync(async () => (await Client.Api.ReadAsync("/v1/health/state/passing")).GetArrayLength() == servers + 1, "all nodes");
    }

    /// <summary>Starts the only server of a secondary datacenter, and waits until the client reaches it.</summary>
    public async Task<ClusterAgent> FederateAsync(string datacenter, string address)
    {
        await Network.ConfigureAsync([address]);
        string settings = $$"""
            bootstrap_expect = 1
            retry_join_wan = ["{{Servers[0].Address}}"]
            ports { http = -1 }
            acl { enable_token_replication = true tokens { replication = "{{ManagementToken}}" } }
            """;
        ClusterAgent server = StartAgent($"{datacenter}-server", address, isServer: true, settings, datacenter);
        await WaitAsync(async () => (await Client.Api.GetAsync($"/v1/acl/tokens?dc={datacenter}")).Status == 200, datacenter);
        return server;
    }

    /// <summary>Creates a policy with the given rules, and returns the secret of a token that has only this policy.</summary>
    public async Task<string> CreateTokenAsync(string policy, string rules)
    {
        (await Servers[0].Api.PutAsync("/v1/acl/policy", JsonSerializer.Serialize(new { Name = policy, Rules = rules }))).Expect(200);
        return await CreateTokenAsync(new { Policies = new[] { new { Name = policy } } });
    }

    /// <summary>Creates a program that the caller starts and the cluster stops.</summary>
    public RunningProgram AddProgram(string name)
    {
        _programs.Add(new RunningProgram(name, Network));
        return _programs[^1];
    }

    /// <summary>Creates an HTTP client that trusts the cluster's CA and has a client certificate.</summary>
    public IsolatedApi CreateApi(string root)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.Add(_ca.Certificate);
        var tls = new SslClientAuthenticationOptions { CertificateChainPolicy = policy, ClientCertificates = [_callerCertificate] };
        _apis.Add(new IsolatedApi(Network, root, tls));
        return _apis[^1];
    }

    /// <summary>Writes an agent's certificate. A running agent reloads it.</summary>
    public void IssueCertificate(ClusterAgent agent, int daysOld, int daysLeft)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName($"{(agent.IsServer ? "server" : "client")}.{agent.Datacenter}.consul");
        names.AddIpAddress(IPAddress.Loopback);
        names.AddIpAddress(IPAddress.Parse(agent.Address));
        using X509Certificate2 certificate = _ca.Issue(agent.Name, [], fromDays: -daysOld, toDays: daysLeft, more: [names.Build()]);
        Save(certificate, Path.Combine(agent.Program.Folder, "agent.pem"), Path.Combine(agent.Program.Folder, "agent-key.pem"));
    }

    /// <summary>Returns the instances of a service in the catalog, with their checks.</summary>
    public async Task<JsonElement[]> ReadInstancesAsync(string service, string query = "") =>
        [.. (await Servers[0].Api.ReadAsync($"/v1/health/service/{service}?{query}")).EnumerateArray()];

    /// <summary>Polls a condition. Failed requests count as false, and a timeout reports the last failure and the programs' logs.</summary>
    public Task WaitAsync(Func<Task<bool>> condition, string what) => WaitAsync(condition, true, what);

    /// <summary>Polls a value until it equals the expected value.</summary>
    public async Task WaitAsync<T>(Func<Task<T>> read, T expected, string what)
    {
        string last = "";
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < Deadline; await Task.Delay(100))
        {
            try
            {
                T value = await read();
                if (EqualityComparer<T>.Default.Equals(value, expected)) return;
                last = $"{value}";
            }
            catch (Exception ex) when (ex is HttpRequestException or InvalidOperationException)
            {
                last = ex.Message;
            }
        }

        IEnumerable<string> logs = _programs.Select(
            static program => $"--- {program.Name}\n{string.Join('\n', program.Log.Split('\n').TakeLast(LogLinesShown))}");
        throw new TimeoutException($"Timed out waiting for {what}. Expected: {expected}. Last: {last}\n{string.Concat(logs)}");
    }

    public void Dispose()
    {
        foreach (RunningProgram program in _programs) program.Dispose();
        foreach (IsolatedApi api in _apis) api.Dispose();
        Network.Dispose();
        _callerCertificate.Dispose();
        _ca.Dispose();
    }

    private static void Save(X509Certificate2 certificate, string certFile, string keyFile)
    {
        File.WriteAllText(certFile, certificate.ExportCertificatePem());
        File.WriteAllText(keyFile, certificate.GetECDsaPrivateKey()!.ExportECPrivateKeyPem());
    }

    private async Task<string> CreateTokenAsync(object token) =>
        (await Servers[0].Api.PutAsync("/v1/acl/token", JsonSerializer.Serialize(token))).Expect(200)
            .Json.GetProperty("SecretID").GetString()!;

    private ClusterAgent StartAgent(string name, string address, bool isServer, string settings, string datacenter = "dc1")
    {
        var agent = new ClusterAgent(address, isServer, AddProgram(name), CreateApi($"https://{address}:8501")) { Datacenter = datacenter };
        agent.Api.UseToken(ManagementToken);
        IssueCertificate(agent, daysOld: 1, daysLeft: 365);
        string common = agent.Program.WriteFile("common.hcl", $$"""
            node_name = "{{name}}"
            datacenter = "{{datacenter}}"
            primary_datacenter = "dc1"
            server = {{(isServer ? "true" : "false")}}
            data_dir = "data"
            bind_addr = "{{address}}"
            client_addr = "{{address}}"
            ports { https = 8501 }
            retry_interval = "200ms"
            performance { raft_multiplier = 2 }
            encrypt = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s="
            ca_file = "{{CaFile}}"
            cert_file = "agent.pem"
            key_file = "agent-key.pem"
            verify_incoming_rpc = true
            verify_outgoing = true
            verify_server_hostname = true
            acl { enabled = true default_policy = "deny" enable_token_persistence = true }
            """);
        agent.Program.Start(
            ProgramFile.FullPath, "agent", $"-config-file={common}", $"-config-file={agent.Program.WriteFile("agent.hcl", settings)}");
        return agent;
    }
}
