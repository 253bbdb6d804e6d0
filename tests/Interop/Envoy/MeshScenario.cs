using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Envoy;

/// <summary>A mesh with every kind of proxy.</summary>
internal static class MeshScenario
{
    public static readonly string[] Proxies = ["web-proxy", "rpc-proxy", "db-proxy", "clear-proxy", "custom-proxy", "in", "out", "mesh"];

    private static readonly string[] s_entries =
    [
        """{"Kind": "service-defaults", "Name": "web", "Protocol": "http"}""",
        """{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}""",
        """{"Kind": "service-defaults", "Name": "rpc", "Protocol": "grpc"}""",
        """{"Kind": "service-defaults", "Name": "rpc2", "Protocol": "grpc"}""",
        """{"Kind": "service-defaults", "Name": "legacy", "Protocol": "http2"}""",
        """
        {"Kind": "service-resolver", "Name": "api", "DefaultSubset": "v1", "ConnectTimeout": "15s",
         "Subsets": {"v1": {"Filter": "Service.Meta.v == 1"}, "v2": {"Filter": "Service.Meta.v == 2", "OnlyPassing": true}},
         "Failover": {"v2": {"ServiceSubset": "v1"}},
         "LoadBalancer": {"Policy": "ring_hash", "RingHashConfig": {"MinimumRingSize": 10, "MaximumRingSize": 100}, "HashPolicies": [
           {"Field": "header", "FieldValue": "x-user"}, {"Field": "query_parameter", "FieldValue": "user"},
           {"Field": "cookie", "FieldValue": "c", "CookieConfig": {"TTL": "30s", "Path": "/p"}},
           {"Field": "cookie", "FieldValue": "s", "CookieConfig": {"Session": true}}, {"SourceIP": true, "Terminal": true}]}}
        """,
        """
        {"Kind": "service-resolver", "Name": "rpc", "LoadBalancer": {"Policy": "least_request", "LeastRequestConfig": {"ChoiceCount": 3}}}
        """,
        """
        {"Kind": "service-splitter", "Name": "api",
         "Splits": [{"Weight": 66.67, "ServiceSubset": "v1"}, {"Weight": 33.33, "ServiceSubset": "v2"}]}
        """,
        """
        {"Kind": "service-router", "Name": "api", "Routes": [
          {"Match": {"HTTP": {"PathPrefix": "/admin/", "Methods": ["GET", "POST"]}}, "Destination": {"ServiceSubset": "v2",
           "PrefixRewrite": "/", "RequestTimeout": "1.5s", "NumRetries": 4, "RetryOnConnectFailure": true, "RetryOnStatusCodes": [503]}},
          {"Match": {"HTTP": {"PathExact": "/e", "Header": [{"Name": "a", "Exact": "1"}, {"Name": "b", "Present": true, "Invert": true},
           {"Name": "c", "Regex": "r.*"}, {"Name": "d", "Prefix": "p"}, {"Name": "e", "Suffix": "s"}]}}},
          {"Match": {"HTTP": {"PathRegex": "/r.*",
           "QueryParam": [{"Name": "q", "Exact": "1"}, {"Name": "p", "Present": true}, {"Name": "r", "Regex": "x+"}]}}}]}
        """,
        """
        {"Kind": "service-intentions", "Name": "web", "Sources": [{"Name": "in", "Action": "allow"}, {"Name": "*", "Action": "deny"},
          {"Name": "admin", "Permissions": [{"Action": "allow", "HTTP": {"PathRegex": "/a.*", "Methods": ["GET", "PUT"]}},
            {"Action": "allow", "HTTP": {"PathExact": "/b"}},
            {"Action": "deny", "HTTP": {"PathPrefix": "/", "Header": [{"Name": "a", "Suffix": "s", "Invert": true}]}}]}]}
        """,
        """{"Kind": "service-intentions", "Name": "rpc", "Sources": [{"Name": "db", "Action": "deny"}]}""",
        """
        {"Kind": "service-intentions", "Name": "db", "Sources": [{"Name": "web", "Action": "allow"}, {"Name": "*", "Action": "deny"}]}
        """,
        """{"Kind": "service-intentions", "Name": "legacy", "Sources": [{"Name": "clear", "Action": "deny"}]}""",
        """{"Kind": "service-intentions", "Name": "ext", "Sources": [{"Name": "clear", "Action": "deny"}]}""",
        // These names have a virtual IP but no instance, so only Consul.Fast would make them upstreams of the transparent proxy.
        .. from name in (string[])["api", "rpc2", "stats", "custom"]
           select $$"""{"Kind": "service-intentions", "Name": "{{name}}", "Sources": [{"Name": "clear", "Action": "deny"}]}""",
        """
        {"Kind": "ingress-gateway", "Name": "in", "TLS": {"Enabled": true}, "Listeners": [
          {"Port": 9000, "Protocol": "tcp", "Services": [{"Name": "db"}]},
          {"Port": 9002, "Protocol": "grpc", "Services": [{"Name": "rpc"}]},
          {"Port": 9001, "Protocol": "http", "Services": [{"Name": "web"}, {"Name": "api", "Hosts": ["api.example", "*.api.example"]}]}]}
        """,
        """
        {"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "legacy"},
          {"Name": "ext", "CAFile": "/ca.pem", "CertFile": "/cert.pem", "KeyFile": "/key.pem", "SNI": "ext.example"}]}
        """,
    ];

