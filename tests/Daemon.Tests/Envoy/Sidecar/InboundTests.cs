using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Sidecar;

/// <summary>Tests the public listener, the local cluster and exposed paths.</summary>
public sealed class InboundTests : SidecarFixture
{
    private const string InlineAction = $"{Manager}.route_config.virtual_hosts.0.routes.0.route";

    [Theory]
    [InlineData("intentions")]
    [InlineData("leaf")]
    [InlineData("roots")]
    [InlineData("no roots")]
    [InlineData("mesh")]
    public void Nothing_is_generated_before_the_security_settings_are_loaded(string missing)
    {
        AddUpstream("db");
        Assert.NotNull(Generate());
        Snapshot.Reads.Clear();
        if (missing == "intentions") Snapshot.Set(new IntentionsQuery("web"), null);
        else if (missing == "leaf") Snapshot.Set(new LeafQuery("web"), null);
        else if (missing == "mesh") Snapshot.Set(new ConfigEntriesQuery("mesh", "mesh"), null);
        else Snapshot.Set(new RootsQuery(), missing == "roots" ? null : IndexedCARoots.None);

        Assert.Null(Generate());
        Assert.Contains(Snapshot.Reads, static read => read.Read is ChainQuery);
    }

    [Theory]
    [InlineData("tcp", "network.rbac network.tcp_proxy", "", "null")]
    [InlineData("unknown", "network.rbac network.tcp_proxy", "", "null")]
    [InlineData("HTTP", "network.http_connection_manager", "http.rbac http.router", """["http/1.1"]""")]
    [InlineData("http2", "network.http_connection_manager", "http.rbac http.router", """["h2","http/1.1"]""")]
    [InlineData(
        "grpc", "network.http_connection_manager", "http.grpc_stats http.grpc_http1_bridge http.rbac http.router", """["h2","http/1.1"]""")]
    public void Every_protocol_gets_mutual_TLS_and_RBAC(string protocol, string filters, string httpFilters, string alpn)
    {
        static string Join(JsonNode? list) =>
            string.Join(' ', Each(list ?? new JsonArray(), "name").Select(static name => name["envoy.filters.".Length..]));
        Proxy = Proxy with { Config = Map("protocol", protocol) };
        JsonObject listener = Listener("public_listener:0.0.0.0:21000");

        Assert.Equal(filters, Join(At(listener, "filter_chains.0.filters")));
        Assert.Equal(httpFilters, Join(At(listener, $"{Manager}.http_filters")));
        AssertJson("true", At(listener, "filter_chains.0.transport_socket.typed_config.require_client_certificate"));
        AssertJson(alpn, At(listener, $"filter_chains.0.{Tls}.alpn_protocols"));
        Assert.Equal(protocol is "HTTP" or "http2", At(listener, $"{Manager}.forward_client_cert_details") is not null);
        Assert.Equal(protocol is "http2" or "grpc", Cluster("local_app").ContainsKey("typed_extension_protocol_options"));
    }

    [Fact]
    public void Proxy_config_sets_the_address_timeouts_and_limits()
    {
        Configure("""
            {"protocol":"http","bind_address":"10.0.0.1","bind_port":"22000","local_request_timeout_ms":0,"local_idle_timeout_ms":1500,
             "LocalConnectTimeoutMs":250,"max_inbound_connections":7,"balance_inbound_connections":"exact_balance"}
            """);
        JsonObject listener = Listener("public_listener:10.0.0.1:22000");

        AssertJson("""{"exact_balance":{}}""", listener["connection_balance_config"]);
        Assert.Equal("7", $"{At(listener, "filter_chains.0.filters.0.typed_config.max_connections")}");
        AssertJson(
            """{"cluster":"local_app","timeout":"0s","idle_timeout":"1.5s"}""",
            At(listener, "filter_chains.0.filters.1.typed_config.route_config.virtual_hosts.0.routes.0.route"));
        AssertJson("\"0.25s\"", Cluster("local_app")["connect_timeout"]);
        Assert.Empty(Snapshot.Warnings);
    }

    [Fact]
    public void An_invalid_value_is_reported_and_leaves_the_other_keys_in_effect()
    {
        Configure("""{"protocol":"http","bind_port":70000,"local_request_timeout_ms":"soon","bind_address":["a","b"]}""");

        AssertJson("""{"cluster":"local_app"}""", At(Listener("public_listener:0.0.0.0:21000"), InlineAction));
        Assert.Equal(3, Snapshot.Warnings.Count);
        AssertWarns("proxy web-proxy: ignoring Proxy.Config.bind_port, which is not a number from 0 to 65535");
    }

    [Fact]
    public void The_application_may_listen_on_a_socket()
    {
        Proxy = Proxy with { LocalServiceSocketPath = "/run/web.sock" };

        AssertJson(
            """{"pipe":{"path":"/run/web.sock"}}""",
            At(Cluster("local_app"), "load_assignment.endpoints.0.lb_endpoints.0.endpoint.address"));
    }

