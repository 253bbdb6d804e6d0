using System.Text;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>Intentions can be viewed and edited, and concurrent changes are not overwritten.</summary>
[Collection(StageCollection.Name)]
public sealed class IntentionTests(Stage stage)
{
    [BrowserFact]
    public async Task Intention_is_created_updated_and_undone()
    {
        await using Tab tab = await stage.OpenAsync("dc1/intentions");
        await tab.Click("New intention");
        await tab.Type("Source", "batch");
        await tab.Type("Destination", "store");
        await tab.Sees("Currently batch may call store.");
        await Choose(tab, "deny");
        await tab.Click("Save");
        await tab.Sees("Saved: batch may not call store");
        Assert.False(await IsAllowed("batch", "store"));
        await tab.Click("Edit");
        await Choose(tab, "allow");
        await tab.Click("Save");
        await tab.Sees("Saved: batch may call store");
        Assert.True(await IsAllowed("batch", "store"));
        await tab.Click("Undo");
        await tab.Sees("Undone");
        Assert.False(await IsAllowed("batch", "store"));
        await tab.Sees("batch may not call store");
        await tab.Click("Delete");
        await tab.Sees("Removed: batch may not call store");
        Assert.True(await IsAllowed("batch", "store"));
        await tab.Click("Undo");
        await tab.Sees("Undone");
        Assert.False(await IsAllowed("batch", "store"));
    }

    [BrowserFact]
    public async Task Concurrent_change_is_shown_and_not_overwritten()
    {
        await stage.Intend("one", "two", """{"Action":"allow"}""");
        await using Tab tab = await stage.OpenAsync("dc1/intentions/default:one:default:two");
        await tab.Click("Edit");
        await tab.Type("description", "mine");
        await stage.Intend("one", "two", """{"Action":"deny"}""");
        await tab.Sees("Another client changed this intention while you were editing: one may not call two.");
        Assert.True(await tab.EvaluateAsync<bool>("document.querySelector('.value .main').disabled"));
        // The draft survives navigation and remembers its base version.
        await tab.Click("Nodes");
        await tab.Move("dc1/intentions/default:one:default:two");
        await tab.Click("Keep my changes");
        await tab.Click("Save");
        await tab.Sees("Saved: one may call two");
        Assert.True(await IsAllowed("one", "two"));
        Assert.Equal("mine", (await Stored("one", "two")).GetProperty("Description").GetString());
    }

    [BrowserFact]
    public async Task Denied_upstream_is_shown_in_the_topology_and_can_be_allowed()
    {
        await stage.Register("cache", "cache-1", "node-2", "passing", "");
        await stage.Intend("*", "cache", """{"Action":"deny"}""");
        await using Tab tab = await stage.OpenAsync("dc1/services/web/topology");
        await tab.Click("Add intention");
        await tab.Sees("Currently web may not call cache.");
        await tab.Click("Save");
        await tab.Sees("Saved: web may call cache");
        await tab.GoAsync(stage.Root + "dc1/services/web/topology");
        await tab.Sees("Upstreams");
        await tab.SeesNot("Deny");
        // Changes by other clients appear automatically, through a single blocking query.
        await stage.Intend("web", "cache", """{"Action":"deny"}""");
        await tab.Sees("Deny");
        Assert.Equal(["allow", "deny"], await tab.EvaluateAsync<string[]>("[...document.querySelectorAll('.upstreams .lines path')].map(line => line.classList[0])"));
        await Until.True(() => tab.Waiting == 1, "exactly one blocking query");
        await tab.Click("Edit intention");
        await tab.Sees("web may not call cache");
    }

    [BrowserFact]
    public async Task Denied_source_is_not_listed_among_the_allowed()
    {
        await stage.Register("vault", "vault-1", "node-8", "passing", "");
        await stage.Intend("friend", "vault", """{"Action":"allow"}""");
        await stage.Intend("stranger", "vault", """{"Action":"deny"}""");
        await stage.Intend("stranger", "*", """{"Action":"allow"}""");
        await using Tab tab = await stage.OpenAsync("dc1/services/vault/intentions");
        await tab.Sees("Connections that match no intention are allowed");
        const string Inbound = ".rules-of > section:first-child";
        Assert.Equal(["Allow friend may call vault"], await tab.Texts($"{Inbound} [data-effect=allow] li"));
        Assert.Equal(["Deny stranger may not call vault"], await tab.Texts($"{Inbound} [data-effect=deny] li"));
        Assert.Equal(["Overridden stranger may call any other service"], await tab.Texts($"{Inbound} [data-effect=overridden] li"));
        await tab.Move("dc1/intentions?filter=vault");
        await tab.Sees("friend may call vault");
        Assert.Equal(["Allow", "Deny"], (await tab.Texts(".row .badge")).Order());
    }

    [BrowserFact]
    public async Task L7_permissions_are_described_in_words()
    {
        (await stage.Agent.Api.Put("/v1/config", """{"Kind":"service-defaults","Name":"site","Protocol":"http"}""")).Expect(200);
        await stage.Intend("web", "site", """{"Permissions":[{"Action":"deny","HTTP":{"PathPrefix":"/admin","Methods":["GET","PUT"]}},{"Action":"allow","HTTP":{"Header":[{"Name":"x-test","Present":true}]}}]}""");
        await using Tab tab = await stage.OpenAsync("dc1/intentions/default:web:default:site");
        await tab.Sees("web may send some requests to site");
        await SeesPermission(tab, "Deny GET, PUT /admin…");
        await SeesPermission(tab, "Allow header x-test is present");
        // The server normalizes the input, but the UI still recognizes the stored value as its own change.
        await tab.Click("Edit");
        await tab.Type("rules", """[{"http":{"methods":["get"],"path_exact":"/a","header":[]},"action":"allow"}]""");
        await tab.Click("Save");
        await SeesPermission(tab, "Allow GET /a");
        await tab.Click("Undo");
        await SeesPermission(tab, "Deny GET, PUT /admin…");
    }