    /// <summary>In Consul 1.10, only a proxy with a <c>DestinationServiceID</c> inherits the protocol of its service.</summary>
    private static readonly string[] s_services =
    [
        """{"Name": "ext", "Address": "ext.example", "Port": 443}""",
        """{"Name": "legacy", "Port": 7000}""",
        """{"Name": "rpc", "Port": 7004}""",
        """{"Kind": "ingress-gateway", "Name": "in", "Port": 8443}""",
        """{"Kind": "terminating-gateway", "Name": "out", "Port": 8444}""",
        """{"Kind": "mesh-gateway", "Name": "mesh", "Port": 8445}""",
        """
        {"Kind": "connect-proxy", "Name": "api-proxy", "ID": "api1", "Port": 21001, "Meta": {"v": "1"},
         "Weights": {"Passing": 200, "Warning": 1}, "Proxy": {"DestinationServiceName": "api", "LocalServicePort": 7001}}
        """,
        """
        {"Kind": "connect-proxy", "Name": "api-proxy", "ID": "api2", "Port": 21002, "Meta": {"v": "2"},
         "Check": {"TTL": "24h", "Status": "warning"}, "Proxy": {"DestinationServiceName": "api", "LocalServicePort": 7002}}
        """,
        """
        {"Kind": "connect-proxy", "Name": "db-proxy", "Port": 21003, "Proxy": {"DestinationServiceName": "db",
         "LocalServiceSocketPath": "/db.sock", "Config": {"bind_address": "127.0.0.2", "bind_port": 22003}}}
        """,
        """
        {"Kind": "connect-proxy", "Name": "rpc-proxy", "Port": 21004, "TaggedAddresses": {"virtual": {"Address": "10.96.0.8", "Port": 1}},
         "Proxy": {"DestinationServiceName": "rpc", "LocalServicePort": 7004, "TransparentProxy": {"DialedDirectly": true},
                   "DestinationServiceID": "rpc", "Config": {"local_request_timeout_ms": 0, "local_connect_timeout_ms": 250}}}
        """,
        """
        {"Kind": "connect-proxy", "Name": "web-proxy", "Port": 21005, "Proxy": {"DestinationServiceName": "web", "LocalServicePort": 7005,
         "DestinationServiceID": "web",
         "Expose": {"Paths": [{"Path": "/metrics", "LocalPathPort": 9102, "ListenerPort": 21600, "Protocol": "http2"}]}, "Upstreams": [
           {"DestinationName": "db", "LocalBindPort": 9191, "Config": {"connect_timeout_ms": 1234,
            "limits": {"max_connections": 0, "max_pending_requests": 6}, "passive_health_check": {"interval": "22s", "max_failures": 3}}},
           {"DestinationName": "api", "LocalBindPort": 9192}, {"DestinationName": "rpc", "LocalBindPort": 9193},
           {"DestinationType": "prepared_query", "DestinationName": "query", "LocalBindPort": 9194},
           {"DestinationName": "legacy", "LocalBindSocketPath": "/legacy.sock", "LocalBindSocketMode": "0600"}]}}
        """,
        """
        {"Kind": "connect-proxy", "Name": "clear-proxy", "Port": 21006,
         "Proxy": {"DestinationServiceName": "clear", "LocalServicePort": 7006, "Mode": "transparent"}}
        """,
        """
        {"Kind": "connect-proxy", "Name": "stats-proxy", "Port": 21008, "Proxy": {"DestinationServiceName": "stats", "Config": {
         "envoy_prometheus_bind_addr": "127.0.0.1:9102", "envoy_stats_bind_addr": "127.0.0.1:9103", "envoy_stats_tags": ["a=b"],
         "envoy_statsd_url": "udp://127.0.0.1:8125", "envoy_dogstatsd_url": "unix:///statsd.sock", "envoy_stats_flush_interval": "5s"}}}
        """,
    ];