    [Fact]
    public void The_mesh_entry_sets_TLS_parameters_and_HTTP_handling()
    {
        Snapshot.Write("""
            {"Kind":"mesh","HTTP":{"SanitizeXForwardedClientCert":true,"Incoming":{"RequestNormalization":{"MergeSlashes":true}}},
             "TLS":{"Outgoing":{"TLSMinVersion":"TLSv1_3"},"Incoming":{"TLSMinVersion":"TLSv1_2","TLSMaxVersion":"TLSv1_2",
                    "CipherSuites":["TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384","TLS_UNKNOWN"]}}}
            """);
        Configure("""{"protocol":"http"}""");
        AddUpstream("db");
        JsonObject listener = Listener("public");

        AssertJson(
            """
            {"tls_minimum_protocol_version":"TLSv1_2","tls_maximum_protocol_version":"TLSv1_2",
             "cipher_suites":["ECDHE-ECDSA-AES256-GCM-SHA384"]}
            """,
            At(listener, $"filter_chains.0.{Tls}.tls_params"));
        AssertJson(
            """{"tls_minimum_protocol_version":"TLSv1_3","tls_maximum_protocol_version":"TLSv1_3"}""",
            At(Cluster("db"), $"{Tls}.tls_params"));
        Assert.Null(At(listener, $"{Manager}.forward_client_cert_details"));
        AssertJson("true", At(listener, $"{Manager}.merge_slashes"));
        AssertWarns("ignoring the cipher suite TLS_UNKNOWN");
    }

    [Fact]
    public void Unsupported_cipher_suites_do_not_fall_back_to_the_defaults()
    {
        Snapshot.Write("""{"Kind":"mesh","TLS":{"Incoming":{"CipherSuites":["TLS_UNKNOWN"]}}}""");

        Assert.Contains("TLS_UNKNOWN", Assert.Throws<ResourceException>(Generate).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_custom_public_listener_gets_mutual_TLS_and_RBAC()
    {
        Proxy = Proxy with
        {
            Config = Map("envoy_public_listener_json", """
                {"name":"mine","filterChains":[{"filters":[{"name":"envoy.filters.network.tcp_proxy","typedConfig":{
                 "@type":"type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy","statPrefix":"p","cluster":"c"}}]}]}
                """),
        };

        Assert.Equal(["mine"], Names(ResourceType.Listener));
        AssertJson("\"envoy.filters.network.rbac\"", At(Listener("mine"), "filter_chains.0.filters.0.name"));
        AssertJson("true", At(Listener("mine"), "filter_chains.0.transport_socket.typed_config.require_client_certificate"));
    }

    [Fact]
    public void A_custom_local_cluster_replaces_only_the_local_cluster()
    {
        Proxy = Proxy with
        {
            Config = Map("envoy_local_cluster_json", """{"name":"local_app","connectTimeout":"9s"}"""),
            Expose = new(false, [new ExposePath(21500, "/metrics", 9102, "", false)]),
        };

        AssertJson("""{"name":"local_app","connect_timeout":"9s"}""", Cluster("local_app"));
        Assert.Equal(["exposed_cluster_9102", "local_app"], Names(ResourceType.Cluster));
    }

    [Fact]
    public void Custom_tracing_applies_to_the_public_listener_and_the_upstreams()
    {
        Configure("""{"protocol":"http","envoy_listener_tracing_json":"{\"verbose\":true}"}""");
        AddUpstream("db", """{"protocol":"http"}""");

        AssertJson("""{"verbose":true}""", At(Listener("public"), $"{Manager}.tracing"));
        AssertJson("""{"verbose":true}""", At(Listener("db"), $"{Manager}.tracing"));
    }

    [Theory]
    [InlineData("envoy_public_listener_json")]
    [InlineData("envoy_local_cluster_json")]
    public void An_invalid_escape_hatch_is_an_error_that_names_its_key(string key)
    {
        Proxy = Proxy with { Config = Map(key, "{") };

        Assert.StartsWith(key, Assert.Throws<ResourceException>(Generate).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Exposed_checks_admit_only_the_agent_and_only_their_path()
    {
        Snapshot.Agent = Snapshot.Agent with { AdvertiseAddress = "10.0.0.5", SupportsIPv6 = false };
        Snapshot.Set(
            new ExposedChecksQuery("web1"),
            [new(21500, "", 8080, "http", true), new(21501, "/grpc.health.v1.Health/Check", 9090, "http2", true)]);
        Assert.Single(Names(ResourceType.Listener));
        Proxy = Proxy with { Expose = new(Checks: true, null) };

        JsonObject root = Listener("exposed_path_:0.0.0.0:21500");
        AssertJson("""{"path":"/"}""", At(root, $"{Manager}.route_config.virtual_hosts.0.routes.0.match"));
        Assert.Equal(
            ["127.0.0.1", "10.0.0.5"], Each(At(root, "filter_chains.0.filter_chain_match.source_prefix_ranges"), "address_prefix"));
        AssertJson("{}", At(Listener("exposed_path_grpchealthv1HealthCheck"), $"{Manager}.http2_protocol_options"));
        Assert.True(Cluster("exposed_cluster_9090").ContainsKey("typed_extension_protocol_options"));
    }

    [Theory]
    [InlineData("builtin/ext-authz", false, "{}", "db")]
    [InlineData("builtin/lua", false, """{"ProxyType":"connect-proxy","Listener":"inbound"}""", "db")]
    [InlineData("future/extension", false, "{}", "db")]
    [InlineData("builtin/wasm", false, """{"ListenerType":"outbound"}""", "public_listener")]
    [InlineData("builtin/otel-access-logging", true, "{}", "db")]
    [InlineData("builtin/otel-access-logging", false, "{}", "db public_listener")]
    [InlineData("builtin/ext-authz", true, """{"ProxyType":"api-gateway"}""", "db public_listener")]
    public void An_extension_that_may_restrict_traffic_removes_its_listeners(string name, bool required, string arguments, string left)
    {
        Proxy = Proxy with { EnvoyExtensions = [new() { Name = name, Required = required, Arguments = Map(arguments) }] };
        AddUpstream("db");

        Assert.Equal(left, string.Join(' ', Names(ResourceType.Listener).Select(static listener => listener.Split(':')[0])));
        if (!arguments.Contains("gateway", StringComparison.Ordinal)) AssertWarns(name);
    }
}