    [BrowserFact]
    public async Task Change_undone_before_the_blocking_query_returns_disappears()
    {
        await stage.Intend("quick", "undone", """{"Action":"deny"}""");
        using Proxy proxy = stage.NewProxy();
        proxy.HoldWatches();
        await using Tab tab = await stage.OpenAsync("dc1/intentions/default:quick:default:undone", proxy);
        await tab.Click("Edit");
        await Choose(tab, "allow");
        await tab.Click("Save");
        await tab.Sees("Saved: quick may call undone");
        Assert.Equal("quick may call undone", await Heading(tab));
        await tab.Click("Undo");
        await tab.Sees("Undone");
        Assert.Equal("quick may not call undone", await Heading(tab));
    }

    [BrowserTheory]
    [InlineData("mine", "nothing was saved", false)]
    [InlineData("neighbour", "Saved: mine may call", true)]
    public async Task Concurrent_change_between_read_and_write_is_preserved(string source, string outcome, bool isSaved)
    {
        string destination = "raced-by-" + source;
        await stage.Intend("mine", destination, """{"Action":"deny"}""");
        using Proxy proxy = stage.NewProxy();
        int writes = 0;
        proxy.Before = request => request.HttpMethod == "PUT" && Interlocked.Increment(ref writes) == 1
            ? stage.Intend(source, destination, """{"Action":"deny","Description":"theirs"}""")
            : Task.CompletedTask;
        await using Tab tab = await stage.OpenAsync($"dc1/intentions/default:mine:default:{destination}", proxy);
        await tab.Click("Edit");
        await Choose(tab, "allow");
        await tab.Click("Save");
        await tab.Sees(outcome);
        Assert.Equal(isSaved, await IsAllowed("mine", destination));
        Assert.Equal("theirs", (await Stored(source, destination)).GetProperty("Description").GetString());
    }

    [BrowserTheory]
    [InlineData("entry", "PUT", "config", """{"Kind":"service-intentions","Name":"entry","Meta":{"team":"blue"},"Sources":[{"Name":"noted","Action":"deny"}]}""")]
    [InlineData("by-id", "POST", "connect/intentions", """{"SourceName":"noted","DestinationName":"by-id","Action":"deny","Meta":{"team":"blue"}}""")]
    public async Task Metadata_survives_an_update_and_an_undone_deletion(string destination, string method, string path, string body)
    {
        (await stage.Agent.Api.Send(new HttpMethod(method), "/v1/" + path, Encoding.UTF8.GetBytes(body))).Expect(200);
        await using Tab tab = await stage.OpenAsync($"dc1/intentions/default:noted:default:{destination}");
        await tab.Sees("blue");
        const string Facts = "document.querySelector('.value dl').innerText";
        string before = await tab.EvaluateAsync<string>(Facts);
        await tab.Click("Edit");
        await Choose(tab, "allow");
        await tab.Click("Save");
        await tab.Sees("Saved: noted may call");
        Assert.Equal(before, await tab.EvaluateAsync<string>(Facts));
        await tab.Click("Delete");
        await tab.Sees("Removed: noted may call");
        await tab.Click("Undo");
        await tab.Sees("Undone");
        Assert.Equal("blue", (await Stored("noted", destination)).GetProperty("Meta").GetProperty("team").GetString());
    }

    /// <summary>Writes go to the primary datacenter, which does not know the indexes of a replicated entry.</summary>
    [BrowserFact]
    public async Task Intention_is_updated_when_cas_always_fails()
    {
        await stage.Intend("far", "copied", """{"Action":"deny"}""");
        using Proxy proxy = stage.NewProxy();
        proxy.Handler = static request => request.QueryString["cas"] is null ? null : new FakeResponse(200, "false");
        await using Tab tab = await stage.OpenAsync("dc1/intentions/default:far:default:copied", proxy);
        await tab.Click("Edit");
        await Choose(tab, "allow");
        await tab.Click("Save");
        await tab.Sees("Saved: far may call copied");
        Assert.True(await IsAllowed("far", "copied"));
    }

    private static Task SeesPermission(Tab tab, string text) => Until.True(async () => (await tab.Texts(".ways li")).Contains(text), text);

    private static Task Choose(Tab tab, string action) => tab.Choose("Action", action);

    private static Task<string> Heading(Tab tab) => tab.EvaluateAsync<string>("document.querySelector('.value h2').innerText");

    private async Task<JsonElement> Stored(string source, string destination) =>
        (await stage.Agent.Api.Get($"/v1/connect/intentions/exact?source={source}&destination={destination}")).Expect(200).Json;

    private async Task<bool> IsAllowed(string source, string destination) =>
        (await stage.Agent.Api.Get($"/v1/connect/intentions/check?source={source}&destination={destination}")).Expect(200).Text.Contains("true", StringComparison.Ordinal);
}
