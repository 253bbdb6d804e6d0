using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>Service traffic metrics in the web UI. Each test has its own agent and a fake metrics server.</summary>
[Collection(StageCollection.Name)]
public sealed class TrafficTests(Stage stage)
{
    private readonly ConcurrentQueue<string> _requests = new();

    [BrowserFact]
    public async Task Prometheus_metrics_are_shown_for_the_service_and_its_upstreams()
    {
        using Proxy prometheus = stage.NewProxy();
        prometheus.Handler = Prometheus;
        using Agent agent = await StartAsync(prometheus, """ "metrics_provider":"prometheus" """);
        await using Tab tab = await OpenAsync(agent);
        await tab.Sees("Connections 1.23K/s");
        await tab.Until("[...document.querySelectorAll('.topology li')].some(row => /db.*Requests 7/s.test(row.innerText))", "the metrics for db");
        await tab.Until("document.querySelector('.traffic line-plot .line')?.getAttribute('d').includes('L')", "a line in the traffic chart");
        await tab.Sees("In 1.23 kbit/s");
        await AccessibilityTests.CheckAsync(tab, "traffic");
        Assert.All(_requests, static query => Assert.Contains("_service=\"web\"", query, StringComparison.Ordinal));

        prometheus.Handler = static _ => new FakeResponse(503, "not ready");
        tab.Expected = "503";
        await tab.GoAsync(GetTopology(agent));
        await tab.Sees("No metrics. Prometheus returned 503: not ready");
        await tab.Sees("db");
        prometheus.Handler = static _ => new FakeResponse(200, "{}");
        await tab.GoAsync(GetTopology(agent));
        await tab.Sees("is not Prometheus");
    }

    [BrowserFact]
    public async Task Custom_provider_gets_its_options_and_reaches_only_the_metrics_proxy()
    {
        using Proxy server = stage.NewProxy();
        server.Handler = request =>
        {
            _requests.Enqueue(request.Url!.AbsolutePath);
            return new FakeResponse(200, """{"value":"42"}""");
        };
        string script = Path.Combine(stage.Agent.Folder, "provider.js");
        await File.WriteAllTextAsync(script, $$"""
            // </script> <!-- with Windows line endings
            const tried = async attempt => { try { await attempt(); return 'reached'; } catch { return 'refused'; } };
            window.consul.registerMetricsProvider('own', {
              init(options) { this.options = options; },
              serviceRecentSummarySeries: async () => ({ unitSuffix: '', labels: {}, data: [] }),
              upstreamRecentSummaryStats: async () => ({ stats: { 'db.default.dc1': [{ label: 'MARKUP', value: '{{Stage.Markup}}' }] } }),
              downstreamRecentSummaryStats: async () => ({ stats: {} }),
              async serviceRecentSummaryStats(service, dc) {
                const { fetch: proxied, greeting } = this.options;
                return { stats: Object.entries({
                  ASKED: `${greeting} ${service} ${dc} ${(await (await proxied('/v1/figures')).json()).value}`,
                  API: await tried(() => proxied('/../../../kv/motd')),
                  ESCAPED: await tried(() => proxied('/..%2F..%2F..%2Fkv/motd')),
                  SERVER: await tried(() => fetch('{{server.Root}}/v1/direct', { mode: 'no-cors' })),
                  PAGE: await tried(() => parent.document.title),
                }).map(([label, value]) => ({ label, value })) };
              },
            });
            """.ReplaceLineEndings("\r\n"));
        using Agent agent = await StartAsync(
            server, $$""" "metrics_provider":"own","metrics_provider_files":["{{script}}"],"metrics_provider_options_json":"{\"greeting\":\"hello\"}" """);
        await using Tab tab = await OpenAsync(agent, expected: "/direct");
        foreach (string text in (string[])["ASKED hello web dc1 42", "API refused", "ESCAPED refused", "SERVER refused", "PAGE refused", Stage.Markup])
            await tab.Sees(text);
        Assert.EndsWith("/figures", Assert.Single(_requests), StringComparison.Ordinal);

        File.Delete(script);
        await using Tab other = await OpenAsync(agent, expected: "cannot read");
        await other.Sees("provider.js: the agent cannot read it: no such file or directory");
    }

    private static string GetTopology(Agent agent) => $"http://{agent.HttpAddress}/ui/dc1/services/web/topology";

    private static async Task<Agent> StartAsync(Proxy server, string provider)
    {
        string paths = JsonSerializer.Serialize(
            ((string[])["/api/v1/query", "/api/v1/query_range", "/v1/figures"]).Select(path => new Uri(server.Root).AbsolutePath + path));
        Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = $$"""
                {"connect":{"enabled":true},"ui_config":{"enabled":true,{{provider}},"metrics_proxy":{"base_url":"{{server.Root}}","path_allowlist":{{paths}} } } }
                """,
        });
        (await agent.Api.Put("/v1/agent/service/register", """{"Name":"db","Port":1,"Connect":{"SidecarService":{"Checks":[]}}}""")).Expect(200);
        (await agent.Api.Put("/v1/agent/service/register", """
            {"Name":"web","Port":2,"Connect":{"SidecarService":{"Proxy":{"Upstreams":[{"DestinationName":"db","LocalBindPort":3}]}}}}
            """)).Expect(200);
        return agent;
    }

    private async Task<Tab> OpenAsync(Agent agent, string? expected = null)
    {
        await Until.True(async () => (await agent.Api.Get("/v1/catalog/service/web-sidecar-proxy")).Json.GetArrayLength() == 1, "web's sidecar proxy in the catalog");
        Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        tab.Expected = expected;
        await tab.GoAsync(GetTopology(agent));
        return tab;
    }

    private FakeResponse Prometheus(HttpListenerRequest request)
    {
        string query = request.QueryString["query"]!;
        _requests.Enqueue(query);
        long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        string result = request.QueryString["start"] is not null ? $$"""{"metric":{},"values":[[{{now - 10}},"5"],[{{now}},"9"]]}"""
            : query.Contains("public_listener", StringComparison.Ordinal) ? $$"""{"metric":{},"value":[{{now}},"1234.5"]}"""
            : query.Contains("envoy_http_downstream_rq_completed", StringComparison.Ordinal)
                ? $$"""{"metric":{"consul_upstream_service":"db","consul_upstream_namespace":"default","consul_upstream_datacenter":"dc1"},"value":[{{now}},"7"]}"""
                : "";
        return new FakeResponse(200, $$"""{"status":"success","data":{"result":[{{result}}]} }""");
    }
}
