using System.Net;
using System.Text.Json;

namespace Consul.Fast.Browser.Tests;

/// <summary>If the reply to a write is lost, the web UI reads again, or says that the outcome is unknown.</summary>
[Collection(StageCollection.Name)]
public sealed class LostReplyTests(Stage stage, GuardedStage guarded) : IClassFixture<GuardedStage>
{
    private const string Unknown = "The change may or may not have been applied.";

    private static readonly HttpClient s_client = new(new SocketsHttpHandler { UseProxy = false });
    private static readonly FakeResponse s_badGateway = new(502, "Bad Gateway");

    [BrowserFact]
    public async Task Saved_key_is_reported_as_saved_and_can_be_undone()
    {
        await stage.Keys(("lost/one", "old"));
        using Proxy proxy = stage.NewProxy();
        proxy.Handler = request => LoseReply(request, stage.Agent.HttpAddress);
        await using Tab tab = await EditAsync("lost/one", proxy);
        await tab.Sees("Saved one");
        await tab.Click("Undo");
        await tab.Sees("Undone");
        Assert.Equal("old", await stage.Agent.ReadAsync("lost/one"));
    }

    [BrowserFact]
    public async Task Save_that_cannot_be_verified_is_unknown_and_blames_no_other_client()
    {
        await stage.Keys(("lost/two", "old"));
        using Proxy proxy = stage.NewProxy();
        bool isCut = false;
        proxy.Handler = request => isCut ? s_badGateway : (isCut = request.HttpMethod == "PUT") ? LoseReply(request, stage.Agent.HttpAddress) : null;
        await using Tab tab = await EditAsync("lost/two", proxy);
        await tab.Sees(Unknown);
        Assert.Equal("new", await tab.EvaluateAsync<string>("document.querySelector('textarea').value"));
        proxy.Handler = static _ => null;
        await tab.Until("document.querySelector('code-text')?.text === 'new'", "the saved value in place of the draft");
        await tab.Click("Settings");
        await tab.Click("Undo");
        await tab.Sees("– undone");
        Assert.Equal("old", await stage.Agent.ReadAsync("lost/two"));
    }

    [BrowserFact]
    public async Task Request_that_never_arrived_leaves_the_draft()
    {
        await stage.Keys(("lost/three", "old"));
        using Proxy proxy = stage.NewProxy();
        proxy.Handler = static request => request.HttpMethod == "PUT" ? s_badGateway : null;
        await using Tab tab = await EditAsync("lost/three", proxy);
        await tab.Sees(Unknown);
        proxy.Handler = static _ => null;
        await tab.Click("Save");
        await tab.Sees("Saved three");
        Assert.Equal("new", await stage.Agent.ReadAsync("lost/three"));
    }

    [BrowserFact]
    public async Task Saved_intention_is_reported_as_saved()
    {
        await stage.Intend("lossy", "ledger", """{"Action":"allow"}""");
        using Proxy proxy = stage.NewProxy();
        proxy.Handler = request => LoseReply(request, stage.Agent.HttpAddress);
        await using Tab tab = await stage.OpenAsync("dc1/intentions/default:lossy:default:ledger", proxy);
        tab.Expected = "502";
        await tab.Click("Edit");
        await tab.Choose("Action", "deny");
        await tab.Press("Ctrl+s");
        await tab.Sees("Saved: lossy may not call ledger");
        await tab.Click("Delete");
        await tab.Sees("Removed: lossy may not call ledger");
    }

    [BrowserFact]
    public async Task Saved_role_is_unknown_and_blames_no_other_client()
    {
        JsonElement role = await guarded.PutAsync("acl/role", """{"Name":"lossy"}""");
        using var proxy = new Proxy($"http://{guarded.Agent.HttpAddress}") { Handler = request => LoseReply(request, guarded.Agent.HttpAddress) };
        await using Tab tab = await guarded.SignInAsync(stage.Browser.Tools, GuardedStage.Master, proxy);
        tab.Expected = "Failed to load resource";
        await tab.Move($"dc1/acls/roles/{role.GetProperty("ID")}");
        await tab.Click("Edit");
        await tab.Type("Description", "mine");
        await tab.Click("Save");
        await tab.Sees(Unknown);
        await tab.Sees("Another client or an unconfirmed write of yours changed this role");
        await tab.Click("Cancel");
        await tab.Click("Delete");
        await tab.Sees("It is not in use in dc1.");
        await tab.Click("Delete");
        await tab.Sees("Deleted role lossy");
    }

    /// <summary>Forwards a write to the agent, and responds as a gateway whose connection broke.</summary>
    private static FakeResponse? LoseReply(HttpListenerRequest request, string agent)
    {
        if (request.HttpMethod is not ("PUT" or "DELETE")) return null;
        using var write = new HttpRequestMessage(new HttpMethod(request.HttpMethod), $"http://{agent}{request.RawUrl![Proxy.Prefix.Length..]}");
        using var body = new StreamReader(request.InputStream);
        write.Content = new StringContent(body.ReadToEnd());
        if (request.Headers["X-Consul-Token"] is { } token) write.Headers.Add("X-Consul-Token", token);
        s_client.Send(write).Dispose();
        return s_badGateway;
    }

    private async Task<Tab> EditAsync(string key, Proxy proxy)
    {
        Tab tab = await stage.OpenAsync($"dc1/kv/{key}/edit", proxy);
        tab.Expected = "Failed to load resource";
        await tab.Click("Edit");
        await tab.Type("Text", "new");
        await tab.Click("Save");
        return tab;
    }
}
