using System.Text.Json;
using System.Text.Json.Nodes;

namespace Consul.Fast.Browser.Tests;

/// <summary>Managing tokens, policies and roles in the web UI, and how the UI behaves for tokens with limited permissions.</summary>
[Collection(StageCollection.Name)]
public sealed class AccessTests(Stage stage, GuardedStage guarded) : IClassFixture<GuardedStage>
{
    private const string Rules = "key_prefix \"app/\" {\n  policy = \"write\"\n}";

    [BrowserFact]
    public async Task Policy_and_token_are_created_updated_and_deleted()
    {
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master);
        await tab.Click("ACLs");
        await tab.Click("Policies");
        await tab.Click("New policy");
        await tab.Type("Name", "app-writers");
        await tab.Type("Rules", "key_prefix");
        tab.Expected = "Failed to load resource";
        await tab.Click("Create");
        // The server's validation error is shown in the form.
        await tab.Sees("Line 1: key 'key_prefix' expected");
        await tab.Type("Rules", Rules);
        await tab.Click("Create");
        await tab.Sees("Not in use.");
        Assert.Equal(Rules, (await guarded.GetAsync("acl/policy/name/app-writers")).GetProperty("Rules").GetString());
        await tab.Click("Edit");
        await tab.Type("Rules", Rules.Replace("write", "read", StringComparison.Ordinal));
        await tab.Sees("Changes to save");
        await tab.Click("Save");
        await tab.Sees("Saved policy app-writers");
        await tab.Click("Undo");
        await tab.Sees("Undone");
        Assert.Equal(Rules, (await guarded.GetAsync("acl/policy/name/app-writers")).GetProperty("Rules").GetString());

