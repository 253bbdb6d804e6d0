using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>The web UI says what is down, where, and since when.</summary>
[Collection(StageCollection.Name)]
public sealed class OutageTests(Stage stage)
{
    private const string Time = @"(\d{4}-\d\d-\d\d )?\d\d:\d\d";

    [BrowserFact]
    public async Task Outages_are_ranked_located_and_dated()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { NodeName = "server-1", Config = """{"ui_config":{"enabled":true}}""" });
        await Until.True(async () => (await agent.Api.Get("/v1/operator/autopilot/health")).Status == 200, "autopilot to report healthy");
        // Takes a sample, so that the server observes the start of the following failures.
        (await agent.Api.Get("/v1/internal/ui/outages")).Expect(200);
        foreach (string node in (string[])["a", "b", "c"])
        {
            await RegisterAsync(agent, "payments", node, "critical");
            await RegisterAsync(agent, "api", node, "passing");
        }

        await RegisterAsync(agent, "search", "a", "passing");
        await RegisterAsync(agent, "search", "c", "passing");
        await RegisterAsync(agent, "db", "a", "warning");
        await RegisterAsync(agent, "cache", "a", "passing");
        (await agent.Api.Put("/v1/catalog/register", """{"Node":"c","Address":"10.0.0.1","Check":{"Name":"disk","Status":"critical"}}""")).Expect(200);

        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        await tab.GoAsync($"http://{agent.HttpAddress}/ui/");
        await tab.Sees("1 service is down and 3 services are degraded");
        await tab.Sees("since ");
        Assert.Collection(
            await tab.Texts(".problems li"),
            static row => Assert.Matches($"^payments is down 0 of 3 healthy; node c is failing; critical on a and b since {Time}$", row),
            static row => Assert.Matches($"^Node c is failing Affects payments, search, and api since {Time}$", row),
            static row => Assert.StartsWith("search is degraded 1 of 2 healthy; node c is failing", row, StringComparison.Ordinal),
            static row => Assert.StartsWith("api is degraded 2 of 3 healthy", row, StringComparison.Ordinal),
            static row => Assert.StartsWith("db is degraded 0 of 1 passing; 1 instance with a warning", row, StringComparison.Ordinal));

        await tab.Click("Services");
        await tab.Sees("cache");
        Assert.Equal(["payments", "search", "api", "db", "cache", "consul"], await tab.Texts(".row .name"));
        Assert.Equal(["Down", "Degraded", "Degraded", "Degraded", "Healthy", "Healthy"], await tab.Texts(".row .status"));
        await tab.Click("1 down");
        await tab.SeesNot("search");

        // Consul's URLs select services by their worst check.
        await tab.Move("dc1/services?status=critical");
        await tab.Sees("search");
        Assert.Equal(["payments", "search", "api"], await tab.Texts(".row .name"));

        await RegisterAsync(agent, "payments", "a", "passing");
        await tab.Click("payments");
        await tab.Sees("1 of 3 healthy");
        await tab.Sees("Degraded since ");
    }

    [BrowserTheory]
    [InlineData(200, false, @"^since 2001-\d\d-\d\d \d\d:\d\d$")]
    [InlineData(200, true, "^since before .*2001")]
    [InlineData(404, false, "^$")]
    public async Task Start_of_an_outage_comes_from_the_server_or_is_omitted(int status, bool beganEarlier, string expected)
    {
        long age = (long)(DateTimeOffset.UtcNow - new DateTimeOffset(2001, 6, 15, 12, 0, 0, TimeSpan.Zero)).TotalMilliseconds;
        string report = JsonSerializer.Serialize(new { Services = new[] { new { Name = "web", Status = "degraded", Age = age, BeganEarlier = beganEarlier } } });
        using Proxy proxy = stage.NewProxy();
        proxy.Handler = request => request.Url!.Segments[^1] == "outages" ? new FakeResponse(status, report) : null;
        await using Tab tab = await stage.OpenAsync("", proxy);
        tab.Expected = "404";
        await tab.Sees("web is degraded");
        await tab.Until("performance.getEntriesByType('resource').some(each => each.name.endsWith('/outages'))", "the outage report");
        await tab.Until(
            $"/{expected}/.test([...document.querySelectorAll('.problems li')].find(row => row.innerText.startsWith('web ')).lastChild.innerText)", expected);
    }

    [BrowserFact]
    public async Task Service_shows_the_full_output_of_its_failing_checks()
    {
        string output = string.Join('\n', Enumerable.Range(1, 60).Select(static line => $"line {line}"));
        await stage.Register("verbose", "verbose-1", "node-7", "warning", output);
        await using Tab tab = await stage.OpenAsync("dc1/services/verbose");
        await tab.Sees(output);
        Assert.True(await tab.EvaluateAsync<bool>("document.querySelector('.output').scrollHeight <= document.querySelector('.output').clientHeight"));
    }

    [BrowserFact]
    public async Task Charts_have_axes_and_describe_only_the_local_datacenter()
    {
        using Agent remote = await Agent.StartAsync(new AgentOptions { NodeName = "far-1", Config = """{"datacenter":"dc2"}""" });
        using Agent local = await Agent.StartAsync(new AgentOptions { NodeName = "near-1", Config = """{"ui_config":{"enabled":true}}""" });
        (await local.Api.Put($"/v1/agent/join/127.0.0.1:{remote.WanPort}?wan=1", "")).Expect(200);
        await Until.True(async () => (await local.Api.Get("/v1/operator/autopilot/health?dc=dc2")).Status == 200, "dc2 to be reachable and healthy");
        using var proxy = new Proxy($"http://{local.HttpAddress}");
        const string Sample = "\"Memory\":1,\"LogIndex\":0,\"ChecksWarning\":0,\"ChecksCritical\":0";
        proxy.Handler = static request => request.Url!.Segments[^1] == "history"
            ? new FakeResponse(200, $$"""[{"Time":1000000,"Requests":10,{{Sample}}},{"Time":1600000,"Requests":37,{{Sample}}}]""") : null;
        await using Tab tab = await stage.OpenAsync("", proxy);
        await tab.Sees("HTTP requests per second");
        Assert.Equal(["0", "20", "40"], await tab.Texts("line-plot:first-child .value-tick"));
        Assert.All(await tab.Texts("line-plot:first-child .time-tick"), static tick => Assert.Matches($"^{Time}$", tick));

        await tab.Choose("Datacenter", "dc2");
        await tab.Sees("far-1 is the leader");
        await tab.Sees("Activity charts and outage times for dc2 are available in the web UI of its own servers.");
        Assert.Empty(await tab.Texts("line-plot"));
    }

    [BrowserFact]
    public async Task Product_and_version_of_each_agent_are_shown()
    {
        string version = (await stage.Agent.Api.Get("/v1/agent/self")).Json.GetProperty("Stats").GetProperty("build").GetProperty("version_consul_fast").GetString()!;
        JsonArray members = JsonNode.Parse((await stage.Agent.Api.Get("/v1/agent/members")).Text)!.AsArray();
        members.Add(JsonNode.Parse("""{"Name":"node-1","Addr":"10.0.0.1","Status":1,"Tags":{"role":"node","dc":"dc1","build":"1.9.5:3c1c2267"}}"""));
        using Proxy proxy = stage.NewProxy();
        proxy.Handler = request => request.Url!.Segments[^1] == "members" ? new FakeResponse(200, members.ToJsonString()) : null;
        await using Tab tab = await stage.OpenAsync("", proxy);
        await tab.Sees($"2 agents running: 1 on Consul.Fast {version} and 1 on Consul 1.9.5.");
        // The sidebar has no space for the commit of a development build.
        Assert.Equal([$"Consul.Fast Version {Regex.Replace(version, @"-dev\..*", "-dev")}"], await tab.Texts(".brand"));
        Assert.Equal([$"Consul.Fast {version}"], await tab.Texts(".servers tbody td:last-child"));
        await tab.Click("Nodes");
        await tab.Sees("Consul 1.9.5");
        await tab.Click("server-1");
        await tab.Sees($"· Consul.Fast {version}");
    }

    private static async Task RegisterAsync(Agent agent, string service, string node, string status) => (await agent.Api.Put(
        "/v1/catalog/register",
        $$"""
        {"Node":"{{node}}","Address":"10.0.0.1","Service":{"Service":"{{service}}"},
         "Check":{"CheckID":"{{service}}","Name":"health","ServiceID":"{{service}}","Status":"{{status}}"} }
        """)).Expect(200);
}