    private static readonly string[] s_newerEntries =
    [
        """{"Kind": "mesh", "AllowEnablingPermissiveMutualTLS": true}""",
        """{"Kind": "proxy-defaults", "Name": "global", "AccessLogs": {"Enabled": true}, "MutualTLSMode": "permissive"}""",
        """{"Kind": "service-defaults", "Name": "site", "Protocol": "http", "Destination": {"Addresses": ["a.example"], "Port": 80}}""",
        """{"Kind": "service-defaults", "Name": "vault", "Destination": {"Addresses": ["b.example", "192.0.2.1"], "Port": 443}}""",
        """{"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "*"}, {"Name": "ext", "CAFile": "/ca.pem", "SNI": "e.example"}]}""",
        """
        {"Kind": "jwt-provider", "Name": "local", "Issuer": "a", "Audiences": ["b"], "JSONWebKeySet": {"Local": {"Filename": "/keys"}},
         "Locations": [{"Header": {"Name": "c", "ValuePrefix": "d "}}, {"QueryParam": {"Name": "e"}}, {"Cookie": {"Name": "f"}}],
         "Forwarding": {"HeaderName": "g"}, "CacheConfig": {"Size": 10}}
        """,
        """
        {"Kind": "jwt-provider", "Name": "remote", "Issuer": "a", "JSONWebKeySet": {"Remote": {"URI": "https://idp.example/keys",
         "CacheDuration": "60s", "RetryPolicy": {"RetryPolicyBackOff": {"MaxInterval": "5s"}},
         "JWKSCluster": {"DiscoveryType": "LOGICAL_DNS", "TLSCertificates": {"TrustedCA": {"Filename": "/ca.pem"}}}}}}
        """,
        """
        {"Kind": "service-intentions", "Name": "rpc", "JWT": {"Providers": [{"Name": "local"}, {"Name": "remote"}]},
         "Sources": [{"Name": "db", "Permissions": [{"Action": "allow", "HTTP": {"PathPrefix": "/a"},
           "JWT": {"Providers": [{"Name": "local", "VerifyClaims": [{"Path": ["a", "b"], "Value": "c"}]}]}}]}]}
        """,
        """
        {"Kind": "service-defaults", "Name": "web", "Protocol": "http", "MaxInboundConnections": 10, "LocalConnectTimeoutMs": 100,
         "LocalRequestTimeoutMs": 200, "BalanceInboundConnections": "exact_balance",
         "UpstreamConfig": {"Defaults": {"BalanceOutboundConnections": "exact_balance", "PassiveHealthCheck":
           {"Interval": "1s", "MaxFailures": 2, "EnforcingConsecutive5xx": 50, "MaxEjectionPercent": 20, "BaseEjectionTime": "3s"}}}}
        """,
        """
        {"Kind": "service-resolver", "Name": "rpc", "RequestTimeout": "3s", "LoadBalancer": {"Policy": "maglev"},
         "Failover": {"*": {"Targets": [{"Service": "rpc2"}]}}}
        """,
        """
        {"Kind": "service-router", "Name": "api", "Routes": [{"Match": {"HTTP": {"PathPrefix": "/a", "CaseInsensitive": true}},
         "Destination": {"IdleTimeout": "9s", "RetryOn": ["reset"], "ResponseHeaders": {"Remove": ["c"]},
                         "RequestHeaders": {"Add": {"a": "1"}, "Set": {"b": "2"}}}}]}
        """,
        """
        {"Kind": "service-intentions", "Name": "web", "Sources": [{"Name": "db", "Peer": "other", "Action": "allow"},
          {"Name": "admin", "Permissions": [{"Action": "deny", "HTTP": {"Header": [{"Name": "a", "Contains": "b", "IgnoreCase": true}]}}]}]}
        """,
        """
        {"Kind": "ingress-gateway", "Name": "in", "TLS": {"Enabled": true, "TLSMinVersion": "TLSv1_3"}, "Defaults": {"MaxConnections": 7},
         "Listeners": [{"Port": 9001, "Protocol": "http", "Services": [{"Name": "api", "RequestHeaders": {"Set": {"a": "1"}}},
           {"Name": "web", "Hosts": ["web.example"], "TLS": {"SDS": {"ClusterName": "sds", "CertResource": "web"}}}]}]}
        """,
        """
        {"Kind": "mesh", "ValidateClusters": true, "TransparentProxy": {"MeshDestinationsOnly": true},
         "TLS": {"Incoming": {"TLSMinVersion": "TLSv1_2", "CipherSuites": ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"]},
                 "Outgoing": {"TLSMaxVersion": "TLSv1_3"}},
         "HTTP": {"Incoming": {"RequestNormalization":
           {"MergeSlashes": true, "PathWithEscapedSlashesAction": "REJECT_REQUEST", "HeadersWithUnderscoresAction": "DROP_HEADER"}}}}
        """,
    ];

