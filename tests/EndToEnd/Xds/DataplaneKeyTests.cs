using System.Text;
using System.Text.RegularExpressions;
using Consul.Fast.Tests.Harness;
using static Consul.Fast.Tests.Harness.DeltaClient;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A server shares each service's private key among its streams. No stream gets a key that its own token may not have.</summary>
public sealed partial class DataplaneKeyTests(DataplaneCluster cluster) : IClassFixture<DataplaneCluster>
{
    private const string Denied = "7: permission denied";

    [Fact]
    public async Task Proxy_that_keeps_changing_its_service_gives_each_token_only_its_own_key()
    {
        string[] services = ["left", "right"];
        List<(string Token, string Key)> callers = [];
        foreach (string service in services)
        {
            await DataplaneCluster.RegisterAsync(cluster.Leader, service);
            string token = await cluster.CreateIdentityAsync(service);
            using DeltaClient own = cluster.Connect($"{service}-0", token);
            await own.FollowAsync();
            callers.Add((token, Assert.Single(GetReceivedKeys(own))));
        }

        for (int i = 0; i < 10; i++)
        {
            (string token, string key) = callers[i % 2];
            await RegisterAsync("swing", services[i % 2]);
            await cluster.WaitForReplicaAsync();
            using DeltaClient served = cluster.Connect("swing", token);
            await served.FollowAsync();

            // This stream is authorized while the registration changes.
            using DeltaClient starting = cluster.Connect("swing", token);
            Task<string[]> statuses = Task.WhenAll(served.FollowToEndAsync(), starting.FollowToEndAsync());
            await RegisterAsync("swing", services[(i + 1) % 2]);
            Assert.Equal([Denied, Denied], await statuses);
            Assert.Equal([key], GetReceivedKeys(served).Union(GetReceivedKeys(starting)));
        }
    }

    [Fact]
    public async Task Retained_resources_need_the_permission_of_their_own_service()
    {
        (string token, string policy) = await cluster.GrantAsync(Write("first") + Write("second"));
        await RegisterAsync("moved", "first");
        using DeltaClient proxy = cluster.Connect("moved", token);
        await proxy.FollowAsync();
        await RegisterAsync("moved", "second", """{"envoy_local_cluster_json":"{"}""");
        await Until.True(() => cluster.Replica.Output.Contains("keeping the last resources"), "the warning");
        await cluster.SetPolicyAsync(policy, Write("second"));
        Assert.Equal(Denied, await proxy.FollowToEndAsync());
    }

    [Fact]
    public async Task Terminating_gateway_has_the_keys_only_of_the_services_that_its_token_may_write()
    {
        await cluster.PutAsync("config", """{"Kind":"terminating-gateway","Name":"egress","Services":[{"Name":"legacy"}]}""");
        await cluster.PutAsync("catalog/register", $$"""
            {"Node":"{{DataplaneCluster.Node}}","Address":"127.0.0.1","SkipNodeUpdate":true,"Service":{"Kind":"terminating-gateway","Service":"egress","Port":8443} }
            """);
        string rules = Write("egress") + """ service_prefix "" { policy = "read" } node_prefix "" { policy = "read" } """;
        (string token, string policy) = await cluster.GrantAsync(rules + Write("legacy"));
        using DeltaClient holder = cluster.Connect("egress", "root"), gateway = cluster.Connect("egress", token);
        await holder.FollowAsync(() => GetHeldKeys(holder).Any());
        await gateway.FollowAsync(() => GetHeldKeys(gateway).Any());
        Assert.Equal(GetHeldKeys(holder), GetHeldKeys(gateway));
        Assert.Equal("default:0.0.0.0:8443", Assert.Single(gateway[Listeners].Keys));

        await cluster.SetPolicyAsync(policy, rules);
        await gateway.FollowAsync(() => !GetHeldKeys(gateway).Any());
        foreach (string secret in (string[])[token, await cluster.CreateIdentityAsync("egress")])
        {
            using DeltaClient restricted = cluster.Connect("egress", secret);
            await restricted.FollowAsync();
            Assert.Empty(GetReceivedKeys(restricted));
        }
    }

    private static string Write(string service) => $$""" service "{{service}}" { policy = "write" } """;

    private static IEnumerable<string> GetHeldKeys(DeltaClient proxy) => FindKeys(proxy[Listeners].Values);

    private static IEnumerable<string> GetReceivedKeys(DeltaClient proxy) => FindKeys(proxy.Updates.SelectMany(static update => update.Resources));

    private static IEnumerable<string> FindKeys(IEnumerable<DeltaResource> resources) =>
        resources.SelectMany(static one => PrivateKey().Matches(Encoding.Latin1.GetString(one.Encoded))).Select(static match => match.Value).Distinct();

    [GeneratedRegex("BEGIN EC PRIVATE KEY-----[^-]+")]
    private static partial Regex PrivateKey();

    private async Task RegisterAsync(string proxyId, string service, string config = "{}") => await cluster.PutAsync("catalog/register", $$"""
        {"Node":"{{DataplaneCluster.Node}}","Address":"127.0.0.1","SkipNodeUpdate":true,
         "Service":{"Kind":"connect-proxy","ID":"{{proxyId}}","Service":"proxy","Port":1,"Proxy":{"DestinationServiceName":"{{service}}","Config":{{config}} } } }
        """);
}
