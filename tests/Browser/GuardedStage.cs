using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>An agent with ACLs enabled: a master token, a read-only token, and no anonymous access.</summary>
public sealed class GuardedStage : IAsyncLifetime
{
    internal const string Master = "11111111-2222-3333-4444-555555555555";

    internal Agent Agent { get; private set; } = null!;

    /// <summary>The secret ID of a read-only token.</summary>
    internal string Reader { get; private set; } = "";

    internal string Root => $"http://{Agent.HttpAddress}/ui/";

    public async ValueTask InitializeAsync()
    {
        if (BrowserFactAttribute.SkipReason is not null) return;
        Agent = await Agent.StartAsync(new AgentOptions
        {
            NodeName = "server-1",
            Config = $$$"""{"connect":{"enabled":true},"ui_config":{"enabled":true},"acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"{{{Master}}}"} } }""",
        });
        // The server creates the master token after it gains leadership.
        await Until.True(async () => (await Agent.Api.Get($"/v1/acl/token/self?token={Master}")).Status == 200, "the master token to be created");
        await PutAsync("kv/motd", "Hello");
        await PutAsync("acl/policy", """{"Name":"readers","Rules":"acl = \"read\"\nkey_prefix \"\" { policy = \"read\" }"}""");
        Reader = (await PutAsync("acl/token", """{"Description":"reader","Policies":[{"Name":"readers"}]}""")).GetProperty("SecretID").GetString()!;
    }

    public ValueTask DisposeAsync()
    {
        Agent?.Dispose();
        return default;
    }

    internal async Task<JsonElement> PutAsync(string path, string body) => (await Agent.Api.Put($"/v1/{path}?token={Master}", body)).Expect(200).Json;

    internal async Task<JsonElement> GetAsync(string path) => (await Agent.Api.Get($"/v1/{path}?token={Master}")).Expect(200).Json;

    /// <summary>Creates a token with one policy, and returns the token.</summary>
    internal async Task<JsonElement> CreateTokenAsync(string name, string rules)
    {
        await PutAsync("acl/policy", JsonSerializer.Serialize(new { Name = name, Rules = rules }));
        return await PutAsync("acl/token", $$"""{"Description":"{{name}}","Policies":[{"Name":"{{name}}"}]}""");
    }

    /// <summary>Opens a tab and signs in. While this tab is open, other tabs share its token.</summary>
    internal async Task<Tab> SignInAsync(DevTools tools, string secret, Proxy? through = null)
    {
        Tab tab = await Tab.OpenAsync(tools);
        // The overview opens after signing in, and requests data that the token may be denied.
        tab.Expected = "403";
        await tab.GoAsync((through is null ? Root : through.Root + "/ui/") + "setting/sign-in");
        await tab.Type("Token", secret);
        await tab.Press("Enter");
        await tab.Sees("Signed in as");
        await tab.SeesNot("Sign in to Consul.Fast");
        return tab;
    }
}
