using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>Every screen that summarizes access shows the sources in cluster peers, apart from the local services of their names.</summary>
[Collection(StageCollection.Name)]
public sealed class PeerIntentionTests(Stage stage)
{
    private const string Sources = """
        {"Name":"*","Action":"deny"},{"Name":"reporting","Action":"deny"},{"Name":"reporting","Peer":"west","Action":"allow"}
        """;

    [BrowserFact]
    public async Task Source_in_a_peer_is_listed_and_outlasts_changes_to_the_local_one()
    {
        using Agent agent = await StartAsync();
        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        await tab.GoAsync($"http://{agent.HttpAddress}/ui/dc1/intentions/default:reporting:default:cache");
        await tab.Sees("No other local service may call cache");
        Assert.Equal(["reporting may not call cache"], await tab.Texts(".value h2"));

        await tab.Run("document.querySelector('.row[href$=\"peer=west\"]').click()");
        await tab.Sees("To change a peer's access");
        await tab.Press("e");
        Assert.Equal(["reporting from peer west may call cache"], await tab.Texts(".value h2"));
        Assert.Empty(await tab.Texts(".value button"));

        await tab.Move("dc1/intentions/default:reporting:default:cache");
        await tab.Click("Delete");
        await tab.Sees("Removed: reporting may not call cache");
        Assert.Equal(["reporting from peer west may call cache", "No other local service may call cache"], await tab.Texts(".rules .said"));
    }

    [BrowserFact]
    public async Task Service_tabs_apply_precedence_within_each_cluster()
    {
        using Agent agent = await StartAsync();
        await WriteAsync(agent, "*", """{"Name":"cache","Peer":"west","Action":"allow"},{"Name":"reporting","Peer":"west","Action":"deny"}""");
        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        await tab.GoAsync($"http://{agent.HttpAddress}/ui/dc1/services/cache/intentions");
        await tab.Sees("Inbound intentions");
        Assert.Equal(
            ["reporting from peer west may call cache", "cache from peer west may call any other service"],
            await tab.Texts("[data-effect=allow] a"));
        Assert.Equal(["reporting from peer west may call no other service"], await tab.Texts("[data-effect=overridden] a"));
        Assert.Empty(await tab.Texts(".rules-of > section:nth-child(2) li"));

        await tab.Click("Topology");
        await tab.Sees("Downstreams");
        Assert.Equal(["reporting from peer west", "cache from peer west"], await tab.Texts(".downstreams li.allow p:first-child"));
        await WriteAsync(agent, "cache", Sources + """,{"Name":"*","Peer":"west","Action":"deny"}""");
        await tab.Sees("Any other service");
        Assert.Equal(["reporting from peer west"], await tab.Texts(".downstreams li.allow p:first-child"));
        await tab.Click("View intention");
        await tab.Sees("all of the peer's services that no other intention names");
    }

    private static async Task<Agent> StartAsync()
    {
        Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"api_version":"1.21","ports":{"grpc_tls":-1},"ui_config":{"enabled":true}}""" });
        (await agent.Api.Put("/v1/catalog/register", """{"Node":"n2","Address":"192.0.2.1","Service":{"Service":"cache"}}""")).Expect(200);
        await WriteAsync(agent, "cache", Sources);
        return agent;
    }

    private static Task WriteAsync(Agent agent, string name, string sources) => Until.True(
        async () => (await agent.Api.Put("/v1/config", $$"""{"Kind":"service-intentions","Name":"{{name}}","Sources":[{{sources}}]}""")).Status == 200,
        "intentions to become writable");
}
