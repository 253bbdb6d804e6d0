using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>
/// A server under test, with ACLs. It plays one of the <see cref="RecordedClusters"/>, and names its peer after the other.
/// </summary>
/// <param name="side">The name of its own cluster, such as <c>east</c>.</param>
internal sealed class PeeredServer(VirtualCluster cluster, ClusterAgent agent, string side)
{
    public const string ManagementToken = "11111111-2222-3333-4444-555555555555";
    public const int PlaintextPort = 8502, TlsPort = 8503;

    public ClusterAgent Agent => agent;

    public Api Api => agent.Api;

    public string Side => side;

    public string Peer => side == "east" ? "west" : "east";

    public string TlsAddress => $"{agent.Address}:{TlsPort}";

    /// <summary>Returns the flags of any agent in a cluster. Requests without a token have all permissions.</summary>
    public static string[] CreateFlags(string side) =>
    [
        $"-datacenter=dc-{side}", "-api-version=1.21", $"-hcl=primary_datacenter = \"dc-{side}\" performance {{ raft_multiplier = 1 }}",
        """-hcl=acl { enabled = true default_policy = "deny" }""",
        $$"""-hcl=acl { tokens { agent = "{{ManagementToken}}" default = "{{ManagementToken}}" } }""",
    ];

    public static async Task<PeeredServer> StartAsync(VirtualCluster cluster, string side, params string[] flags) =>
        (await StartAsync(cluster, side, [cluster.Add(side, flags)]))[0];

    /// <summary>Starts the hosts as the servers of one cluster, and waits until they can accept peerings.</summary>
    public static async Task<PeeredServer[]> StartAsync(VirtualCluster cluster, string side, ClusterAgent[] hosts)
    {
        foreach (ClusterAgent host in hosts)
        {
            host.Flags.InsertRange(0,
            [
                .. CreateFlags(side), "-server", $"-bootstrap-expect={hosts.Length}", $"-client={host.Address}", "-retry-interval=1s",
                .. hosts.Where(other => other != host).Select(static other => $"-retry-join={other.Address}"),
                $$"""-hcl=acl { tokens { initial_management = "{{ManagementToken}}" } } ports { grpc = {{PlaintextPort}} }""",
            ]);
            await host.StartAsync();
        }

        PeeredServer[] servers = [.. hosts.Select(host => new PeeredServer(cluster, host, side))];
        foreach (PeeredServer server in servers) await server.UntilReadyAsync(hosts.Length);
        return servers;
    }

    /// <summary>Returns a dialer on a host of its own.</summary>
    public ScriptedDialer CreateDialer()
    {
        MemoryHost host = cluster.Network.AddHost(new IPAddress([10, 0, 2, 1]), cluster.Time);
        return new ScriptedDialer(async address => (await host.ConnectAsync(address, null, default)).OpenStream(), cluster.Time);
    }

    /// <summary>Kills the server, starts it again, and waits until it is ready.</summary>
    public async Task RestartAsync()
    {
        await agent.KillAsync();
        await agent.StartAsync();
        await UntilReadyAsync(servers: 1);
    }

    public Task<AgentResponse> SendAsync(string method, string path, object? body = null) =>
        Api.Send(new HttpMethod(method), path, body is null ? null : JsonSerializer.SerializeToUtf8Bytes(body));

    public async Task<AgentResponse> WriteAsync(string method, string path, object? body = null) =>
        (await SendAsync(method, path, body)).Expect(200);

    public async Task<JsonNode> ReadAsync(string path) => JsonNode.Parse((await Api.Get(path)).Expect(200).Body)!;

    public Task<JsonNode> ReadPeeringAsync() => ReadAsync($"/v1/peering/{Peer}");

    public async Task<string?> ReadStateAsync() => (string?)(await ReadPeeringAsync())["State"];

    public async Task<string> ReadTrustDomainAsync() => (string)(await ReadAsync("/v1/connect/ca/roots"))["TrustDomain"]!;

    /// <summary>Returns the mesh roots in order. Each ends with a line break.</summary>
    public async Task<string[]> ReadRootsAsync(bool isOnlyActive = false) =>
    [
        .. (await ReadAsync("/v1/connect/ca/roots"))["Roots"]!.AsArray().Where(root => !isOnlyActive || (bool)root!["Active"]!)
            .Select(static root => $"{root!["RootCert"]}".Trim() + "\n").Order(StringComparer.Ordinal),
    ];

    /// <summary>Returns the IDs of a service's imported instances.</summary>
    public async Task<string[]> ReadImportedAsync(string service) =>
        [.. (await ReadAsync($"/v1/health/service/{service}?peer={Peer}")).AsArray().Select(static row => $"{row!["Service"]!["ID"]}")];

    public Task ExportAsync(params string[] names) => WriteAsync("PUT", "/v1/config", new
    {
        Kind = "exported-services",
        Name = "default",
        Services = names.Select(name => new { Name = name, Consumers = new[] { new { Peer } } }),
    });

    public async Task<ScriptedToken> GenerateTokenAsync(string? peer = null)
    {
        AgentResponse response = await WriteAsync("POST", "/v1/peering/token", new { PeerName = peer ?? Peer });
        return ScriptedToken.Decode(response.Json.GetProperty("PeeringToken").GetString()!);
    }

    public Task<AgentResponse> EstablishAsync(ScriptedToken token, string? peer = null) =>
        SendAsync("POST", "/v1/peering/establish", new { PeerName = peer ?? Peer, PeeringToken = token.Encode() });

    public Task RotateCaAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return WriteAsync(
            "PUT", "/v1/connect/ca/configuration", new { Provider = "consul", Config = new { PrivateKey = key.ExportECPrivateKeyPem() } });
    }

    /// <summary>Sends a DNS query over gRPC, because the DNS listeners need the real network.</summary>
    public async Task<DnsMessage> QueryDnsAsync(string name, string type)
    {
        const int Tcp = 1;
        using var call =
            new OutgoingPeerCall(await agent.ConnectAsync(PlaintextPort, default), "server", "/hashicorp.consul.dns.DNSService/Query");
        (string status, byte[] reply) =
            await call.InvokeAsync([.. Proto.Field(1, DnsMessage.Query(name, type, payload: 4096)), .. Proto.Field(2, Tcp)]);
        Assert.Equal("0: ", status);
        return DnsMessage.Parse(Proto.Find(reply, 1).Single());
    }

    private async Task UntilReadyAsync(int servers)
    {
        await cluster.UntilAsync(
            async () => await Api.Get("/v1/catalog/service/consul") is { Status: 200 } list && list.Json.GetArrayLength() == servers
                && (await Api.Get("/v1/connect/ca/roots")).Text.Contains("BEGIN CERTIFICATE", StringComparison.Ordinal),
            $"{agent} to be ready");
        await cluster.SettleAsync();
    }
}
