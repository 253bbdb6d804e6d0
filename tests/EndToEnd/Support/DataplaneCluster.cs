using System.Text;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A leader and a read replica with default-deny ACLs. Writes go to the leader, and only the replica has a gRPC port.</summary>
public sealed class DataplaneCluster : IAsyncLifetime, IDisposable
{
    internal const string Node = "worker-1-virtual";

    /// <summary>The protocols of <c>DNSService</c>.</summary>
    internal const int Tcp = 1, Udp = 2;

    private const string Common = """
        "connect":{"enabled":true},"acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"root","agent":"root"}}
        """;

    private readonly int _port = Ports.Free();
    private ServerGroup _group = null!;

    internal Agent Leader => _group.Running[0];

    internal Agent Replica => _group.Running[1];

    internal GrpcClient Grpc { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        _group = await ServerGroup.FoundAsync(1, Common);
        Agent replica = _group.Launch("s2", $$"""{{Common}},"read_replica":true,"ports":{"grpc":{{_port}}}""");
        Grpc = new GrpcClient(_port);
        await Cluster.Running(replica);
        await Until.True(
            async () => (await replica.Api.Get("/v1/connect/ca/roots?stale")).Text.Contains("BEGIN CERTIFICATE", StringComparison.Ordinal),
            "the replica has the CA roots");

        // Idle proxies raise the stream limit, so that the tests may open several streams for one proxy.
        for (int i = 0; i < 8; i++) await RegisterAsync(Leader, "idle", i);
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return default;
    }

    public void Dispose()
    {
        Grpc?.Dispose();
        _group?.Dispose();
    }

    /// <summary>Registers a sidecar as consul-k8s does. Its ID is <c>SERVICE-NUMBER</c>, and its port is the number plus one.</summary>
    /// <param name="proxy">Further members of <c>Proxy</c>, each with a leading comma.</param>
    internal static async Task RegisterAsync(Agent server, string service, int number = 0, string proxy = "", string node = Node) =>
        (await server.Api.Put("/v1/catalog/register?token=root", $$"""
            {"Node":"{{node}}","Address":"127.0.0.1","SkipNodeUpdate":true,"NodeMeta":{"synthetic-node":"true"},
             "Service":{"Kind":"connect-proxy","ID":"{{service}}-{{number}}",
             "Service":"{{service}}-sidecar-proxy","Address":"127.0.0.2","Port":{{number + 1}},
             "Proxy":{"DestinationServiceName":"{{service}}","LocalServicePort":8080{{proxy}} } } }
            """)).Expect(200);

    internal DeltaClient Connect(string proxyId, string token, string node = Node) =>
        new(new AdsTarget(_port) { Token = token }, proxyId) { NodeName = node, ReadAgentLog = () => Replica.Output.Text };

    /// <summary>Waits until the replica has applied every write that has been acknowledged.</summary>
    internal async Task WaitForReplicaAsync()
    {
        string key = $"kv/{Guid.NewGuid()}";
        await PutAsync(key, "");
        await Until.True(async () => (await Replica.Api.Get($"/v1/{key}?stale&token=root")).Status == 200, "the replica has caught up");
    }

    /// <summary>Relays a query for A records, as consul-dataplane does.</summary>
    internal async Task<(int Code, int Answers)> QueryDnsAsync(string name, int protocol, string token, bool hasEdns = false)
    {
        IEnumerable<byte> labels = name.Split('.').SelectMany(static label => Encoding.ASCII.GetBytes(label).Prepend((byte)label.Length));
        byte[] edns = hasEdns ? [0, 0, 41, 16, 0, 0, 0, 0, 0, 0, 0] : [];
        byte[] query = [0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, hasEdns ? (byte)1 : (byte)0, .. labels, 0, 0, 1, 0, 1, .. edns];
        (_, byte[]? reply) = await Grpc.CallAsync("dns.DNSService/Query", [.. Proto.Field(1, query), .. Proto.Field(2, protocol)], token);
        byte[] response = Proto.Find(reply!, 1).Single();
        return (response[3] & 15, response[7]);
    }

    internal async Task<JsonElement> PutAsync(string path, string body)
    {
        AgentResponse response = await Leader.Api.Put($"/v1/{path}?token=root", body);
        response.Expect(200);
        return response.Json;
    }

    /// <summary>Creates a token with the identity of a service, and returns its secret.</summary>
    internal async Task<string> CreateIdentityAsync(string service) =>
        (await PutAsync("acl/token", $$"""{"ServiceIdentities":[{"ServiceName":"{{service}}"}]}""")).GetProperty("SecretID").GetString()!;

    /// <summary>Creates a policy and a token with that policy.</summary>
    internal async Task<(string Secret, string Policy)> GrantAsync(string rules)
    {
        string policy = await SetPolicyAsync("", rules);
        return ((await PutAsync("acl/token", $$"""{"Policies":[{"ID":"{{policy}}"}]}""")).GetProperty("SecretID").GetString()!, policy);
    }

    /// <param name="id">Empty for a new policy.</param>
    internal async Task<string> SetPolicyAsync(string id, string rules) =>
        (await PutAsync($"acl/policy/{id}".TrimEnd('/'), JsonSerializer.Serialize(new { Name = $"p{Guid.NewGuid():N}", Rules = rules })))
        .GetProperty("ID").GetString()!;

    internal async Task DeleteTokenAsync(string secret)
    {
        string accessor = (await Leader.Api.Get($"/v1/acl/token/self?token={secret}")).Json.GetProperty("AccessorID").GetString()!;
        (await Leader.Api.Delete($"/v1/acl/token/{accessor}?token=root")).Expect(200);
    }
}
