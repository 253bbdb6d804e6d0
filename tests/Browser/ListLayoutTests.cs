using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>What the rows of the lists show, also in a window of half a screen.</summary>
[Collection(StageCollection.Name)]
public sealed class ListLayoutTests(Stage stage)
{
    private const string CutTexts = """
        [...document.querySelectorAll('.row, .row span, td, .problems span, .brand small')]
            .filter(each => each.scrollWidth > each.clientWidth + 1 || each.scrollHeight > each.clientHeight + 1).map(each => each.innerText)
        """;

    [BrowserFact]
    public async Task Gateways_are_marked_and_found_by_their_kind()
    {
        await using Tab tab = await stage.OpenAsync("dc1/services");
        foreach ((string name, string kind) in new[] { ("door", "ingress gateway"), ("exit", "terminating gateway") })
        {
            await tab.Type("Search services", kind);
            await Until.True(async () => await tab.Texts(".services .titled") is [var row] && row == $"{name} {kind}", kind);
        }
    }

    [BrowserFact]
    public async Task Causes_tags_and_versions_are_whole_at_900_pixels()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"ui_config":{"enabled":true}}""" });
        for (int i = 1; i <= 3; i++)
        {
            (await agent.Api.Put("/v1/catalog/register", $$"""
                {"Node":"worker-east-{{i}}","Address":"192.0.2.10{{i}}",
                 "Service":{"Service":"payment-processor","Port":8443,"Tags":["production","v2.14.1","team-checkout","traefik.enable=true","canary"]},
                 "Check":{"Name":"HTTP readiness probe on port 8443","ServiceID":"payment-processor","Status":"critical"} }
                """)).Expect(200);
        }

        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        await tab.Resize(900, 700);
        (string Path, string Text)[] screens =
            [("services", "worker-east-3"), ("services/payment-processor", "8443 critical"), ("nodes", "Consul.Fast "), ("overview", "Consul.Fast ")];
        foreach ((string path, string text) in screens)
        {
            await tab.GoAsync($"http://{agent.HttpAddress}/ui/dc1/{path}");
            await tab.Until($"document.querySelector('row-list, .servers')?.innerText.includes('{text}')", text);
            Assert.Empty(await tab.EvaluateAsync<string[]>(CutTexts));
        }
    }
}