        await tab.Click("Policies");
        await tab.Click("Tokens");
        await tab.Click("New token");
        await tab.Type("Description", "for the app");
        await tab.Until("document.querySelector('datalist [value=app-writers]')", "the policy suggestions");
        await tab.Type("Add to policies", "app-writers");
        await tab.Press("Enter");
        await tab.Type("Add to services", "not-registered-yet");
        await tab.Press("Enter");
        await tab.Click("Create");
        await tab.Sees("Copy secret");
        await CopiesAndForgetsAsync(tab);
        await tab.Type("Resource name", "app/db");
        await tab.Sees("app/db: read and write");
        await tab.Type("Resource name", "other");
        await tab.Sees("other: no access");
        await tab.Click("Delete");
        await tab.Sees("Clients that use this token will lose access.");
        await tab.Click("Delete");
        await tab.Sees("Deleted token for the app");
        Assert.DoesNotContain("for the app", (await guarded.GetAsync("acl/tokens")).GetRawText(), StringComparison.Ordinal);
    }

    [BrowserFact]
    public async Task Editing_keeps_the_identities_that_share_a_name()
    {
        string id = (await guarded.PutAsync("acl/role", """
            {"Name":"agents","NodeIdentities":[{"NodeName":"n","Datacenter":"dc1"},{"NodeName":"n","Datacenter":"dc2"}]}
            """)).GetProperty("ID").GetString()!;
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master);
        await tab.Move($"{guarded.Root}dc1/acls/roles/{id}");
        await tab.Click("Edit");
        await tab.Sees("n in dc2");
        await tab.Type("Add to nodes", "m");
        await tab.Press("Enter");
        await tab.Click("Save");
        await tab.Sees("Saved role agents");

        Assert.Equal(3, (await guarded.GetAsync($"acl/role/{id}")).GetProperty("NodeIdentities").GetArrayLength());
    }

    [BrowserFact]
    public async Task Saving_does_not_silently_overwrite_a_concurrent_change()
    {
        string id = (await guarded.PutAsync("acl/role", """{"Name":"both"}""")).GetProperty("ID").GetString()!;
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master);
        await tab.Click("ACLs");
        await tab.Click("Roles");
        await tab.Click("both");
        await tab.Click("Edit");
        await tab.Type("Description", "mine");
        await guarded.PutAsync($"acl/role/{id}", """{"Name":"both","Description":"theirs"}""");
        await tab.Sees("Another client changed this role while you were editing.");
        Assert.True(await tab.EvaluateAsync<bool>("document.querySelector('form .main').disabled"));
        await tab.Click("Keep my changes");
        await tab.Click("Save");
        await tab.Sees("Saved role both");
        Assert.Equal("mine", (await guarded.GetAsync($"acl/role/{id}")).GetProperty("Description").GetString());
    }

    [BrowserFact]
    public async Task Cancel_shows_a_concurrent_change_and_undo_does_not_delete_it()
    {
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master);
        await tab.Move("dc1/acls/policies/create");
        await tab.Type("Name", "shared");
        await tab.Type("Datacenters", "dc1,");
        await tab.Send("Input.insertText", new() { ["text"] = "dc2" });
        await tab.Click("Create");
        await tab.Sees("dc1, dc2");
        await tab.Click("Edit");
        string id = (await guarded.GetAsync("acl/policy/name/shared")).GetProperty("ID").GetString()!;
        await guarded.PutAsync($"acl/policy/{id}", """{"Name":"shared","Description":"theirs"}""");
        await tab.Sees("Another client changed this policy while you were editing.");
        await tab.Click("Cancel");
        await tab.Sees("theirs");
        await tab.Click("Settings");
        await tab.Click("Undo");
        await tab.Sees("not undone");
        await guarded.GetAsync($"acl/policy/{id}");
    }

    [BrowserFact]
    public async Task Change_and_undo_are_shown_before_the_blocking_query_returns()
    {
        string id = (await guarded.PutAsync("acl/role", """{"Name":"quick","Description":"as it was"}""")).GetProperty("ID").GetString()!;
        using var proxy = new Proxy($"http://{guarded.Agent.HttpAddress}");
        proxy.HoldWatches();
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master, proxy);
        await tab.Move($"dc1/acls/roles/{id}");
        await tab.Click("Edit");
        await tab.Type("Description", "for a moment");
        await tab.Click("Save");
        await tab.Sees("for a moment");
        await tab.Click("Undo");
        await tab.Sees("as it was");
    }

    [BrowserFact]
    public async Task Deleting_the_token_in_use_removes_the_displayed_data()
    {
        JsonElement token = await guarded.PutAsync("acl/token", """{"Policies":[{"Name":"readers"}]}""");
        string secret = token.GetProperty("SecretID").GetString()!;
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, secret);
        tab.Expected = "403";
        await tab.Click("Keys");
        await tab.Sees("motd");
        (await guarded.Agent.Api.Delete($"/v1/acl/token/{token.GetProperty("AccessorID")}?token={GuardedStage.Master}")).Expect(200);
        // Wakes the blocking query.
        await guarded.PutAsync("kv/later", "");
        await tab.Sees("Your token cannot read this");
        await tab.SeesNot("motd");
        await tab.Click("Sign in with another token");
        await tab.Sees("Sign in to Consul.Fast");
        await tab.Sees("Token expired or deleted");
        await tab.SeesNot("out of date");
        await tab.Click("Settings");
        await tab.Sees("The agent does not know this token, or it has expired.");
        Assert.False(guarded.Agent.Output.Contains(secret));
    }

    [BrowserFact]
    public async Task Without_a_token_each_screen_names_the_required_permission()
    {
        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        tab.Expected = "403";
        await tab.GoAsync(guarded.Root);
        await tab.Sees("Sign in to Consul.Fast");
        foreach ((string screen, string right) in new[] { ("Services", "service"), ("Nodes", "node"), ("Keys", "key"), ("Intentions", "intention"), ("ACLs", "acl") })
        {
            await tab.Click(screen);
            await tab.Sees($"Requires {right}:read.");
        }
    }

    [BrowserFact]
    public async Task Buttons_are_disabled_for_a_read_only_token()
    {
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, guarded.Reader);
        await tab.Click("ACLs");
        await tab.Sees("Master Token");
        const string Lacks = "document.querySelector('main button:disabled')?.title";
        await tab.Until($"{Lacks} === 'Your token lacks acl:write'", "a disabled button that names the missing permission");
        await tab.Click("Master Token");
        await tab.Sees("Copy secret");
        await tab.Until("[...document.querySelectorAll('.actions button')].every(each => each.disabled)", "all action buttons to be disabled");
        await tab.Click("Keys");
        await tab.Click("motd");
        await tab.Until($"{Lacks} === 'Your token lacks key:write on \"motd\"'", "a disabled button that names the missing permission");
        await tab.Sees("Hello");
        await tab.Click("Services");
        await tab.Sees("Your token cannot read these");
        await tab.Sees("Requires service:read.");
    }

    [BrowserTheory]
    [InlineData("hcl", """key_prefix "app/" { policy = "write" } /* key "comment" { */ key "app/secret" { policy = "deny" }""")]
    [InlineData("json", """{"key_prefix":{"app/":{"policy":"write"}},"key":[{"app/secret":[{"policy":"deny"}]}]}""")]
    public async Task Permissions_list_the_names_that_the_rules_mention(string name, string rules)
    {
        JsonElement token = await guarded.CreateTokenAsync(name, rules);
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master);
        await tab.Move($"dc1/acls/tokens/{token.GetProperty("AccessorID")}");
        await tab.Sees("Everything else is denied.");
        Assert.Equal(["Keys starting with app/ read and write", "Keys app/secret no access"], await tab.Texts(".permissions tbody tr"));
    }

    [BrowserFact]
    public async Task Own_permissions_are_marked_incomplete_without_acl_read()
    {
        JsonElement token = await guarded.CreateTokenAsync("narrow", Rules);
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, token.GetProperty("SecretID").GetString()!);
        await tab.Click("Settings");
        await tab.Sees("Rules for specific names may grant or deny more.");
        await tab.SeesNot("grants no permissions");
        await tab.Type("Resource name", "app/db");
        await tab.Sees("app/db: read and write");
    }

    [BrowserFact]
    public async Task Token_list_has_aligned_columns()
    {
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master);
        await tab.Move("dc1/acls/tokens?filter=master");
        await tab.Sees("global-management");
        Assert.Equal(["Description", "Policies, roles and identities", "Scope", "Expires", "Accessor ID"], await tab.Texts(".columns span"));
        Assert.Equal(["Master Token", "global-management", "global", "never"], (await tab.Texts(".row > span"))[..4]);
        const string Lefts = ".children].map(cell => Math.round(cell.getBoundingClientRect().left))";
        Assert.Equal(
            await tab.EvaluateAsync<int[]>($"[...document.querySelector('.columns'){Lefts}"), await tab.EvaluateAsync<int[]>($"[...document.querySelector('.row'){Lefts}"));
    }

    [BrowserTheory]
    [InlineData("light", 320)]
    [InlineData("dark", 1280)]
    public async Task Every_acl_screen_is_accessible(string scheme, int width)
    {
        string master = (await guarded.GetAsync("acl/tokens")).EnumerateArray()
            .First(static token => token.GetProperty("Description").GetString() == "Master Token").GetProperty("AccessorID").GetString()!;
        string policy = (await guarded.GetAsync("acl/policy/name/readers")).GetProperty("ID").GetString()!;
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master);
        await tab.Prefer("prefers-color-scheme", scheme);
        await tab.Resize(width, 700);
        foreach (string screen in new[] { "tokens", "tokens/" + master, "tokens/create", "policies/" + policy, "policies/create", "roles", "roles/create", "auth-methods" })
        {
            await tab.Move($"dc1/acls/{screen}");
            await AccessibilityTests.CheckAsync(tab, screen);
            Assert.True(await tab.EvaluateAsync<bool>("document.querySelector('main').scrollWidth <= document.querySelector('main').clientWidth + 1"), screen);
        }
    }

    /// <summary>Checks that the secret is copied to the clipboard and stored nowhere else.</summary>
    private async Task CopiesAndForgetsAsync(Tab tab)
    {
        await stage.Browser.Tools.SendAsync("Browser.grantPermissions", new()
        {
            ["permissions"] = new JsonArray("clipboardReadWrite", "clipboardSanitizedWrite"),
        });
        JsonElement token = (await guarded.GetAsync("acl/tokens")).EnumerateArray().First(static each => each.GetProperty("Description").GetString() == "for the app");
        string secret = token.GetProperty("SecretID").GetString()!;
        await tab.Click("Copy secret");
        await tab.Sees("Copied the secret");
        Assert.Equal(secret, await tab.EvaluateAsync<string>("navigator.clipboard.readText()"));
        Assert.DoesNotContain(tab.Requests, address => address.Contains(secret, StringComparison.Ordinal));
        Assert.False(await tab.EvaluateAsync<bool>($"(document.documentElement.outerHTML + JSON.stringify(localStorage) + JSON.stringify(sessionStorage) + document.cookie + location.href).includes('{secret}')"));
    }
}
