using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Consul.Fast.Tests.Harness;
using static Consul.Fast.Tests.Harness.DeltaClient;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>The requests that consul-k8s and consul-ecs send around a sidecar, according to their source code.</summary>
public sealed class KubernetesControlPlaneTests(DataplaneCluster cluster) : IClassFixture<DataplaneCluster>
{
    private const string Node = DataplaneCluster.Node;

    [Fact]
    public async Task Transparent_pod_logs_in_reaches_cluster_IPs_and_loses_its_stream_on_logout()
    {
        await cluster.PutAsync("config", """
            {"Kind":"proxy-defaults","Name":"global","Config":{"envoy_prometheus_bind_addr":"0.0.0.0:20200"},
             "TransparentProxy":{"OutboundListenerPort":15002}}
            """);
        await RegisterPodAsync("web", 11, """{"Paths":[{"ListenerPort":20400,"LocalPathPort":8080,"Path":"/ready"}]}""");
        await RegisterPodAsync("api", 12);
        Assert.True((await cluster.PutAsync("internal/service-virtual-ip", """{"Service":"api","ManualVIPs":["10.96.0.7"]}""")).GetProperty("Found").GetBoolean());
        await cluster.PutAsync("config", """{"Kind":"service-resolver","Name":"alias","Redirect":{"Service":"api"}}""");
        await cluster.PutAsync("internal/service-virtual-ip", """{"Service":"alias","ManualVIPs":["10.96.0.8"]}""");
        await cluster.PutAsync("config", """{"Kind":"service-intentions","Name":"*","Sources":[{"Name":"web","Action":"allow"}]}""");
        string token = await LogInAsync("default/web-1");

        // The init container builds its iptables rules from the merged registration.
        string pod = Filter("""Meta["pod-name"] == "web-1" and Meta["k8s-namespace"] == "default" """);
        JsonElement services = (await GetAsync($"catalog/node-services/{Node}?{pod}&merge-central-config=", token)).GetProperty("Services");
        Assert.Equal(2, services.GetArrayLength());
        JsonElement proxy = services.EnumerateArray().Single(static service => service.TryGetProperty("Kind", out _)).GetProperty("Proxy");
        Assert.Equal("0.0.0.0:20200", proxy.GetProperty("Config").GetProperty("envoy_prometheus_bind_addr").GetString());
        Assert.Equal(15002, proxy.GetProperty("TransparentProxy").GetProperty("OutboundListenerPort").GetInt32());

        const string Outbound = "outbound_listener:127.0.0.1:15002";
        using DeltaClient envoy = cluster.Connect("web-1-sidecar-proxy", token);
        await envoy.FollowAsync(() => Encoding.Latin1.GetString(envoy[Listeners][Outbound].Encoded) is var listener
            && listener.Contains("10.96.0.7", StringComparison.Ordinal) && listener.Contains("10.96.0.8", StringComparison.Ordinal));
        Assert.Equal(
            ["exposed_path_ready:127.0.0.11:20400", Outbound, "public_listener:127.0.0.11:20000"],
            envoy[Listeners].Keys.Order(StringComparer.Ordinal));

        const int Healthy = 1, Unhealthy = 2;
        Assert.Equal(Healthy, GetHealth());
        await cluster.PutAsync("catalog/register", $$"""
            {"Node":"{{Node}}","Address":"127.0.0.1","SkipNodeUpdate":true,"Check":{{FormatCheck("api-1-sidecar-proxy", "critical")}} }
            """);
        await envoy.FollowAsync(() => GetHealth() == Unhealthy);

        // The controller finds a pod's token by its description.
        JsonElement listed = Assert.Single((await GetAsync("acl/tokens?servicename=web")).EnumerateArray());
        Assert.Equal("""token created via login: {"pod":"default/web-1"}""", listed.GetProperty("Description").GetString());
        Assert.Equal("0", (await cluster.Grpc.CallAsync("acl.ACLService/Logout", Proto.Field(1, token), token)).Status);
        Assert.Equal("16: unauthenticated: ACL not found", await envoy.FollowToEndAsync());

        int GetHealth() => Proto.Number(
            Proto.Find(envoy[Endpoints].Values.Single(static one => one.Name.StartsWith("api.", StringComparison.Ordinal)).Encoded, 2, 2, 2).Single());
    }

