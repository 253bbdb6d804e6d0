using System.Text.Json;

namespace Consul.Fast.Browser.Tests;

/// <summary>Errors name a cause and a remedy, and the screens offer the next step.</summary>
[Collection(StageCollection.Name)]
public sealed class ExplanationTests(Stage stage)
{
    private const string Unknown = "The change may or may not have been applied. ";
    private const string Unchanged = "Nothing was changed: ";

    [BrowserTheory]
    [InlineData(500, "rpc error making call: rpc error making call: EOF", Unknown + "A server stopped responding to the agent.")]
    [InlineData(500, "raft apply failed: leadership lost while committing log", Unknown + "The leader changed")]
    [InlineData(504, "<html>Gateway Timeout</html>", Unknown + "The agent is not responding.")]
    [InlineData(500, "rpc error getting client: failed to get conn: EOF", Unchanged + "The agent cannot connect to a server.")]
    [InlineData(500, "rpc error making call: No cluster leader", Unchanged + "The cluster has no leader.")]
    [InlineData(500, "rpc error making call: expected RBRACE got: EOF", Unchanged + "expected RBRACE got: EOF")]
    [InlineData(500, "rpc error making call: invalid name \"EOF\"", Unchanged + "invalid name \"EOF\"")]
    [InlineData(429, "", Unchanged + "The agent or a server has reached a request limit.")]
    public async Task Failed_write_states_its_cause_and_whether_it_may_be_applied(int status, string body, string expected)
    {
        using Proxy proxy = stage.NewProxy();
        proxy.Handler = request => request.HttpMethod == "PUT" ? new FakeResponse(status, body) : null;
        await using Tab tab = await stage.OpenAsync("dc1/intentions/create?source=never&destination=written", proxy);
        tab.Expected = "Failed to load resource";
        await tab.Click("Save");
        await tab.Sees(expected);
    }

    [BrowserTheory]
    [InlineData("""{"Action":"allow","HTTP":{"PathPrefix":"/"}}""", "Permissions need HTTP, but \"plain\" uses \"tcp\". Set Protocol")]
    [InlineData("""{"Action":"allow","HTTP":{"Path":"/"}}""", "Permission 1: HTTP.Path is not a known field.")]
    [InlineData("""{"Action":{"a":1}}""", "Permission 1: Action has the wrong JSON type.")]
    [InlineData("""{"Action":"allow"}""", "Permission 1: HTTP is required")]
    public async Task Invalid_permission_is_explained_without_the_terms_of_Go(string permission, string expected)
    {
        await using Tab tab = await stage.OpenAsync("dc1/intentions/create?source=web&destination=plain");
        tab.Expected = "Failed to load resource";
        await tab.Choose("Action", "some");
        await tab.Type("rules", $"[{permission}]");
        await tab.Click("Save");
        await tab.Sees(Unchanged + expected);
    }

    [BrowserFact]
    public async Task New_intention_describes_a_pair_with_permissions()
    {
        (await stage.Agent.Api.Put("/v1/config", """{"Kind":"service-defaults","Name":"portal","Protocol":"http"}""")).Expect(200);
        await stage.Intend("*", "portal", """{"Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/public"}}]}""");
        await using Tab tab = await stage.OpenAsync("dc1/intentions/create?source=guest&destination=portal");
        await tab.Sees("Currently guest may send some requests to portal.");
        await stage.Intend("guest", "portal", """{"Action":"deny"}""");
        await tab.Sees("Currently guest may not call portal.");
        await tab.Click("Open the existing intention");
        await tab.Sees("Precedence");
    }

    [BrowserFact]
    public async Task Topology_can_deny_an_allowed_connection()
    {
        await stage.Register("caller", "caller-1", "node-8", "passing", "");
        await stage.Register("callee", "callee-1", "node-8", "passing", "");
        (await stage.Agent.Api.Put("/v1/catalog/register", """
            {"Node":"node-8","Address":"10.0.0.1","Service":{"Kind":"connect-proxy","Service":"caller-proxy","Port":1,
             "Proxy":{"DestinationServiceName":"caller","Upstreams":[{"DestinationName":"callee","LocalBindPort":2}]}}}
            """)).Expect(200);
        await using Tab tab = await stage.OpenAsync("dc1/services/caller/topology");
        await tab.Click("Add intention");
        await tab.Sees("Currently caller may call callee.");
        await tab.Click("Save");
        await tab.Sees("Saved: caller may not call callee");
    }

    [BrowserFact]
    public async Task Phone_shows_the_instances_and_the_reason_for_maintenance_below_long_tags()
    {
        string[] tags = [.. Enumerable.Range(0, 12).Select(static i => $"traefik.http.routers.tagged-{i}.rule=Host(`tagged-{i}.internal.example.com`)")];
        (await stage.Agent.Api.Put("/v1/agent/service/register", JsonSerializer.Serialize(new { Name = "tagged", Tags = tags }))).Expect(200);
        (await stage.Agent.Api.Put("/v1/agent/service/maintenance/tagged?enable=true&reason=new+disks", "")).Expect(200);
        await using Tab tab = await stage.OpenAsync("dc1/services/tagged");
        await tab.Resize(375, 667);
        await tab.Sees("in maintenance");
        await tab.Until(
            """
            [document.querySelector('.row'), document.querySelector('.failing-checks li > :last-child')].every(each => {
                const box = each.getBoundingClientRect();
                return each.innerText.includes('new disks') && each.contains(document.elementFromPoint(box.x + 5, box.bottom - 5));
            })
            """,
            "the instance and its failing check to be visible");
        (await stage.Agent.Api.Put("/v1/agent/service/deregister/tagged", "")).Expect(200);
    }
}