    /// <summary>Registers the proxies, with only the settings that Consul 1.10 has.</summary>
    public static async Task WriteAsync(Api api)
    {
        await Until.True(async () => (await api.Get("/v1/agent/connect/ca/leaf/web")).Status == 200, "the CA issues certificates");
        foreach (string entry in s_entries) await WriteEntryAsync(api, entry);
        (await api.Send(HttpMethod.Post, "/v1/query", """{"Name": "query", "Service": {"Service": "db"}}"""u8.ToArray())).Expect(200);
        string[] services = [.. s_services, CreateCustomProxy()];
        foreach (string service in services) (await api.Put("/v1/agent/service/register", service)).Expect(200);
        await Until.True(
            async () => (await api.Get("/v1/catalog/node/n1")).Text.Split("\"Weights\"").Length > services.Length + 1,
            "the catalog has the services and the server");
    }

    /// <summary>Adds settings of later Consul versions. The mesh entry, with <c>MergeSlashes</c>, is written last.</summary>
    public static async Task WriteNewerSettingsAsync(Api api)
    {
        foreach (string entry in s_newerEntries) (await api.Put("/v1/config", entry)).Expect(200);
    }

    /// <summary>Consul rejects intentions until its leader has finished migrating them.</summary>
    public static Task WriteEntryAsync(Api api, string entry) =>
        Until.True(async () => (await api.Put("/v1/config", entry)).Status == 200, $"the agent accepts {entry}");

    private static string CreateCustomProxy()
    {
        static string Listener(string name) => $$$"""
            {"@type": "type.googleapis.com/envoy.config.listener.v3.Listener", "name": "{{{name}}}",
             "address": {"socketAddress": {"address": "127.0.0.1", "portValue": 21007}}, "filterChains": [{"filters": [
               {"name": "envoy.filters.network.tcp_proxy", "typedConfig": {"statPrefix": "custom", "cluster": "local_app",
                "@type": "type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy"}}]}]}
            """;
        static string Cluster(string name) => $$"""
            {"@type": "type.googleapis.com/envoy.config.cluster.v3.Cluster", "name": "{{name}}", "connectTimeout": "0.5s",
             "type": "ORIGINAL_DST", "lbPolicy": "CLUSTER_PROVIDED"}
            """;

        JsonNode service = JsonNode.Parse("""
            {"Kind": "connect-proxy", "Name": "custom-proxy", "Port": 21007, "Proxy": {"DestinationServiceName": "custom",
             "LocalServicePort": 7007, "Upstreams": [{"DestinationName": "db", "LocalBindPort": 9195}]}}
            """)!;
        service["Proxy"]!["Config"] =
            new JsonObject { ["envoy_public_listener_json"] = Listener("public"), ["envoy_local_cluster_json"] = Cluster("local_app") };
        service["Proxy"]!["Upstreams"]![0]!["Config"] =
            new JsonObject { ["envoy_listener_json"] = Listener("upstream"), ["envoy_cluster_json"] = Cluster("upstream") };
        return service.ToJsonString();
    }
}
