using System.Globalization;
using System.Text.Json;
using Consul.Fast.Cluster.Tests.Certificates;

namespace Consul.Fast.Cluster.Tests.Groups;

/// <summary>
/// The datacenters <c>ams</c>, <c>fra</c> and <c>nyc</c> with TLS and ACLs, each with one server, and a client agent in <c>ams</c>. Each
/// datacenter has an instance of <c>web</c>, with the same node name and service ID.
/// </summary>
internal sealed class Federation
{
    public const string Root = "11111111-1111-1111-1111-111111111111";
    public const string ReadRules = """node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }""";

    private static readonly string[] s_datacenters = ["ams", "fra", "nyc"];

    private Federation(VirtualCluster cluster, OperatorCa ca)
    {
        Cluster = cluster;
        ClusterAgent[] servers = [.. s_datacenters.Select(name => cluster.Add($"{name}-server", "-server", "-bootstrap-expect=1"))];
        (Ams, Fra, Nyc) = (servers[0], servers[1], servers[2]);
        Client = cluster.Add("ams-client", $"-retry-join={Ams.Address}", "-retry-interval=1s");
        foreach (ClusterAgent agent in cluster.Agents)
        {
            string datacenter = agent.Name[..3];
            ca.Configure(agent, datacenter);
            agent.Flags.Add($$"""
                -hcl=datacenter = "{{datacenter}}"
                primary_datacenter = "ams"
                translate_wan_addrs = true
                datacenter_groups { eu = ["fra", "ams"] global = ["*"] }
                dns_config { service_ttl { "*" = "5s" } }
                telemetry { prometheus_retention_time = "24h" }
                acl { enabled = true default_policy = "deny" enable_token_replication = true tokens { agent = "{{Root}}" } }
                """);
        }

        Ams.Flags.Add($$"""-hcl=acl { tokens { initial_management = "{{Root}}" } }""");
        foreach (ClusterAgent server in servers[1..])
        {
            server.Flags.AddRange(
                $"-retry-join-wan={Ams.Address}", "-retry-interval-wan=1s", $$"""-hcl=acl { tokens { replication = "{{Root}}" } }""");
        }
    }

    public VirtualCluster Cluster { get; }

    public ClusterAgent Ams { get; }

    public ClusterAgent Fra { get; }

    public ClusterAgent Nyc { get; }

    public ClusterAgent Client { get; }

    /// <summary>A global token that reads all nodes and services.</summary>
    public string Reader { get; private set; } = "";

    public static Task RunAsync(Func<Federation, Task> test) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using var ca = new OperatorCa(cluster, "admin");
        var federation = new Federation(cluster, ca);
        foreach (ClusterAgent agent in cluster.Agents) await agent.StartAsync();
        foreach (string datacenter in s_datacenters)
        {
            await cluster.UntilAsync(
                async () => (await federation.Client.Api.Get($"/v1/acl/tokens?dc={datacenter}&token={Root}")).Status == 200,
                $"{datacenter} to accept the management token");
            await federation.RegisterAsync(datacenter, "web");
        }

        federation.Reader = (await federation.CreateTokenAsync(ReadRules)).Secret;
        await test(federation);
    });

    /// <summary>Returns the datacenters of the instances in a response of the health or catalog API.</summary>
    public static string ListDatacenters(AgentResponse response) => string.Join(' ', response.Expect(200).Json.EnumerateArray()
        .Select(static row => (row.TryGetProperty("Service", out _) ? row.GetProperty("Node") : row).GetProperty("Datacenter").GetString()));

    /// <summary>Registers an instance at 10.N.0.1, whose WAN address is 192.0.2.N. N counts the datacenters from 1.</summary>
    public async Task RegisterAsync(string datacenter, string service, string status = "passing")
    {
        int number = Array.IndexOf(s_datacenters, datacenter) + 1;
        (await Cluster.Agents[number - 1].Api.Put($"/v1/catalog/register?token={Root}", $$"""
            {"Node": "app", "Address": "10.{{number}}.0.1", "TaggedAddresses": {"wan": "192.0.2.{{number}}"},
             "Service": {"Service": "{{service}}", "Port": 80, "Tags": ["http", "{{datacenter}}"]},
             "Check": {"Name": "{{service}}", "ServiceID": "{{service}}", "Status": "{{status}}"} }
            """)).Expect(200);
    }

    /// <summary>Creates a token with a policy of its own, and waits until it is replicated.</summary>
    /// <param name="datacenters">Those in which the policy applies; null for all.</param>
    public async Task<(string Accessor, string Secret)> CreateTokenAsync(string rules, string[]? datacenters = null, bool isLocal = false)
    {
        string name = $"policy-{Guid.NewGuid()}";
        string policy = JsonSerializer.Serialize(new { Name = name, Rules = rules, Datacenters = datacenters });
        (await Ams.Api.Put($"/v1/acl/policy?token={Root}", policy)).Expect(200);
        string body = JsonSerializer.Serialize(new { Policies = new[] { new { Name = name } }, Local = isLocal });
        JsonElement token = (await Ams.Api.Put($"/v1/acl/token?token={Root}", body)).Expect(200).Json;
        string accessor = token.GetProperty("AccessorID").GetString()!;
        foreach (ClusterAgent server in isLocal ? Array.Empty<ClusterAgent>() : [Fra, Nyc])
        {
            await Cluster.UntilAsync(
                async () => (await server.Api.Get($"/v1/acl/tokens?token={Root}")).Text.Split(name).Length > 1, $"{server} to have the token");
        }

        return (accessor, token.GetProperty("SecretID").GetString()!);
    }

    /// <summary>Sends a request to the client agent.</summary>
    /// <param name="token">Null for <see cref="Reader"/>.</param>
    public Task<AgentResponse> GetAsync(string path, string? token = null) => Client.Api.Get($"{path}&token={token ?? Reader}");

    public Task<DnsMessage> ResolveAsync(string name, string type = "A") => Client.QueryDnsAsync(name, type, Reader);

    /// <summary>Returns the sum of the counters whose line contains all the given texts.</summary>
    public static async Task<double> CountAsync(ClusterAgent agent, params string[] texts) =>
        (await agent.Api.Get($"/v1/agent/metrics?format=prometheus&token={Root}")).Expect(200).Text.Split('\n')
            .Where(line => !line.StartsWith('#') && texts.All(text => line.Contains(text, StringComparison.Ordinal)))
            .Sum(static line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));

    /// <summary>Returns the findings of <c>doctor</c> on the client agent.</summary>
    public async Task<string> DiagnoseAsync() =>
        (await Client.Api.Get($"/v1/internal/ui/findings?token={Root}")).Expect(200).Json.GetProperty("Findings").GetRawText();

    /// <summary>Adds or replaces groups on the client agent.</summary>
    public async Task ReloadAsync(string groups)
    {
        Client.Flags.Add($"-hcl=datacenter_groups {{ {groups} }}");
        (await Client.Api.Put($"/v1/agent/reload?token={Root}")).Expect(200);
    }

    /// <summary>Fails if a lookup takes more than a second.</summary>
    public async Task<T> WithinSecondAsync<T>(Func<Task<T>> lookup)
    {
        TimeSpan start = Cluster.Elapsed;
        T result = await lookup();
        Assert.InRange(Cluster.Elapsed - start, TimeSpan.Zero, TimeSpan.FromSeconds(1));
        return result;
    }
}
