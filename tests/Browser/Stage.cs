using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>The shared fixture: one agent with some services and keys, and one browser.</summary>
public sealed class Stage : IAsyncLifetime
{
    /// <summary>An HTML injection payload for user-supplied text fields.</summary>
    public const string Markup = "<img src=x onerror=alert(1)>";

    internal Agent Agent { get; private set; } = null!;

    internal Chromium Browser { get; private set; } = null!;

    internal string Root => $"http://{Agent.HttpAddress}/ui/";

    public async ValueTask InitializeAsync()
    {
        if (BrowserFactAttribute.SkipReason is not null) return;
        Task<Chromium> browser = Chromium.StartAsync();
        const string Dashboards = "\"dashboard_url_templates\":{\"service\":\"http://127.0.0.1:1/{{Service.Name}}/{{Datacenter}}\"}";
        Agent = await Agent.StartAsync(new AgentOptions { NodeName = "server-1", Config = $$$"""{"connect":{"enabled":true},"ui_config":{"enabled":true,{{{Dashboards}}}}}""" });
        Browser = await browser;
        await Register("web", "web-1", "node-1", "critical", "connection refused");
        await Register("web", "web-2", "node-2", "passing", "all fine");
        await Register("db", "db-1", "node-1", "warning", "disk is full");
        await Register(Markup, "evil", "node-2", "critical", Markup);
        await Sidecar("web", "web-1", """{"DestinationName":"db","LocalBindPort":9191},{"DestinationName":"cache","LocalBindPort":9192}""");
        await Sidecar("db", "db-1", "");
        await Gateway("ingress-gateway", "door", """ "Listeners":[{"Port":8080,"Services":[{"Name":"behind-door"}]}] """);
        await Gateway("terminating-gateway", "exit", """ "Services":[{"Name":"behind-exit"}] """);
        // A new leader needs a moment before intentions are writable and autopilot reports healthy.
        await Until.True(
            async () => (await Agent.Api.Put("/v1/connect/intentions/exact?source=web&destination=db", """{"Action":"allow","Description":"orders"}""")).Status == 200,
            "intentions to become writable");
        await Until.True(async () => (await Agent.Api.Get("/v1/operator/autopilot/health")).Status == 200, "autopilot to report healthy");
        await Keys(("config/db", "{\n  \"host\": \"a\"\n}\n"), ("config/web/port", "80"), ("motd", "Hello"), ("config/markup", Markup));
    }

    public async ValueTask DisposeAsync()
    {
        if (Browser is not null) await Browser.DisposeAsync();
        Agent?.Dispose();
    }

    internal Proxy NewProxy() => new($"http://{Agent.HttpAddress}");

    internal async Task<Tab> OpenAsync(string path = "", Proxy? through = null)
    {
        Tab tab = await Tab.OpenAsync(Browser.Tools);
        await tab.GoAsync((through is null ? Root : through.Root + "/ui/") + path);
        return tab;
    }

    internal async Task Register(string service, string id, string node, string status, string output)
    {
        var body = new JsonObject
        {
            ["Node"] = node,
            ["Address"] = "10.0.0.1",
            ["Service"] = new JsonObject
            {
                ["Service"] = service,
                ["ID"] = id,
                ["Port"] = 80,
                ["Tags"] = new JsonArray(service == Markup ? Markup : "blue"),
                ["Meta"] = new JsonObject { ["link"] = "javascript:alert(1)", ["note"] = Markup, ["external-source"] = service == "db" ? "nomad" : "" },
            },
            ["Check"] = new JsonObject
            {
                ["CheckID"] = id,
                ["Name"] = "health",
                ["ServiceID"] = id,
                ["Status"] = status,
                ["Output"] = output,
            },
        };
        (await Agent.Api.Put("/v1/catalog/register", body.ToJsonString())).Expect(200);
    }

    /// <summary>Registers a sidecar proxy with the given upstreams for a service instance.</summary>
    private async Task Sidecar(string service, string id, string upstreams)
    {
        string body = $$"""
            {"Node":"node-1","Address":"10.0.0.1","Service":{"Kind":"connect-proxy","Service":"{{service}}-sidecar-proxy","Port":21000,
             "Proxy":{"DestinationServiceName":"{{service}}","DestinationServiceID":"{{id}}","Upstreams":[{{upstreams}}] } } }
            """;
        (await Agent.Api.Put("/v1/catalog/register", body)).Expect(200);
    }

    private async Task Gateway(string kind, string name, string settings)
    {
        (await Agent.Api.Put("/v1/catalog/register", $$"""{"Node":"node-8","Address":"10.0.0.1","Service":{"Kind":"{{kind}}","Service":"{{name}}","Port":443} }""")).Expect(200);
        (await Agent.Api.Put("/v1/config", $$"""{"Kind":"{{kind}}","Name":"{{name}}",{{settings}}}""")).Expect(200);
    }

    internal async Task Intend(string source, string destination, string body) =>
        (await Agent.Api.Put($"/v1/connect/intentions/exact?source={source}&destination={destination}", body)).Expect(200);

    internal async Task Keys(params (string Key, string Value)[] keys)
    {
        foreach ((string key, string value) in keys) (await Agent.Api.Put($"/v1/kv/{Uri.EscapeDataString(key)}", value)).Expect(200);
    }
}

/// <summary>The tests run sequentially because they share one browser.</summary>
[CollectionDefinition(Name)]
public sealed class StageCollection : ICollectionFixture<Stage>
{
    public const string Name = "browser";
}
