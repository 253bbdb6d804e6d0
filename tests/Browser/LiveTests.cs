using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>While the frame says "Live", every screen is current and agrees with the others.</summary>
[Collection(StageCollection.Name)]
public sealed class LiveTests(Stage stage)
{
    [BrowserFact]
    public async Task Frozen_agent_is_noticed_before_the_blocking_query_ends()
    {
        using Agent agent = await StartAgentAsync();
        await using Tab tab = await OpenAsync(agent, "dc1/services");
        await Until.True(() => tab.Waiting == 1, "the blocking query");
        agent.Send(Signal.Stop);
        await tab.Sees("The agent has not responded since");
        await tab.SeesNot("Live");
        agent.Send(Signal.Continue);
        await tab.Sees("Live");
    }

    [BrowserFact]
    public async Task Failing_query_is_reported_although_the_agent_responds_to_others()
    {
        using Proxy proxy = stage.NewProxy();
        await using Tab tab = await stage.OpenAsync("dc1/services/web/topology", proxy);
        tab.Expected = "500";
        await tab.Sees("Upstreams");
        proxy.Handler = static request => request.RawUrl!.Contains("health/service", StringComparison.Ordinal) ? new FakeResponse(500, "broken") : null;
        await tab.Sees("What you see may be out of date: broken");
        await tab.SeesNot("Live");
        proxy.Handler = static _ => null;
        await tab.Sees("Live");
    }

    [BrowserFact]
    public async Task Leader_tag_and_datacenter_list_refresh()
    {
        using Proxy proxy = stage.NewProxy();
        proxy.Handler = static request => request.Url!.Segments[^1] switch
        {
            "datacenters" => new FakeResponse(500, "broken"),
            "state" => new FakeResponse(200, """{"Servers":{"a":{"Name":"server-1","Status":"voter"}}}"""),
            _ => null,
        };
        await using Tab tab = await stage.OpenAsync("dc1/nodes?filter=server-1", proxy);
        tab.Expected = "500";
        await tab.Until("document.querySelector('.row .tag')?.innerText === 'server'", "a follower");
        proxy.Handler = static request => request.Url!.Segments[^1] == "datacenters" ? new FakeResponse(200, """["dc1","dc2"]""") : null;
        await tab.Until("document.querySelector('.row .tag')?.innerText === 'leader'", "the new leader");
        await tab.Until("document.querySelectorAll('.dc option').length === 2", "both datacenters");
    }

    [BrowserFact]
    public async Task Sessions_and_the_header_above_the_topology_refresh()
    {
        await stage.Register("moving", "moving-1", "node-8", "passing", "");
        await using Tab service = await stage.OpenAsync("dc1/services/moving/topology");
        await using Tab node = await stage.OpenAsync("dc1/nodes/server-1/lock-sessions");
        await service.Sees("Upstreams");
        await service.Sees("1 of 1 healthy");
        await node.Until("/Sessions\\s+\\d/.test(document.querySelector('main').innerText)", "the sessions");
        await stage.Register("moving", "moving-2", "node-8", "passing", "");
        (await stage.Agent.Api.Put("/v1/session/create", """{"Name":"latecomer"}""")).Expect(200);
        await service.Sees("2 of 2 healthy");
        await node.Sees("latecomer");
        await node.Click("Destroy");
        await node.Click("Destroy session");
        await node.Until("!document.querySelector('main').innerText.includes('latecomer')", "the session to disappear");
    }

    [BrowserFact]
    public async Task Failing_sidecar_degrades_its_service_on_every_screen()
    {
        using Agent agent = await StartAgentAsync();
        await RegisterAsync(agent, """ "Service":{"Service":"shop"},"Check":{"Name":"alive","ServiceID":"shop","Status":"passing"} """);
        await RegisterAsync(agent, """ "Service":{"Service":"edge","Kind":"ingress-gateway","Port":443} """);
        (await agent.Api.Put("/v1/config", """{"Kind":"ingress-gateway","Name":"edge","Listeners":[{"Port":80,"Services":[{"Name":"shop"}]}]}""")).Expect(200);
        await using Tab tab = await OpenAsync(agent, "dc1/services/shop");
        await tab.Sees("Healthy");
        await RegisterAsync(agent, """
            "Service":{"Service":"shop-proxy","Kind":"connect-proxy","Port":1,"Proxy":{"DestinationServiceName":"shop","DestinationServiceID":"shop"}},
            "Check":{"Name":"listening","ServiceID":"shop-proxy","Status":"critical","Output":"connection refused"}
            """);
        await tab.Sees("a sidecar proxy is failing");
        await tab.Sees("sidecar: listening critical");
        await tab.Sees("connection refused");
        Assert.Equal(["Degraded"], await tab.Texts(".health .status"));
        foreach (string screen in (string[])["services/shop/instances/a/shop", "nodes/a/service-instances", "services?filter=shop", "services/edge/upstreams"])
        {
            await tab.Move($"dc1/{screen}");
            await tab.Until(
                "[...document.querySelectorAll('h1, .row')].some(each => /^shop(\\s|$)/.test(each.innerText.trim()) && each.querySelector('.sign.warning'))", screen);
        }

        await tab.Click("Overview");
        await tab.Sees("shop is degraded");
    }

    [BrowserFact]
    public async Task Overview_reports_a_critical_node_without_services()
    {
        using Agent agent = await StartAgentAsync();
        await using Tab tab = await OpenAsync(agent, "");
        await tab.Sees("No outages");
        await RegisterAsync(agent, """ "Check":{"Name":"disk","Status":"critical"} """);
        await tab.Sees("1 node is failing");
        await tab.Sees("disk is critical");
    }

    [BrowserFact]
    public async Task Address_determines_the_datacenter()
    {
        using Proxy proxy = stage.NewProxy();
        proxy.Handler = static request => request.Url!.Segments[^1] == "datacenters" ? new FakeResponse(200, """["dc1","dc2"]""") : null;
        await using Tab tab = await stage.OpenAsync("", proxy);
        tab.Expected = "500";
        await tab.Choose("Datacenter", "dc2");
        await tab.Sees("Unknown datacenter");
        await tab.Run("history.back()");
        await tab.Sees("server-1 is the leader");
        await tab.Choose("Datacenter", "dc2");
        await tab.Click("Settings");
        await tab.GoAsync(await tab.EvaluateAsync<string>("location.href"));
        await tab.Until("document.querySelector('.dc select')?.value === 'dc2'", "dc2 after the reload");
    }

    private static async Task<Agent> StartAgentAsync()
    {
        Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"connect":{"enabled":true},"ui_config":{"enabled":true}}""" });
        await Until.True(async () => (await agent.Api.Get("/v1/operator/autopilot/health")).Status == 200, "autopilot to report healthy");
        return agent;
    }

    private static async Task RegisterAsync(Agent agent, string fields) =>
        (await agent.Api.Put("/v1/catalog/register", $$"""{"Node":"a","Address":"10.0.0.1",{{fields}}}""")).Expect(200);

    private async Task<Tab> OpenAsync(Agent agent, string path)
    {
        Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        await tab.GoAsync($"http://{agent.HttpAddress}/ui/{path}");
        return tab;
    }
}
