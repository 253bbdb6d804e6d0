using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Bootstrap;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Tests.Envoy;

public sealed class EnvoyBootstrapTests
{
    private static readonly BootstrapSettings s_settings = new()
    {
        ProxyId = "p\"1",
        Cluster = "web",
        Service = "web",
        Token = "secret",
        Agent = new(new("127.0.0.1", 8502), CaPem: "a\nb\n"),
        Admin = new("127.0.0.1", 19000),
        Variables = static name => name switch { "HOST_IP" => "10.0.0.1", "SINK" => "unix:///run/sink", _ => null },
    };

    [Fact]
    public void Listeners_share_the_admin_cluster_and_follow_the_extra_resources()
    {
        JsonNode resources = Generate(
            """
            {"envoy_prometheus_bind_addr": "[::]:9102", "envoy_stats_bind_addr": "0.0.0.0:9103",
             "envoy_extra_static_clusters_json": "{\"name\":\"a\"},{\"name\":\"b\"}", "envoy_extra_static_listeners_json": "{\"name\":\"c\"}"}
            """,
            s_settings with { Ready = new("127.0.0.1", 1), PrometheusBackendPort = "20100", PrometheusScrapePath = "/m" })["static_resources"]!;
        Assert.Equal(["local_agent", "a", "b", "prometheus_backend", "self_admin"], Select(resources["clusters"], "name"));
        Assert.Equal(
            ["c", "envoy_prometheus_metrics_listener", "envoy_metrics_listener", "envoy_ready_listener"], Select(resources["listeners"], "name"));
        Assert.Contains("20100", resources["clusters"]![3]!.ToJsonString(), StringComparison.Ordinal);
        Assert.Equal("::", (string?)resources["listeners"]![1]!["address"]!["socket_address"]!["address"]);
        Assert.Equal("""{"match":{"path":"/m"},"route":{"cluster":"prometheus_backend","prefix_rewrite":"/stats/prometheus"}}""", Route(1));
        Assert.Equal("""{"match":{"prefix":"/stats"},"route":{"cluster":"self_admin","prefix_rewrite":"/stats"}}""", Route(2));

        string Route(int listener) => resources["listeners"]![listener]!["filter_chains"]![0]!["filters"]![0]!["typed_config"]!
            ["route_config"]!["virtual_hosts"]![0]!["routes"]![0]!.ToJsonString();
    }

