using System.Globalization;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>The empty, error and stale states of the screens.</summary>
[Collection(StageCollection.Name)]
public sealed class StateTests(Stage stage)
{
    private const string NoLeader = "No cluster leader";

    [BrowserTheory]
    [InlineData(403, "Permission denied", "Your token cannot read this", "services services/web services/web/instances/node-1/web-1 nodes nodes/node-1 kv intentions")]
    [InlineData(500, NoLeader, "The cluster has no leader", "services kv/motd/edit")]
    [InlineData(502, "", "The agent is not responding", "overview")]
    [InlineData(500, "something else", "something else", "nodes/node-1")]
    public async Task Screen_says_why_it_is_empty(int status, string body, string text, string screens)
    {
        using var proxy = new Proxy($"http://{stage.Agent.HttpAddress}") { Handler = _ => new FakeResponse(status, body) };
        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        tab.Expected = "Failed to load resource";
        foreach (string screen in screens.Split(' '))
        {
            await tab.GoAsync($"{proxy.Root}/ui/dc1/{screen}");
            await tab.Sees(text);
        }
    }

    [BrowserTheory]
    [InlineData("a;touch ran;'", @"kv put 'a;touch ran;'\''/name' value")]
    [InlineData("-http-addr=x", "kv put -- '-http-addr=x/name' value")]
    [InlineData("a\u202eb", @"kv put $'a\342\200\256b/name' value")]
    public async Task Suggested_command_quotes_the_name(string folder, string expected)
    {
        using Proxy proxy = stage.NewProxy();
        await using Tab tab = await stage.OpenAsync($"dc1/kv/{Uri.EscapeDataString(folder)}/", proxy);
        await tab.Sees(expected);
    }

    [BrowserFact]
    public async Task Empty_screen_says_how_to_fill_it()
    {
        using Proxy proxy = stage.NewProxy();
        var free = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        proxy.Before = request => request.Url!.Segments[^1] == "keys" ? free.Task : Task.CompletedTask;
        proxy.Handler = static request => request.Url!.Segments[^1] is "services" or "intentions" ? new FakeResponse(200, "[]") : null;
        await using Tab tab = await stage.OpenAsync("dc1/kv/void/", proxy);
        await tab.Sees("Loading");
        free.SetResult();
        await tab.Sees("consul-fast kv put void/name value");
        await tab.Click("Services");
        await tab.Sees("consul-fast services register");
        await tab.Click("Intentions");
        await tab.Sees("consul-fast intention create");
    }

    /// <summary>With a million keys, a search request returns before it has scanned them all.</summary>
    [BrowserFact]
    public async Task Key_search_continues_across_requests()
    {
        using Proxy proxy = stage.NewProxy();
        proxy.Handler = static request => request.QueryString["contains"] is not null && request.QueryString["after"] is null
            ? new FakeResponse(200, """{"Keys":[],"Next":"a"}""") : null;
        await using Tab tab = await stage.OpenAsync("setting", proxy);
        await tab.Press("Ctrl+k");
        await tab.Type("Go to", "mot");
        await tab.Sees("motd");
    }

    [BrowserFact]
    public async Task Stale_data_stays_marked_until_it_is_refreshed()
    {
        using var proxy = new Proxy($"http://{stage.Agent.HttpAddress}");
        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        tab.Expected = "Failed to load resource";
        await tab.GoAsync($"{proxy.Root}/ui/dc1/kv/motd/edit");
        await tab.Sees("Hello");
        foreach ((int status, string body, string text) in new[] { (500, NoLeader, "No leader"), (502, "", "Reconnecting") })
        {
            proxy.Handler = _ => new FakeResponse(status, body);
            // Wakes the blocking query.
            await stage.Keys(("state/now", text));
            await tab.Sees(text);
            await tab.Sees("what you see may be out of date");
            await tab.Sees("Hello");
            await tab.Until("[...document.querySelectorAll('.value button')].filter(each => ['Edit', 'Delete'].includes(each.innerText)).every(each => each.disabled)", "Edit and Delete to be disabled");
            proxy.Handler = static _ => null;
            await tab.Sees("Live");
            await tab.SeesNot("out of date");
        }
    }

    [BrowserFact]
    public async Task Ui_falls_back_to_the_standard_Consul_api()
    {
        using var proxy = new Proxy($"http://{stage.Agent.HttpAddress}")
        {
            Handler = static request => request.RawUrl!.Contains("ui/keys", StringComparison.Ordinal) || request.RawUrl.Contains("ui/history", StringComparison.Ordinal) ? new FakeResponse(404, "") : null,
        };
        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        tab.Expected = "404";
        await tab.GoAsync($"{proxy.Root}/ui/dc1/kv/config/");
        await tab.Sees("markup");
        await stage.Keys(("config/new", "x"));
        await tab.Sees("new");
        await tab.GoAsync($"{proxy.Root}/ui/");
        await tab.Sees("server-1 is the leader");
    }

    [BrowserFact]
    public async Task Unknown_start_of_a_leader_loss_is_not_invented()
    {
        using Proxy proxy = stage.NewProxy();
        proxy.Handler = static _ => new FakeResponse(500, NoLeader);
        await using Tab tab = await stage.OpenAsync("dc1/services", proxy);
        tab.Expected = "500";
        await tab.Sees("The cluster has no leader: what you see may be out of date");
    }

