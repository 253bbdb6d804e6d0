using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>Nothing that one user saw or typed outlives a sign-out or a revocation.</summary>
[Collection(StageCollection.Name)]
public sealed class SignOutTests(Stage stage, GuardedStage guarded) : IClassFixture<GuardedStage>
{
    private const string Rules = "acl = \"write\"\nkey_prefix \"\" { policy = \"write\" }";

    [BrowserTheory]
    [InlineData("signed-out")]
    [InlineData("revoked")]
    public async Task Next_user_finds_nothing_of_the_previous_one(string ending)
    {
        JsonElement token = await guarded.CreateTokenAsync(ending, Rules);
        string policy = $"dc1/acls/policies/{token.GetProperty("Policies")[0].GetProperty("ID")}", key = $"payroll-{ending}";
        await guarded.PutAsync($"kv/{key}", "stored");
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, token.GetProperty("SecretID").GetString()!);
        await tab.Move(policy);
        await tab.Click("Edit");
        await EditAsync(tab, key, "saved");
        await tab.Click("Save");
        await tab.Sees($"Saved {key}");
        await EditAsync(tab, key, "unsaved secret");
        await tab.Click("Settings");
        await tab.Press("Ctrl+k");
        await tab.Type("Go to", "payroll");
        await tab.Until($"document.querySelector('dialog').innerText.includes('{key}')", "the finder to list the key");

        if (ending == "revoked") await RevokeAsync(token);
        else await SignOutInAnotherTabAsync();
        await tab.Sees(ending == "revoked" ? "Token expired or deleted" : "Not signed in");
        await tab.Until("!document.querySelector('dialog')", "the finder to close");
        Assert.DoesNotContain("payroll", await tab.EvaluateAsync<string>("document.body.textContent"), StringComparison.Ordinal);
        await tab.Move(policy);
        await tab.Until("document.querySelector('.notice:not(.loading)')", "a notice instead of the policy");
        Assert.Empty(await tab.Texts("textarea"));

        await tab.Move("setting/sign-in");
        await tab.Type("Token", GuardedStage.Master);
        await tab.Press("Enter");
        await tab.Sees("Signed in as");
        await tab.Move($"dc1/kv/{key}/edit");
        await tab.Until("document.querySelector('code-text')?.innerText === 'saved'", "the stored value instead of the draft");
    }

    [BrowserFact]
    public async Task Reply_that_arrives_after_the_sign_out_is_dropped()
    {
        await guarded.PutAsync("kv/late-reply", "stored");
        using var proxy = new Proxy($"http://{guarded.Agent.HttpAddress}");
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        proxy.After = request => request.HttpMethod == "PUT" ? release.Task : Task.CompletedTask;
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master, proxy);
        await EditAsync(tab, "late-reply", "saved");
        await tab.Click("Save");
        await tab.Click("Settings");
        await tab.Click("Sign out");
        await tab.Sees("Not signed in");
        release.SetResult();
        await tab.Until("performance.getEntriesByType('resource').some(each => each.name.includes('/txn'))", "the reply");
        await tab.Click("Nodes");
        await tab.Sees("Requires node:read.");
        await tab.Click("Settings");
        await tab.Sees("None yet.");
    }

    [BrowserTheory]
    [InlineData(502, "")]
    [InlineData(403, "ACL not found")]
    public async Task Draft_survives_a_lost_connection_and_a_lagging_server(int status, string body)
    {
        using var proxy = new Proxy($"http://{guarded.Agent.HttpAddress}");
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master, proxy);
        tab.Expected = "Failed to load resource";
        await EditAsync(tab, "motd", "unsaved");
        int checks = 0;
        proxy.Handler = request =>
        {
            if (request.Url!.Segments[^1] == "self" && request.Url.Query.Contains("stale", StringComparison.Ordinal)) Interlocked.Increment(ref checks);
            return status == 502 || request.Url.Query.Contains("stale", StringComparison.Ordinal) ? new FakeResponse(status, body) : null;
        };
        await guarded.PutAsync($"kv/wake-{status}", "");
        await tab.Sees("may be out of date");
        await Until.True(() => Volatile.Read(ref checks) > 1, "the token to be checked again", TimeSpan.FromMinutes(1));
        proxy.Handler = static _ => null;
        await tab.SeesNot("may be out of date");
        await tab.Sees("Signed in as");
        Assert.Equal("unsaved", await tab.EvaluateAsync<string>("document.querySelector('textarea').value"));
    }

    private static async Task EditAsync(Tab tab, string key, string text)
    {
        await tab.Move($"dc1/kv/{key}/edit");
        await tab.Sees("modified at index");
        await tab.Click("Edit");
        await tab.Type("Text", text);
    }

    private async Task RevokeAsync(JsonElement token) =>
        (await guarded.Agent.Api.Delete($"/v1/acl/token/{token.GetProperty("AccessorID")}?token={GuardedStage.Master}")).Expect(200);

    private async Task SignOutInAnotherTabAsync()
    {
        await using Tab other = await Tab.OpenAsync(stage.Browser.Tools);
        other.Expected = "403";
        await other.GoAsync(guarded.Root + "setting");
        await other.Click("Sign out");
    }
}
