using System.Text.Json;

namespace Consul.Fast.Browser.Tests;

/// <summary>What the web UI says before and after it changes a token, policy or role.</summary>
[Collection(StageCollection.Name)]
public sealed class AccessChangeTests(Stage stage, GuardedStage guarded) : IClassFixture<GuardedStage>
{
    [BrowserFact]
    public async Task Deletion_and_undo_name_the_current_users_of_a_policy()
    {
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master);
        await tab.Move("dc1/acls/policies/create");
        await tab.Type("Name", "billing");
        await tab.Click("Create");
        await tab.Sees("Not in use.");
        await tab.Click("Delete");
        await tab.Sees("It is not in use in dc1.");
        await guarded.PutAsync("acl/role", """{"Name":"clerks","Policies":[{"Name":"billing"}]}""");
        await guarded.PutAsync("acl/token", """{"Description":"ann","Roles":[{"Name":"clerks"}],"Policies":[{"Name":"billing"}]}""");
        await guarded.PutAsync("acl/token", """{"Description":"bob","Roles":[{"Name":"clerks"}]}""");
        await tab.Click("Delete");
        const string Losses = "These will lose its permissions: 2 tokens (ann and bob) and 1 role (clerks).";
        await tab.Sees(Losses);
        await tab.Click("Cancel");
        await tab.Sees("Tokens: ann, bob");
        await tab.Click("Settings");
        await tab.Click("Undo");
        await tab.Sees(Losses);
        await tab.Click("Cancel");
        await tab.Click("Undo");
        await guarded.GetAsync("acl/policy/name/billing");
        await tab.Click("Delete");
        await tab.Sees("– undone");
        Assert.DoesNotContain("billing", (await guarded.GetAsync("acl/policies")).GetRawText(), StringComparison.Ordinal);
    }

    [BrowserFact]
    public async Task Revoked_token_is_not_mistaken_for_a_deleted_policy()
    {
        JsonElement token = await guarded.CreateTokenAsync("admin", "acl = \"write\"");
        using var proxy = new Proxy($"http://{guarded.Agent.HttpAddress}");
        proxy.HoldWatches();
        // While the token cannot be identified, the screen stays open.
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, token.GetProperty("SecretID").GetString()!, proxy);
        proxy.Handler = static request => request.Url!.Segments[^1] == "self" ? new FakeResponse(500, "unavailable") : null;
        tab.Expected = "Failed to load resource";
        await tab.Move($"dc1/acls/policies/{token.GetProperty("Policies")[0].GetProperty("ID")}");
        await tab.Click("Edit");
        await tab.Type("Description", "mine");
        (await guarded.Agent.Api.Delete($"/v1/acl/token/{token.GetProperty("AccessorID")}?token={GuardedStage.Master}")).Expect(200);
        await tab.Click("Save");
        await tab.Until("document.querySelector('form .fault')", "the error in the form");
        Assert.Empty(await tab.Texts(".done"));
    }

    [BrowserFact]
    public async Task Policy_that_another_client_deleted_is_reported_as_deleted()
    {
        JsonElement id = (await guarded.PutAsync("acl/policy", """{"Name":"brief"}""")).GetProperty("ID");
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master);
        await tab.Move($"dc1/acls/policies/{id}");
        await tab.Click("Edit");
        (await guarded.Agent.Api.Delete($"/v1/acl/policy/{id}?token={GuardedStage.Master}")).Expect(200);
        await tab.Click("Save");
        await tab.Sees("Nothing was saved. Another client deleted brief.");
        await tab.Click("Cancel");
        await tab.Sees("No such policy");
    }

    [BrowserFact]
    public async Task Mistake_in_a_policy_names_its_line()
    {
        const string Valid = "# policy = \"wrtie\"\nkey \"a\" { policy = \"read\" }\n";
        (string Rules, string Message)[] mistakes =
        [
            (Valid + "key \"b\" {\n  policy = \"wrtie\"\n}", "Line 4: policy = \"wrtie\" is invalid. Use \"read\", \"write\", \"list\" or \"deny\"."),
            (Valid + "service \"b\" {\n  policy = \"read\"\n  intentions = \"list\"\n}", "Line 5: intentions = \"list\" is invalid."),
            (Valid + "node \"b\" { polcy = \"read\" }", "Line 3: node \"b\" has no policy."),
            (Valid + "operator = \"all\"", "Line 3: operator = \"all\" is invalid."),
            (Valid + "acl = true", "Line 3: expected a level in quotes"),
            (Valid + "key = \"read\"", "Line 3: expected a name and a block"),
            ("{\n\"key\": {\n\"a\": {\"policy\": \"read\"},\n\"b\": {\"policy\": \"x\"}}}", "Line 4: policy = \"x\" is invalid."),
            (Valid + "servce \"b\" { policy = \"deny\" }", "Line 3: a \"deny\" would have no effect"),
            (Valid + "servce \"b\" { policy = \"read\" }", "Created policy typos. Line 3: unknown key \"servce\" is ignored; did you mean \"service\"?"),
        ];
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master);
        tab.Expected = "Failed to load resource";
        await tab.Move("dc1/acls/policies/create");
        await tab.Type("Name", "typos");
        foreach ((string rules, string message) in mistakes)
        {
            await tab.Type("Rules", rules);
            await tab.Click("Create");
            await tab.Sees(message);
        }
    }

    [BrowserFact]
    public async Task Shortcut_saves_the_name_being_typed_and_a_double_click_duplicates_once()
    {
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master);
        await tab.Move("dc1/acls/tokens/create");
        await tab.Type("Description", "twice");
        await tab.Type("Add to policies", "no-such-policy");
        await tab.Press("Ctrl+s");
        await tab.Type("Add to policies", "");
        await tab.Type("Add to services", "just-typed");
        await tab.Press("Ctrl+s");
        await tab.Sees("Created token twice");
        Assert.Contains("just-typed", Assert.Single(await FindTokensAsync("twice")).GetRawText(), StringComparison.Ordinal);

        const string Button = "[...document.querySelectorAll('button:enabled')].find(each => each.innerText === 'Duplicate')";
        await tab.Until($"(button => button && (button.click(), button.click(), true))({Button})", "the button");
        await tab.Sees("Duplicated twice");
        // With a fast agent, the second click of a double click reaches the page of the copy.
        await tab.Until($"(button => button && !button.dispatchEvent(new MouseEvent('click', {{ detail: 2, cancelable: true }})))({Button})", "the button");
        Assert.Single(tab.Requests, static address => address.Contains("/clone", StringComparison.Ordinal));
        Assert.Equal(2, (await FindTokensAsync("twice")).Length);
    }

    private async Task<JsonElement[]> FindTokensAsync(string description) =>
        [.. (await guarded.GetAsync("acl/tokens")).EnumerateArray().Where(token => token.GetProperty("Description").ValueEquals(description))];
}
