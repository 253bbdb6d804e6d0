using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Registers named ports with a client agent, and looks them up there.</summary>
public sealed class NamedPortTests
{
    private const string Definition = """
        service {
          name    = "web"
          address = "192.0.2.1"
          tags    = ["v1"]
          ports   = [{ name = "http", port = 8080, default = true }, { name = "Metrics", port = 9090 }, { name = "query", port = 7070 }]
        }
        """;

    [Fact]
    public async Task Port_out_of_range_causes_a_warning_and_gets_no_SRV_record()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = """{"service":{"name":"web","ports":[{"name":"a","port":80,"default":true},{"name":"b","port":70000}]}}""",
        });
        CommandResult registration = await agent.Run("services", "register", "-name=web", "-id=second", "-port=4294967377");
        AgentResponse external = await agent.Api.Put(
            "/v1/catalog/register", """{"Node":"n","Address":"192.0.2.1","Service":{"Service":"web","Port":-1}}""");

        Assert.Equal(0, registration.Exit);
        Assert.Contains("has the port 4294967377, which is not from 0 to 65535", registration.Error, StringComparison.Ordinal);
        Assert.Contains("has the port -1", external.Expect(200).Headers["X-Consul-Warning"], StringComparison.Ordinal);
        await Until.True(() => agent.Output.Text.Contains("has the port 70000", StringComparison.Ordinal), "the warning at startup");
        await Until.True(async () => (await agent.Api.Get("/v1/catalog/service/web")).Json.GetArrayLength() == 3, "all instances");
        Assert.Equal("80", Assert.Single((await DnsClient.QueryAsync(agent.DnsPort, "web.service.consul", "SRV")).Answers).Split(' ')[^2]);
        Assert.Empty((await DnsClient.QueryAsync(agent.DnsPort, "web.service.b.port.consul", "SRV")).Answers);
    }

    [Fact]
    public async Task Ports_reach_DNS_and_subscriptions_and_survive_a_crash()
    {
        using var cluster = new Cluster();
        Agent server = await cluster.ServerAsync("s1");
        // While the server restarts, the client may see it fail and drop it from its Serf snapshot.
        Agent client = await cluster.JoinedClientAsync("c1", server, $"-retry-join={server.LanAddress}");
        string file = Path.Combine(Leftovers.NewFolder("ports"), "web.hcl");
        await File.WriteAllTextAsync(file, Definition);
        Assert.Equal(0, (await client.Run("services", "register", file)).Exit);
        (await client.Api.Put("/v1/agent/service/register", """{"ID":"plain","Name":"web","Address":"192.0.2.2","Port":80}""")).Expect(200);
        await Until.True(async () => await LookUpAsync("web.service") == "80 8080", "both instances");

        (string Name, string Expected)[] lookups =
        [
            ("web.service.metrics.port", "9090"), ("web.service.http.port", "8080"), ("web.service.query.port", "7070"),
            ("v1.web.service.dc1.dc.metrics.port", "9090"), ("web.service.query.port.dc1.dc", "7070"), ("_web._tcp.metrics.port", "9090"),
            ("web.service.none.port", "NXDOMAIN"), ("web.service.http.port.metrics.port", "NXDOMAIN"), ("c1.node.http.port", "NXDOMAIN"),
            ("port", "NOERROR"), ("metrics.port", "NOERROR"), ("service.metrics.port", "NOERROR"),
        ];
        foreach ((string name, string expected) in lookups) Assert.Equal((name, expected), (name, await LookUpAsync(name)));
        Assert.Single((await DnsClient.QueryAsync(client.DnsPort, "web.service.metrics.port.consul", "A")).Answers);
        AgentResponse streamed = await client.Api.Get("/v1/health/service/web?index=1");
        Assert.Contains("""{"Name":"Metrics","Port":9090,"Default":false}""", streamed.Text, StringComparison.Ordinal);

        foreach (Agent agent in (Agent[])[server, client])
        {
            await agent.KillAsync();
            await agent.RestartAsync();
        }

        Assert.Contains("\"Metrics\"", (await client.Api.Get("/v1/agent/service/web")).Text, StringComparison.Ordinal);
        await Until.True(async () => await LookUpAsync("web.service.metrics.port") == "9090", "the restored ports");

        async Task<string> LookUpAsync(string name)
        {
            DnsMessage response = await DnsClient.QueryAsync(client.DnsPort, name + ".consul", "SRV");
            return response.Answers.Length == 0 ? response.Code
                : string.Join(' ', response.Answers.Select(static record => record.Split(' ')[^2]).Order(StringComparer.Ordinal));
        }
    }
}
