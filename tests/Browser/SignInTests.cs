using System.Collections.Concurrent;

namespace Consul.Fast.Browser.Tests;

/// <summary>Signing in and out, and where the token is stored.</summary>
[Collection(StageCollection.Name)]
public sealed class SignInTests(Stage stage, GuardedStage guarded) : IClassFixture<GuardedStage>
{
    [BrowserFact]
    public async Task Sign_in_rejects_an_unknown_token_and_returns_to_the_previous_screen()
    {
        await using Tab tab = await OpenAsync("dc1/kv/motd/edit");
        await tab.Sees("Not signed in");
        await tab.Click("Sign in");
        await tab.Type("Token", "not-a-token");
        await tab.Press("Enter");
        await tab.Sees("The agent does not know this token");
        await tab.Sees("Not signed in");
        await tab.Type("Token", guarded.Reader);
        await tab.Press("Enter");
        await tab.Sees("Hello");
        await SeesIdentityAsync(tab, "reader");
    }

    [BrowserFact]
    public async Task Token_survives_a_reload_but_not_the_last_tab()
    {
        await using (Tab tab = await guarded.SignInAsync(stage.Browser.Tools, guarded.Reader))
        {
            await tab.GoAsync(guarded.Root + "dc1/kv/motd/edit");
            await tab.Sees("Hello");
            await SeesIdentityAsync(tab, "reader");
            Assert.DoesNotContain(tab.Requests, address => address.Contains(guarded.Reader, StringComparison.Ordinal));
            Assert.False(await tab.EvaluateAsync<bool>($"(document.documentElement.outerHTML + JSON.stringify(localStorage) + document.cookie).includes('{guarded.Reader}')"));
        }

        await using Tab next = await OpenAsync("");
        await next.Sees("Sign in to Consul.Fast");
    }

    [BrowserFact]
    public async Task Sign_out_applies_to_open_and_suspended_tabs()
    {
        await using Tab open = await guarded.SignInAsync(stage.Browser.Tools, guarded.Reader);
        await using Tab suspended = await OpenAsync("setting");
        await SeesIdentityAsync(suspended, "reader");
        // A page of the same origin that is not the UI retains the tab's storage, but misses the sign-out message.
        await suspended.Send("Page.navigate", new() { ["url"] = $"http://{guarded.Agent.HttpAddress}/robots.txt" });
        await using Tab other = await OpenAsync("setting");
        await other.Click("Sign out");
        await open.Sees("Not signed in");
        Assert.Equal(0, await open.EvaluateAsync<int>("sessionStorage.length"));
        suspended.Expected = "Failed to load resource";
        await suspended.GoAsync(guarded.Root + "setting");
        await suspended.Sees("Not signed in");
        Assert.Equal(0, await suspended.EvaluateAsync<int>("sessionStorage.length"));
    }

    [BrowserFact]
    public async Task Token_is_sent_in_a_header_until_sign_out()
    {
        var sent = new ConcurrentDictionary<string, string?>();
        using var proxy = new Proxy($"http://{guarded.Agent.HttpAddress}");
        proxy.Handler = request => { sent[request.Url!.Segments[^1]] = request.Headers["X-Consul-Token"]; return null; };
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master, proxy);
        await tab.Click("Nodes");
        await tab.Sees("1 check");
        Assert.Equal(GuardedStage.Master, sent["nodes"]);
        await tab.Click("Settings");
        await tab.Click("Sign out");
        await tab.Click("Nodes");
        await tab.Sees("Requires node:read.");
        Assert.Null(sent["nodes"]);
    }

    [BrowserFact]
    public async Task Overview_claims_no_more_than_the_token_can_see()
    {
        string secret = (await guarded.CreateTokenAsync("nodes", """node_prefix "" { policy = "read" }""")).GetProperty("SecretID").GetString()!;
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, secret);
        await tab.Sees("No outages visible to this token");
        await tab.Sees("server-1 is the leader. Server health requires operator:read.");
    }

    private static Task SeesIdentityAsync(Tab tab, string name) => tab.Until($"document.querySelector('.account a')?.innerText === '{name}'", name);

    private async Task<Tab> OpenAsync(string path)
    {
        Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        tab.Expected = "403";
        await tab.GoAsync(guarded.Root + path);
        return tab;
    }
}