    [Fact]
    public void Connection_limit_is_stated_only_if_Envoy_is_known_to_accept_it()
    {
        const string Expected = """
            {"resource_monitors": [{"name": "envoy.resource_monitors.global_downstream_max_connections", "typed_config": {
             "@type": "type.googleapis.com/envoy.extensions.resource_monitors.downstream_connections.v3.DownstreamConnectionsConfig",
             "max_active_downstream_connections": "9223372036854775807"}}]}
            """;
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(Expected), GenerateFor("1.28.0")));
        Assert.Null(GenerateFor("1.27.7"));
        Assert.Null(GenerateFor(null));

        static JsonNode? GenerateFor(string? version) => Generate("{}", s_settings with { KnownEnvoyVersion = version })["overload_manager"];
    }

    [Fact]
    public void Sinks_expand_variables()
    {
        JsonNode sinks = Generate("""
            {"envoy_statsd_url": "udp://${HOST_IP}:8125", "envoy_dogstatsd_url": "$SINK", "envoy_extra_stats_sinks_json": "{\"name\":\"x\"}"}
            """)["stats_sinks"]!;
        Assert.Equal(["envoy.stat_sinks.statsd", "envoy.stat_sinks.dog_statsd", "x"], Select(sinks, "name"));
        Assert.Equal("""{"socket_address":{"address":"10.0.0.1","port_value":8125}}""", sinks[0]!["typed_config"]!["address"]!.ToJsonString());
        Assert.Equal("/run/sink", (string?)sinks[1]!["typed_config"]!["address"]!["pipe"]!["path"]);
    }

    [Fact]
    public void User_tags_come_first_and_replace_the_source_tags()
    {
        JsonArray tags = Generate("""{"envoy_stats_tags": ["Canary", "local_cluster=a=b"]}""")["stats_config"]!["stats_tags"]!.AsArray();
        Assert.Equal(
            ["canary=1", "local_cluster=a=b", "consul.source.service=web", "consul.source.namespace=default"],
            tags.Where(static tag => tag!["fixed_value"] is not null).Select(static tag => $"{tag!["tag_name"]}={tag["fixed_value"]}"));
    }

    [Fact]
    public void Escape_hatches_and_the_access_log_are_inserted()
    {
        JsonNode bootstrap = Generate(
            """{"envoy_stats_config_json": "{\"a\":1}", "Envoy_Tracing_JSON": "{\"b\":null}"}""", s_settings with { AdminAccessLog = "/log" });
        Assert.Equal("""{"a":1}""", bootstrap["stats_config"]!.ToJsonString());
        Assert.Equal("""{"b":null}""", bootstrap["tracing"]!.ToJsonString());
        Assert.Equal("/log", (string?)bootstrap["admin"]!["access_log"]![0]!["typed_config"]!["path"]);
        Assert.Equal("p\"1", (string?)bootstrap["node"]!["id"]);
    }

    [Fact]
    public void Template_has_the_fields_and_conditions_of_Go_templates()
    {
        const string Template = """
            {"token": "{{ .Token }}", "port": {{.AgentPort}}, "ns": "{{if ne .Namespace ""}}{{ .Namespace }}{{else}}default{{end}}",
             {{- if .AgentTLS -}} "ca": "{{ .AgentCAPEM }}", {{- end }} {{ if .StatsSinksJSON }} "sinks": 1, {{ end }}
             "clusters": [1{{- if .StaticClustersJSON -}}, {{ .StaticClustersJSON }}{{- end }}]}
            """;
        var config = new JsonObject { ["envoy_bootstrap_json_tpl"] = Template, ["envoy_extra_static_clusters_json"] = "{},{}" };
        Assert.Equal(
            """{"token":"secret","port":8502,"ns":"default","ca":"a\nb\n","clusters":[1,{},{}]}""", Generate(config.ToJsonString()).ToJsonString());
    }

    [Fact]
    public void Admin_API_has_the_access_log_of_the_proxy_and_that_of_the_flag()
    {
        BootstrapSettings settings = s_settings with { AccessLogs = new() { Enabled = true }, AdminAccessLog = "/admin.log" };
        Assert.Equal(["Consul Listener Filter Log", "envoy.access_loggers.file"], Select(Generate("{}", settings)["admin"]!["access_log"], "name"));
    }

    [Theory]
    [InlineData("""{"envoy_tracing_json": "{"}""", "envoy_tracing_json is not valid JSON")]
    [InlineData("""{"envoy_extra_static_clusters_json": "{},"}""", "envoy_extra_static_clusters_json is not valid JSON")]
    [InlineData("""{"envoy_statsd_url": "tcp://a:1"}""", "unsupported address protocol \"tcp\" for envoy.stat_sinks.statsd sink")]
    [InlineData("""{"envoy_stats_bind_addr": "a"}""", "invalid envoy_stats_bind_addr: address a: missing port")]
    [InlineData("""{"envoy_prometheus_bind_addr": "a:b"}""", "invalid envoy_prometheus_bind_addr: \"b\" is not a port")]
    [InlineData("""{"envoy_bootstrap_json_tpl": "{{ .Other }}"}""", "envoy_bootstrap_json_tpl: can't evaluate field Other")]
    [InlineData("""{"envoy_bootstrap_json_tpl": "{{ .Token }}"}""", "the result of envoy_bootstrap_json_tpl is not valid JSON")]
    public void Invalid_setting_is_named(string config, string error) =>
        Assert.Contains(error, Assert.Throws<ResourceException>(() => Generate(config)).Message, StringComparison.Ordinal);

    private static JsonNode Generate(string config, BootstrapSettings? settings = null) => JsonNode.Parse(
        EnvoyBootstrap.Generate((settings ?? s_settings) with { Config = JsonFreeMap.Read(JsonElement.Parse(config)) }, Assert.Fail))!;

    private static IEnumerable<string?> Select(JsonNode? list, string field) => list!.AsArray().Select(item => (string?)item![field]);
}