    [BrowserFact]
    public async Task Long_list_renders_only_visible_rows_and_keeps_its_scroll_position()
    {
        int first = 0;
        using var proxy = new Proxy($"http://{stage.Agent.HttpAddress}") { Handler = request => Services(request.RawUrl!, first) };
        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        await tab.GoAsync(proxy.Root + "/ui/dc1/services?sort=Name:asc");
        await tab.Sees("All 10\u2009000");
        Assert.InRange(await tab.EvaluateAsync<int>("document.querySelectorAll('.row').length"), 10, 60);
        await tab.Run("document.querySelector('row-list').scrollTop = 5000 * 36");
        await tab.Sees("service-05005");
        double before = await tab.EvaluateAsync<double>(GetLocation("service-05005"));
        // Insert ten rows above: the visible rows must not move.
        first = -10;
        await tab.Sees("All 10\u2009010");
        Assert.Equal(before, await tab.EvaluateAsync<double>(GetLocation("service-05005")));
        await tab.Run("document.querySelector('row-list').focus()");
        await tab.Press("End");
        await tab.Sees("service-09999");
    }

    /// <summary>A long tab panel does not squeeze out the tab bar.</summary>
    [BrowserFact]
    public async Task Tabs_of_a_node_with_many_checks_stay_visible()
    {
        for (int i = 0; i < 30; i++) await stage.Register($"many-{i}", $"many-{i}", "node-9", "passing", "fine");
        await using Tab tab = await stage.OpenAsync("dc1/nodes/node-9");
        await tab.Sees("many-29");
        Assert.InRange(await tab.EvaluateAsync<double>("document.querySelector('.tabs').getBoundingClientRect().height"), 20, 60);
    }

    /// <summary>A server ends a page after 20 ms, so the pages are full only on an idle machine.</summary>
    [BrowserFact]
    [Trait("Suite", "Timed")]
    public async Task Large_folder_loads_on_scroll()
    {
        string[] operations = [.. Enumerable.Range(0, 2500).Select(static i => $$$"""{"KV":{"Verb":"set","Key":"large/{{{i:0000}}}","Value":""}}""")];
        foreach (string[] part in operations.Chunk(64)) (await stage.Agent.Api.Put("/v1/txn", $"[{string.Join(',', part)}]")).Expect(200);
        await using Tab tab = await stage.OpenAsync("dc1/kv/large/");
        await tab.Sees("1\u2009000+ entries");
        Assert.InRange(await tab.EvaluateAsync<int>("document.querySelectorAll('.row').length"), 10, 60);
        await tab.Run("document.querySelector('row-list').focus()");
        foreach (string last in new[] { "0999", "1999", "2499" })
        {
            await tab.Until($"(document.querySelector('row-list').dispatchEvent(new KeyboardEvent('keydown', {{ key: 'End' }})), document.body.innerText.includes('{last}'))", last);
        }

        await tab.Sees("2\u2009500 entries");
        await tab.Type("Search keys", "1234");
        await tab.Sees("1234");
        await stage.Keys(("large/deeper/needle", "x"));
        await tab.Type("Search keys", "needle");
        await tab.Click("Search subfolders");
        await tab.Sees("deeper/needle");
        await tab.Until("document.activeElement.type === 'search'", "the search field to have focus");
        await tab.Choose("Search scope", "");
        await tab.Sees("No name matches");
    }

    [BrowserFact]
    public async Task Hidden_tab_stops_querying_and_seven_visible_tabs_all_update()
    {
        var tabs = new List<Tab>();
        try
        {
            for (int i = 0; i < 7; i++)
            {
                tabs.Add(await Tab.OpenAsync(stage.Browser.Tools));
                await tabs[i].GoAsync(stage.Root + "dc1/services?filter=seven");
                if (i > 0) continue;
                await Until.True(() => tabs[0].Waiting == 1, "exactly one blocking query");
                await tabs[0].Run("Object.defineProperty(document, 'hidden', { value: true, configurable: true }); document.dispatchEvent(new Event('visibilitychange'))");
                await Until.True(() => tabs[0].Waiting == 0, "the hidden tab to cancel its blocking query");
                await tabs[0].Run("delete document.hidden; document.dispatchEvent(new Event('visibilitychange'))");
                await Until.True(() => tabs[0].Waiting == 1, "the blocking query to resume");
            }

            foreach (Tab tab in tabs) await tab.Sees("No service matches");
            await stage.Register("seven-tabs", "seven", "node-8", "passing", "");
            foreach (Tab tab in tabs) await tab.Sees("seven-tabs");
        }
        finally
        {
            foreach (Tab tab in tabs) await tab.DisposeAsync();
        }
    }

    private static string GetLocation(string name) =>
        $"[...document.querySelectorAll('.row')].find(row => row.innerText.includes('{name}')).getBoundingClientRect().top";

    /// <summary>Returns 10,000 services, plus extra ones at the start if <c>first</c> is negative.</summary>
    private static FakeResponse? Services(string address, int first)
    {
        if (!address.Contains("ui/services", StringComparison.Ordinal)) return null;
        var text = new StringBuilder("[");
        for (int i = first; i < 10_000; i++)
        {
            string name = i < 0 ? $"earlier-{i + 10:00}" : string.Create(CultureInfo.InvariantCulture, $"service-{i:00000}");
            text.Append(i == first ? "" : ",").Append($$"""{"Name":"{{name}}","Tags":["a"],"InstanceCount":1,"ChecksPassing":1,"ChecksWarning":0,"ChecksCritical":{{(i % 97 == 5 ? 1 : 0)}}}""");
        }

        return new FakeResponse(200, text.Append(']').ToString(), Index: 100 - first);
    }
}
