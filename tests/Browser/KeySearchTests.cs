namespace Consul.Fast.Browser.Tests;

/// <summary>A search covers all keys, or says what it left out.</summary>
[Collection(StageCollection.Name)]
public sealed class KeySearchTests(Stage stage)
{
    [BrowserFact]
    public async Task Search_in_a_large_folder_covers_the_keys_that_are_not_loaded()
    {
        await stage.Agent.FillAsync("wide/k", 2100);
        await stage.Keys(("wide/sub/k0099", ""), ("wide/z099/x", ""));
        await using Tab tab = await stage.OpenAsync("dc1/kv/wide/?filter=099");
        await tab.Sees("14 found");
        await tab.SeesNot("so far");
        Assert.Equal(["k1099", "k2099", "z099/"], (await tab.Texts(".row .name"))[^3..]);
        await tab.Click("k0990");
        await tab.Sees("wide/k0990");
        Assert.Equal("?filter=099", await tab.EvaluateAsync<string>("location.search"));
        await tab.Type("Search keys", "k");
        await tab.Sees("The first 1\u2009000 matches");
        await tab.Press("Ctrl+k");
        await tab.Type("Go to", "wide/k");
        await tab.Sees("More keys match.");
        await tab.Type("Go to", "wide/k2099");
        await tab.Sees("wide/k2099");
        await tab.SeesNot("More keys match.");
    }

    [BrowserFact]
    public async Task Failed_search_is_not_reported_as_no_match()
    {
        using Proxy proxy = stage.NewProxy();
        proxy.Handler = static request => request.QueryString["contains"] is not null || request.Url!.Segments[^1] == "services"
            ? new FakeResponse(500, "out of order") : null;
        await using Tab tab = await stage.OpenAsync("dc1/kv/?filter=port&in=below", proxy);
        tab.Expected = "500";
        await tab.Sees("The search failed");
        await tab.Press("Ctrl+k");
        await tab.Type("Go to", "web");
        await tab.Sees("Could not search services and keys. out of order");
        await tab.SeesNot("No matches");
        await tab.Press("Escape");
        await tab.Press("Escape");
        proxy.Handler = static _ => null;
        await tab.Click("Search again");
        await tab.Sees("config/web/port");
    }
}
