namespace Consul.Fast.Browser.Tests;

/// <summary>Every URL that users may have bookmarked opens its screen, including after a reload and behind a proxy.</summary>
[Collection(StageCollection.Name)]
public sealed class AddressTests(Stage stage)
{
    /// <summary>URLs, each with a text that its screen must show.</summary>
    private static readonly (string Address, string Text)[] s_screens =
    [
        ("", "server-1 is the leader and is healthy"),
        ("dc1", "server-1 is the leader and is healthy"),
        ("dc1/overview", "server-1 is the leader and is healthy"),
        ("dc1/services", "1 of 2 healthy"),
        ("dc1/services?filter=db", "db"),
        ("dc1/services?status=critical,warning&sort=Name:asc&searchproperty=Name", "web"),
        ("dc1/services?kind=service&source=nomad", "All 1\n"),
        ("dc1/services?kind=mesh-gateway", "No service matches"),
        ("dc1/services/door/upstreams", "behind-door"),
        ("dc1/services/exit/services", "behind-exit"),
        ("dc1/services/web", "connection refused"),
        ("dc1/services/web/instances", "web-2"),
        ("dc1/services/web/topology", "Downstreams"),
        ("dc1/services/web/intentions", "web may call db"),
        ("dc1/services/web/routing", "Service mesh protocol: tcp"),
        ("dc1/services/web/tags", "blue"),
        ("dc1/services/web/instances/node-1/web-1", "connection refused"),
        ("dc1/services/web/instances/node-1/web-1/health-checks", "connection refused"),
        ("dc1/services/none", "No such service"),
        ("dc1/nodes", "node-2"),
        ("dc1/nodes/node-1", "disk is full"),
        ("dc1/nodes/node-1/health-checks", "disk is full"),
        ("dc1/nodes/node-1/service-instances", "db-1"),
        ("dc1/nodes/node-1/round-trip-time", "Not measured yet."),
        ("dc1/nodes/node-1/lock-sessions", "This node has no sessions."),
        ("dc1/nodes/node-1/metadata", "No metadata."),
        ("dc1/kv", "motd"),
        ("dc1/kv/config/", "markup"),
        ("dc1/kv/config/create", "New key"),
        ("dc1/kv/config/db/edit", "valid JSON"),
        ("setting", "Sign in"),
        ("setting/sign-in", "Sign in to Consul.Fast"),
        ("dc1/acls/tokens", "ACLs are disabled"),
        ("dc1/intentions", "web may call db"),
        ("dc1/intentions/create", "New intention"),
        ("dc1/intentions/default:web:default:db", "orders"),
        ("dc1/intentions/default:web:default:nobody", "No such intention"),
        ("dc1/nothing", "There is no such page"),
    ];

    [BrowserTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_url_opens_its_screen(bool hasPrefix)
    {
        using Proxy? proxy = hasPrefix ? stage.NewProxy() : null;
        string root = proxy?.Root ?? $"http://{stage.Agent.HttpAddress}";
        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        foreach ((string address, string text) in s_screens)
        {
            await tab.GoAsync($"{root}/ui/{address}");
            await tab.Sees(text);
            Assert.All(tab.Requests, request => Assert.StartsWith(root + "/", request, StringComparison.Ordinal));
        }
    }

    [BrowserFact]
    public async Task Unknown_datacenter_links_to_a_known_one()
    {
        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        tab.Expected = "500";
        await tab.GoAsync(stage.Root + "dc9");
        await tab.Sees("Unknown datacenter");
        await tab.Click("Go to dc1");
        await tab.Sees("server-1");
    }

    [BrowserFact]
    public async Task Ui_works_under_a_proxy_path_prefix()
    {
        using var proxy = new Proxy($"http://{stage.Agent.HttpAddress}");
        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        await tab.GoAsync(proxy.Root + "/ui/dc1/kv/config/db/edit");
        await tab.Sees("valid JSON");
        await tab.Click("Services");
        await tab.Click("web");
        await tab.Sees("connection refused");
        Assert.Equal(proxy.Root + "/ui/dc1/services/web", await tab.EvaluateAsync<string>("location.href"));
        Assert.All(tab.Requests, request => Assert.StartsWith(proxy.Root, request, StringComparison.Ordinal));
    }

    [BrowserFact]
    public async Task Second_visit_loads_assets_from_the_cache()
    {
        await using Tab tab = await stage.OpenAsync("dc1/nodes");
        await tab.Sees("node-2");
        // Assets that this screen does not need may still be loading.
        await tab.EvaluateAsync<int>("Promise.all([...document.querySelectorAll('link')].map(link => fetch(link.href).then(answer => answer.text()))).then(all => all.length)");
        await tab.GoAsync(stage.Root + "dc1/nodes");
        await tab.Sees("node-2");
        // Responses served from the browser cache have a transfer size of zero.
        string[] requested = await tab.EvaluateAsync<string[]>(
            "[...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')].filter(each => each.transferSize > 0 && !each.name.includes('/v1/')).map(each => each.name)");
        Assert.Equal([stage.Root + "dc1/nodes"], requested);
    }

    [BrowserFact]
    public async Task User_supplied_markup_is_escaped()
    {
        string evil = Uri.EscapeDataString(Stage.Markup);
        await stage.Intend(evil, "evil", $$"""{"Action":"deny","Description":"{{Stage.Markup}}"}""");
        await using Tab tab = await stage.OpenAsync("dc1/services");
        foreach (string address in new[] { "dc1/services", $"dc1/services/{evil}", $"dc1/services/{evil}/instances/node-2/evil", "dc1/nodes/node-2",
            "dc1/nodes/node-2/service-instances", "dc1/kv/config/markup/edit", $"dc1/kv/{evil}/", $"dc1/intentions/default:{evil}:default:evil" })
        {
            await tab.GoAsync(stage.Root + address);
            await tab.Sees(Stage.Markup);
            Assert.Equal(0, await tab.EvaluateAsync<int>("document.querySelectorAll('img, script:not([type=module]), a[href^=\"javascript:\"]').length"));
        }
    }

    [BrowserFact]
    public async Task Keyboard_shortcuts_navigate_the_ui()
    {
        await using Tab tab = await stage.OpenAsync();
        await tab.Sees("server-1 is the leader");
        await tab.Press("g");
        await tab.Press("n");
        await tab.Sees("node-2");
        await tab.Press("/");
        await tab.Send("Input.insertText", new() { ["text"] = "node-1" });
        await tab.SeesNot("node-2");
        await tab.Press("Escape");
        await tab.Press("Ctrl+k");
        await tab.Type("Go to", "motd");
        await tab.Until("document.querySelector('#found [aria-selected=true] .name')?.innerText === 'motd'", "the key to be selected in the search results");
        await tab.Press("Enter");
        await tab.Sees("Hello");
        await tab.Press("?");
        await tab.Sees("Go to a service, node or key");
        await tab.Press("Escape");
        await tab.Until("!document.querySelector('dialog')", "the dialog to close");
    }
}
