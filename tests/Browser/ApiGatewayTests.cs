using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>The routes of an API gateway, and their statuses.</summary>
[Collection(StageCollection.Name)]
public sealed class ApiGatewayTests(Stage stage)
{
    [BrowserFact]
    public async Task Listeners_and_routes_are_shown_with_their_current_status()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"connect":{"enabled":true},"ui_config":{"enabled":true}}""" });
        (await agent.Api.Put("/v1/catalog/register", """{"Node":"edge-1","Address":"10.0.0.1","Service":{"Kind":"api-gateway","Service":"edge"}}""")).Expect(200);
        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        await tab.GoAsync($"http://{agent.HttpAddress}/ui/dc1/services/edge");
        await tab.Click("Routes");
        await tab.Sees("This gateway has no api-gateway config entry");

        await WriteAsync(
            """{"Kind":"service-defaults","Name":"shop","Protocol":"http"}""",
            """{"Kind":"service-defaults","Name":"shop-next","Protocol":"http"}""",
            """
            {"Kind":"api-gateway","Name":"edge","Listeners":[{"Name":"web","Port":8080,"Protocol":"http"},{"Name":"raw","Port":5432,"Protocol":"tcp"},
             {"Name":"tls","Port":8443,"Protocol":"http","Hostname":"*.example.com","TLS":{"Certificates":[{"Name":"site"}]}}]}
            """,
            """
            {"Kind":"http-route","Name":"shop","Parents":[{"Name":"edge","SectionName":"web"},{"Name":"edge","SectionName":"tls"}],"Hostnames":["shop.example.com"],
             "Rules":[{"Matches":[{"Method":"POST","Path":{"Match":"prefix","Value":"/cart"},"Headers":[{"Match":"present","Name":"x-beta"}]}],
                       "Services":[{"Name":"shop","Weight":3},{"Name":"shop-next","Weight":1}]},{"Services":[{"Name":"shop"}]}]}
            """,
            """{"Kind":"http-route","Name":"elsewhere","Parents":[{"Name":"other"}]}""",
            """{"Kind":"http-route","Name":"reports","Parents":[{"Name":"edge"}],"Rules":[{"Services":[{"Name":"db"}]}]}""",
            """{"Kind":"tcp-route","Name":"db","Parents":[{"Name":"edge"}],"Services":[{"Name":"db"}]}""");
        await SeesStatusesAsync("web Valid,raw Valid,tls Closed,reports Not accepted,shop Partly bound,db Bound");
        await tab.Sees("InvalidCertificateRef: certificate \"site\" not found");
        await tab.Sees("InvalidDiscoveryChain: route protocol does not match");
        await tab.Sees("POST /cart…, header x-beta is present → shop 75 %, shop-next 25 %");
        await AccessibilityTests.CheckAsync(tab, "API gateway");

        // This change touches neither the gateway's entry nor its status.
        await WriteAsync("""{"Kind":"service-defaults","Name":"db","Protocol":"http"}""");
        await SeesStatusesAsync("web Valid,raw Valid,tls Closed,reports Bound,shop Partly bound,db Not accepted");
        Assert.DoesNotContain(tab.Requests, static request => request.Contains("certificate", StringComparison.Ordinal));

        async Task WriteAsync(params string[] entries)
        {
            foreach (string entry in entries) (await agent.Api.Put("/v1/config", entry)).Expect(200);
        }

        Task SeesStatusesAsync(string expected) => tab.Until(
            $"[...document.querySelectorAll('.api-gateway h3')].map(each => each.innerText.replaceAll('\\n', ' ')).join() === '{expected}'", expected);
    }
}
