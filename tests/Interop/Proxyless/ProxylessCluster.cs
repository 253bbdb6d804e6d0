using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Interop.Tests.Programs;

namespace Consul.Fast.Interop.Tests.Proxyless;

/// <summary>
/// A <see cref="SecuredCluster"/> with open gRPC ports on its client agent, and gRPC backends that tests register under any service name.
/// The backends a, b and c are plaintext. The backend tls requires mutual TLS, and has the identity of the service <c>vault</c>.
/// </summary>
public sealed class ProxylessCluster : IDisposable
{
    /// <summary>The name of the bootstrap in a client's working directory.</summary>
    internal const string BootstrapFile = "bootstrap.json";

    private static readonly string[] s_backends = ["a", "b", "c", "tls"];

    private readonly Lazy<SecuredCluster> _cluster = new(static () => new SecuredCluster());
    private readonly Dictionary<string, GrpcClient> _sharedClients = [];
    private Task? _started;
    private RunningProgram _backends = null!;
    private string _token = "";
    private int _nextPort = 7000;

    internal SecuredCluster Cluster => _cluster.Value;

    /// <summary>The folder with the mesh certificate of the service <c>caller</c>.</summary>
    internal string CertificateFolder => _backends.Folder;

    private IsolatedApi Server => Cluster.Servers[0].Api;

    /// <summary>Starts the cluster on first use, and returns a client that may read all services except <c>secret</c>.</summary>
    internal async Task<GrpcClient> ConnectAsync(string library)
    {
        await (_started ??= StartAsync());
        if (!_sharedClients.TryGetValue(library, out GrpcClient? client)) _sharedClients[library] = client = StartClient(library, _token);
        return client;
    }

    /// <summary>Starts the cluster on first use, and returns a program that has a bootstrap file but is not yet running.</summary>
    internal async Task<RunningProgram> AddClientAsync(string library)
    {
        await (_started ??= StartAsync());
        return AddClient(library, _token, useTls: false);
    }

    internal GrpcClient StartClient(string library, string token, bool useTls = false)
    {
        int port = _nextPort++;
        AddClient(library, token, useTls).Start(["env", $"GRPC_XDS_BOOTSTRAP={BootstrapFile}", .. GrpcClient.Command(library), $"{port}"]);
        return new GrpcClient(Cluster, Cluster.CreateApi($"http://127.0.0.1:{port}"));
    }

    private RunningProgram AddClient(string library, string token, bool useTls)
    {
        RunningProgram program = Cluster.AddProgram(library);
        string credentials = useTls
            ? $$"""{"type": "tls", "config": {"ca_certificate_file": "{{Cluster.CaFile}}"} }"""
            : """{"type": "insecure"}""";
        program.WriteFile(BootstrapFile, $$"""
            {"xds_servers": [{"server_uri": "{{Cluster.Client.Address}}:{{(useTls ? 8503 : 8502)}}", "channel_creds": [{{credentials}}],
                              "server_features": ["xds_v3"]}],
             "node": {"id": "{{library}}", "locality": {}, "metadata": {"x-consul-token": "{{token}}"} },
             "certificate_providers": {"consul": {"plugin_name": "file_watcher", "config": {
               "certificate_file": "{{_backends.Folder}}/caller.pem", "private_key_file": "{{_backends.Folder}}/caller-key.pem",
               "ca_certificate_file": "{{_backends.Folder}}/roots.pem", "refresh_interval": "60s"} } } }
            """);
        return program;
    }

    /// <summary>Registers a backend as an instance of a service, or changes that instance. The backend's name is also its tag.</summary>
    internal async Task RegisterAsync(string service, string backend, string status = "passing", int weight = 1) =>
        (await Server.PutAsync("/v1/catalog/register", $$"""
            {"Node": "node-{{backend}}", "Address": "127.0.0.1",
             "Service": {"ID": "{{service}}", "Service": "{{service}}", "Port": {{GetPort(backend)}}, "Tags": ["{{backend}}"],
                         "Weights": {"Passing": {{weight}}, "Warning": 1},
                         "Connect": {"Native": {{(backend == "tls" ? "true" : "false")}} } },
             "Check": {"CheckID": "{{service}}", "Name": "health", "ServiceID": "{{service}}", "Status": "{{status}}"} }
            """)).Expect(200);

    /// <summary>Writes a config entry. The fields are a JSON object.</summary>
    internal async Task ConfigureAsync(string kind, string name, string fields)
    {
        JsonNode entry = JsonNode.Parse(fields)!;
        entry["Kind"] = kind;
        entry["Name"] = name;
        (await Server.PutAsync("/v1/config", entry.ToJsonString())).Expect(200);
    }

    internal Task<string> CreateTokenAsync(string policy) => Cluster.CreateTokenAsync(policy, """
        service_prefix "" { policy = "read" }
        service "secret" { policy = "deny" }
        node_prefix "" { policy = "read" }
        """);

    public void Dispose()
    {
        if (_cluster.IsValueCreated) Cluster.Dispose();
    }

    private static int GetPort(string backend) => 9000 + Array.IndexOf(s_backends, backend);

    private async Task StartAsync()
    {
        await Cluster.StartAsync(
            1, static name => name == SecuredCluster.ClientName ? "ports { grpc = 8502 grpc_tls = 8503 }" : "connect { enabled = true }");
        _token = await CreateTokenAsync("caller");
        await ConfigureAsync("proxy-defaults", "global", """{"Config": {"protocol": "grpc"}}""");
        _backends = Cluster.AddProgram("backends");
        await Cluster.WaitAsync(() => SaveCertificateAsync("vault", "tls"), "the CA");
        await SaveCertificateAsync("caller", "caller");
        JsonElement roots = await Server.ReadAsync("/v1/agent/connect/ca/roots");
        _backends.WriteFile("roots.pem", roots.GetProperty("Roots")[0].GetProperty("RootCert").GetString()!);
        IEnumerable<string> addresses = s_backends.Select(static name => $"{name}=127.0.0.1:{GetPort(name)}");
        _backends.Start(["env", .. GrpcClient.NodeCommand("grpc_backends.js"), .. addresses]);
        await Cluster.WaitAsync(() => Task.FromResult(_backends.Log.Split("is listening").Length > s_backends.Length), "the backends");
    }

    private async Task<bool> SaveCertificateAsync(string service, string file)
    {
        JsonElement leaf = await Server.ReadAsync($"/v1/agent/connect/ca/leaf/{service}");
        _backends.WriteFile($"{file}.pem", leaf.GetProperty("CertPEM").GetString()!);
        _backends.WriteFile($"{file}-key.pem", leaf.GetProperty("PrivateKeyPEM").GetString()!);
        return true;
    }
}
