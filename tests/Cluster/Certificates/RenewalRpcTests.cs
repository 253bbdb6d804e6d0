using System.Reflection;
using System.Text.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Rpc;

namespace Consul.Fast.Cluster.Tests.Certificates;

/// <summary>The RPCs that a server serves without a client certificate are declared, audited and never limited.</summary>
public sealed class RenewalRpcTests
{
    private const string Token = "11111111-1111-1111-1111-111111111111";
    private const string Renewed = "renewed the agent's certificate";

    [Fact]
    public Task Every_method_of_both_registries_is_declared() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using var ca = new OperatorCa(cluster, "admin");
        (RpcRegistry secure, RpcRegistry insecure) = (await StartServerAsync(cluster, ca)).Server.Registries;
        Dictionary<string, ServiceMethod> declared = typeof(KvsMethods).Assembly.GetTypes()
            .Where(static type => type.Namespace == typeof(KvsMethods).Namespace && !type.ContainsGenericParameters)
            .SelectMany(static type => type.GetFields(BindingFlags.Static | BindingFlags.Public))
            .Select(static field => field.GetValue(null)).OfType<ServiceMethod>().ToDictionary(static method => method.Name);
        bool IsInsecure(RpcMethod method) => declared[method.Name].GetType().GetGenericTypeDefinition() == typeof(InsecureMethod<,>);

        Assert.All([.. secure.Methods, .. insecure.Methods], (RpcMethod method) => Assert.Contains(method.Name, declared));
        Assert.DoesNotContain(secure.Methods, IsInsecure);
        Assert.Equal(
            ["AutoConfig.InitialConfiguration", "AutoEncrypt.Sign", "AutoRenew.History", "AutoRenew.Join", "AutoRenew.Renew"],
            insecure.Methods.Select(static method => method.Name));
        Assert.All(insecure.Methods, method => Assert.True(IsInsecure(method), method.Name));
    });

    [Fact]
    public Task Signed_and_denied_renewals_are_audited() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using var ca = new OperatorCa(cluster, "admin");
        string audit = $$"""-hcl=audit { enabled = true sink "file" { path = "{{cluster.Directory}}/audit.json" } }""";
        ClusterAgent server = await StartServerAsync(cluster, ca, audit);
        ClusterAgent client = await StartClientAsync(cluster, ca, server);
        await cluster.UntilLoggedAsync(client, Renewed);
        (await client.Api.Put($"/v1/agent/token/agent?token={Token}", """{"Token":"anonymous"}""")).Expect(200);
        await cluster.UntilLoggedAsync(client, "Permission denied: the agent token needs node:write on its node");
        string accessor = (await server.Api.Get($"/v1/acl/token/self?token={Token}")).Json.GetProperty("AccessorID").GetString()!;
        await server.StopAsync();

        string text = await File.ReadAllTextAsync(Directory.GetFiles(cluster.Directory, "audit-*.json").Single());
        const string Objects = """[{"action":"renew","type":"certificate","name":"c1"}]""";
        Assert.Equal(
            [("success", accessor, Objects), ("denied", "00000000-0000-0000-0000-000000000002", Objects)],
            text.Split('\n').Where(static line => line.Contains("AutoRenew.", StringComparison.Ordinal)).Select(Describe).Distinct());
        Assert.DoesNotContain(Token, text, StringComparison.Ordinal);

        (string?, string?, string) Describe(string line)
        {
            var logged = JsonElement.Parse(line);
            Assert.Equal("AutoRenew.Renew", logged.GetProperty("operation").GetString());
            Assert.StartsWith($"{client.Address}:", logged.GetProperty("client").GetString(), StringComparison.Ordinal);
            return (logged.GetProperty("outcome").GetString(), logged.GetProperty("accessor").GetString(), $"{logged.GetProperty("objects")}");
        }
    });

    [Fact]
    public Task Request_limits_do_not_prevent_a_renewal() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using var ca = new OperatorCa(cluster, "admin");
        ClusterAgent server = await StartServerAsync(
            cluster, ca, """-hcl=limits { request_limits { mode = "enforcing" read_rate = 0.001 write_rate = 0.001 } }""");
        ClusterAgent client = await StartClientAsync(cluster, ca, server);
        await cluster.UntilAsync(async () => (await server.Api.Get($"/v1/kv/k?token={Token}")).Status is 429 or 503, "reads to be limited");
        await cluster.UntilAsync(async () => (await server.Api.Put($"/v1/kv/k?token={Token}")).Status is 429 or 503, "writes to be limited");
        await cluster.UntilLoggedAsync(client, Renewed, times: 3);
    });

    [Fact]
    public Task Server_renews_without_a_quorum() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using var ca = new OperatorCa(cluster, "admin");
        ClusterAgent server = await StartServerAsync(cluster, ca, "-bootstrap-expect=3");
        await cluster.UntilLoggedAsync(server, Renewed, times: 2);
        Assert.False(await server.Api.HasLeader());
    });

    private static Task<ClusterAgent> StartServerAsync(VirtualCluster cluster, OperatorCa ca, params string[] flags) => StartAsync(
        ca, cluster.Add("s1", ["-server", "-bootstrap-expect=1", """-hcl=auto_renew { lifetime = "1m" }""", .. flags]));

    private static Task<ClusterAgent> StartClientAsync(VirtualCluster cluster, OperatorCa ca, ClusterAgent server) =>
        StartAsync(ca, cluster.Add("c1", $"-retry-join={server.Address}"));

    private static async Task<ClusterAgent> StartAsync(OperatorCa ca, ClusterAgent agent)
    {
        ca.Configure(agent);
        agent.Flags.Add($$"""
            -hcl=acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Token}}" agent = "{{Token}}" } }
            """);
        await agent.StartAsync();
        return agent;
    }
}