    [Fact]
    public async Task Controllers_find_their_objects_and_create_the_auth_method_of_ECS()
    {
        const string Managed = """
            ServiceMeta["k8s-service-name"] == "shop" and ServiceMeta["k8s-namespace"] == "default" and ServiceMeta["managed-by"] == "consul-k8s-endpoints-controller"
            """;
        await RegisterPodAsync("shop", 21);
        Assert.Equal(
            ["shop", "shop-sidecar-proxy"], (await GetAsync($"catalog/services?{Filter(Managed)}")).EnumerateObject().Select(static one => one.Name));
        Assert.Single((await GetAsync($"catalog/service/shop?{Filter("NodeMeta[\"synthetic-node\"] == \"true\" and " + Managed)}")).EnumerateArray());
        Assert.Single((await GetAsync($"health/checks/shop?{Filter("ServiceID == `shop-1`")}")).EnumerateArray());
        Assert.DoesNotContain("\"ID\":\"shop", $"{await GetAsync("catalog/node-services/no-node-yet?merge-central-config=")}", StringComparison.Ordinal);
        foreach (string kind in (string[])["api-gateway", "http-route", "tcp-route", "inline-certificate", "jwt-provider"])
            Assert.Empty((await GetAsync($"config/{kind}")).EnumerateArray());

        // The method is only stored; nothing contacts AWS before a login.
        await cluster.PutAsync("acl/auth-method", """
            {"Name":"iam-ecs-service-token","Type":"aws-iam","Config":{"BoundIAMPrincipalARNs":["arn:aws:iam::123456789012:role/consul-ecs/*"],
             "EnableIAMEntityDetails":true,"IAMEntityTags":["consul.hashicorp.com.service-name"]}}
            """);
    }

    [Fact]
    public async Task DNS_queries_without_a_token_use_the_policy_that_the_Helm_chart_gives_the_anonymous_token()
    {
        await RegisterPodAsync("search", 31);
        string policy = await cluster.SetPolicyAsync("", """node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }""");
        await cluster.PutAsync("acl/token/00000000-0000-0000-0000-000000000002", $$"""{"Policies":[{"ID":"{{policy}}"}]}""");
        await Until.True(async () => await cluster.QueryDnsAsync("search.service.consul", DataplaneCluster.Udp, "") == (0, 1), "an answer");
    }

    private static string Filter(string expression) => $"filter={Uri.EscapeDataString(expression)}";

    private static string FormatCheck(string serviceId, string status) => $$"""
        {"CheckID":"default/{{serviceId}}","Name":"Kubernetes Readiness Check","Type":"kubernetes-readiness","Status":"{{status}}","ServiceID":"{{serviceId}}"}
        """;

    private async Task<JsonElement> GetAsync(string path, string token = "root") =>
        (await cluster.Leader.Api.Get($"/v1/{path}{(path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}token={token}")).Expect(200).Json;

    /// <summary>Registers the service <c>NAME-1</c> and its transparent sidecar, as the endpoints controller does.</summary>
    private async Task RegisterPodAsync(string name, int host, string expose = "{}")
    {
        await RegisterAsync($"{name}-1", $$""" "Service":"{{name}}","Port":8080 """);
        await RegisterAsync($"{name}-1-sidecar-proxy", $$"""
            "Kind":"connect-proxy","Service":"{{name}}-sidecar-proxy","Port":20000,
            "Proxy":{"DestinationServiceName":"{{name}}","DestinationServiceID":"{{name}}-1","LocalServicePort":8080,"Mode":"transparent","Expose":{{expose}} }
            """);

        Task RegisterAsync(string id, string members) => cluster.PutAsync("catalog/register", $$"""
            {"Node":"{{Node}}","Address":"127.0.0.1","NodeMeta":{"synthetic-node":"true"},"SkipNodeUpdate":true,"Check":{{FormatCheck(id, "passing")}},
             "Service":{"ID":"{{id}}","Address":"127.0.0.{{host}}",{{members}},
              "Meta":{"pod-name":"{{name}}-1","k8s-namespace":"default","k8s-service-name":"{{name}}","managed-by":"consul-k8s-endpoints-controller"} } }
            """);
    }

    /// <summary>Logs in as the service <c>web</c>, and returns the token's secret.</summary>
    private async Task<string> LogInAsync(string pod)
    {
        using RSA key = RSA.Create(2048);
        await GrpcTests.AddAuthMethodAsync(cluster.Leader, key);
        (string status, byte[]? reply) = await cluster.Grpc.CallAsync(
            "acl.ACLService/Login",
            [.. Proto.Field(1, "m"), .. Proto.Field(2, GrpcTests.Sign(key)), .. Proto.Field(3, [.. Proto.Field(1, "pod"), .. Proto.Field(2, pod)])]);
        Assert.Equal("0", status);
        return Proto.Text(reply!, 1, 2);
    }
}
