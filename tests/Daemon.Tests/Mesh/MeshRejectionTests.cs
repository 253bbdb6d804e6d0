using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>
/// Checks that exactly the same mesh requests fail as in Consul, either because ACLs deny them or because Connect is disabled.
/// </summary>
public sealed partial class MeshRejectionTests
{
    /// <summary>Paths covered by other tests, such as those for certificates and discovery chains.</summary>
    private static readonly string[] s_elsewhere =
        ["/v1/connect/ca/", "/v1/agent/connect/ca/", "/v1/discovery-chain/", "/v1/acl/", "/v1/agent/service/"];

    [Fact]
    public async Task Token_permissions_match_Consul()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        await agent.Server.MigrateIntentionsAsync();
        await RegisterAsync(agent, "web", """{"DestinationType":"service","DestinationName":"db","LocalBindPort":9191}""");
        await RegisterAsync(agent, "db", "");
        var request = new FederationStateRequest
        {
            Op = FederationStateRequest.Upsert,
            State = new FederationState { Datacenter = "dc1", UpdatedAt = GoTime.From(DateTime.UtcNow) },
        };
        await agent.ProposeAsync(CommandType.FederationState, request, FederationStateRequestCodec.Write);
        var secrets = new Dictionary<string, string>();
        string rules = "";
        int requestCount = 0;
        foreach (MeshExchange recorded in MeshExchange.Read("http-acl"))
        {
            if (recorded.Target == "/v1/acl/policy") rules = Text(recorded.Body!, "Rules");
            if (recorded.Target == "/v1/acl/token") secrets.Add(Text(recorded.Response, "SecretID"), await agent.SecretAsync(rules));
            if (IsElsewhere(recorded)) continue;
            string? secret = recorded.Token is null ? null : secrets.GetValueOrDefault(recorded.Token, agent.Manager);
            AssertSame(recorded, await agent.SendAsync(recorded.Method, recorded.Target, recorded.Body, secret));
            requestCount++;
        }

        Assert.Equal(53, requestCount);
    }

    [Fact]
    public async Task Intentions_are_unavailable_when_connect_is_disabled()
    {
        var routing = new PrimaryRouting(isEnabled: false, "dc1", "dc1", static () => false);
        await using TestServer server = await TestServer.StartAsync(routing: routing);
        int requestCount = 0;
        foreach (MeshExchange recorded in MeshExchange.Read("http-connect-disabled"))
        {
            // No leader routines run in this test, so no federation state has been published.
            if (IsElsewhere(recorded) || recorded.Target == "/v1/internal/federation-states") continue;
            AssertSame(recorded, await server.SendAsync(
                new HttpMethod(recorded.Method), recorded.Target, recorded.Body is null ? null : Encoding.UTF8.GetBytes(recorded.Body)));
            requestCount++;
        }

        Assert.Equal(16, requestCount);
    }

    private static bool IsElsewhere(MeshExchange recorded) =>
        s_elsewhere.Any(start => recorded.Target.StartsWith(start, StringComparison.Ordinal));

    private static void AssertSame(MeshExchange recorded, Reply reply)
    {
        string location = $"{recorded.Location} {recorded.Note} {recorded.Method} {recorded.Target}: ";
        Assert.Equal(location + recorded.Status + Lasting(recorded.Response), location + reply.Status + Lasting(reply.Body));
    }

    /// <summary>Registers a service and its sidecar proxy on one node, as the node's agent would.</summary>
    private static async Task RegisterAsync(GuardedAgent agent, string name, string upstreams)
    {
        string id = name + "1", proxy = id + "-sidecar-proxy";
        await agent.ManageAsync("PUT", "/v1/catalog/register", $$$"""
            {"Node":"s1","Address":"127.0.160.4","Check":{"CheckID":"serfHealth","Status":"passing"},
             "Service":{"ID":"{{{id}}}","Service":"{{{name}}}","Port":7001}}
            """);
        await agent.ManageAsync("PUT", "/v1/catalog/register", $$$"""
            {"Node":"s1","Address":"127.0.160.4","Check":{"CheckID":"service:{{{proxy}}}","ServiceID":"{{{proxy}}}","Status":"passing"},
             "Service":{"Kind":"connect-proxy","ID":"{{{proxy}}}","Service":"{{{name}}}-sidecar-proxy","Port":21000,
              "Proxy":{"DestinationServiceName":"{{{name}}}","DestinationServiceID":"{{{id}}}","Upstreams":[{{{upstreams}}}]}} }
            """);
    }

    private static string Text(string json, string name) => JsonElement.Parse(json).GetProperty(name).GetString()!;

    private static string Lasting(string body) => IsTransient().Replace(body, "…");

    [GeneratedRegex("""(?<="(Create|Modify|PrimaryModify|)Index":)\d+|(?<="UpdatedAt":")[^"]*""")]
    private static partial Regex IsTransient();
}
