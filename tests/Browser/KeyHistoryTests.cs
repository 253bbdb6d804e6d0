namespace Consul.Fast.Browser.Tests;

/// <summary>The history panel of a key.</summary>
[Collection(StageCollection.Name)]
public sealed class KeyHistoryTests(Stage stage)
{
    [BrowserFact]
    public async Task Deleted_key_is_restored_from_its_history_and_the_restore_can_be_undone()
    {
        (await stage.Agent.Api.Put("/v1/operator/kv-history/versioned/")).Expect(200);
        await stage.Keys(("versioned/one", "good"));
        (await stage.Agent.Api.Delete("/v1/kv/versioned/one")).Expect(200);
        await using Tab tab = await stage.OpenAsync("dc1/kv/versioned/one/edit");
        tab.Expected = "404";
        await tab.Sees("No such key");
        await tab.Click("History");
        await tab.Click("Compare");
        await tab.Click("Restore this version");
        await tab.Sees("Restored versioned/one");
        await tab.SeesNot("No such key");
        Assert.Equal("good", (await stage.Agent.Api.Get("/v1/kv/versioned/one?raw")).Text);
        await tab.Click("Undo");
        await tab.Sees("Undone");
        (await stage.Agent.Api.Get("/v1/kv/versioned/one")).Expect(404);
    }

    [BrowserFact]
    public async Task Key_without_a_rule_says_how_to_enable_history()
    {
        await using Tab tab = await stage.OpenAsync("dc1/kv/motd/edit");
        tab.Expected = "400";
        await tab.Click("History");
        await tab.Sees("No history is recorded for this key");
    }
}
