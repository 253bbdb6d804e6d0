using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy;

public sealed class TerminatingGatewayTests() : GatewayFixture(ServiceKinds.TerminatingGateway)
{
    private const string Listener = "default:127.0.160.2:8443";

    /// <summary>In the recording, Consul applies the cluster's only resolver to every service.</summary>
    [Fact]
    public void Resources_equal_the_recording_except_for_the_last_chain()
    {
        const string Recording = "xds-terminating-gateway.json";
        Gateway = Gateway with { Service = "term", Port = 8444 };
        Link("tcp", "ext", "legacy");
        IReadOnlyList<IConfigEntry> resolver = Snapshot.Get(new ConfigEntriesQuery(ConfigEntryKinds.ServiceResolver, "api"))!;
        Snapshot.Set(new ConfigEntriesQuery(ConfigEntryKinds.ServiceResolver, "legacy"), resolver);
        Snapshot.Set(
            new ConfigEntriesQuery(ConfigEntryKinds.ServiceResolver, "ext"), [(ServiceResolverConfigEntry)resolver[0] with { DefaultSubset = "" }]);
        Snapshot.Set(new InstancesQuery("ext", "dc1", Connect: false), [FakeSnapshot.Instance("ext.example.test", 443)]);

        // Current Envoy versions get a matcher for DNS names, which the recording cannot show.
        RecordedMesh.AssertMatches(Recording, Generate(new(20)), new(20), ResourceType.Cluster, ResourceType.Route);
        foreach ((string name, JsonObject recorded) in RecordedMesh.Read(Recording, ResourceType.Endpoints))
            AssertRecorded(ResourceType.Endpoints, name, recorded);
        (string listener, JsonObject expected) = RecordedMesh.Read(Recording, ResourceType.Listener).Single();
        expected["filter_chains"]!.AsArray()[^1]!["filters"]!.AsArray().RemoveAt(0);
        AssertRecorded(ResourceType.Listener, listener, expected);

        void AssertRecorded(ResourceType type, string name, JsonObject recorded) =>
            AssertJson(RecordedResources.Upgrade(type.Message, recorded, EnvoyVersion.Latest).ToJsonString(), Decode(type, name));
    }

    [Theory]
    [InlineData("db", "service:write")]
    [InlineData("team/db", "slash")]
    public void Warning_names_why_a_certificate_is_rejected(string service, string reason)
    {
        Write("tcp", """{"Name":"*"}""", service, "legacy");
        Snapshot.Reject(new LeafQuery(service));
        Assert.Equal([$"legacy{Suffix}"], Names(ResourceType.Cluster));
        Assert.Contains(reason, Assert.Single(Snapshot.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("leaf")]
    [InlineData("intentions")]
    [InlineData("settings")]
    public void Service_with_missing_data_is_unreachable(string missing)
    {
        Write("tcp", """{"Name":"*"}""", "db", "legacy");
        Snapshot.Reject(missing switch
        {
            "leaf" => new LeafQuery("db"),
            "intentions" => new IntentionsQuery("db"),
            _ => new CentralConfigQuery("db"),
        });
        Assert.Equal([$"legacy{Suffix}"], Names(ResourceType.Cluster));
        JsonArray chains = FilterChains(Listener);
        Assert.Equal(2, chains.Count);
        Assert.Equal("envoy.filters.network.tcp_proxy", (string?)Assert.Single(chains[1]!["filters"]!.AsArray())!["name"]);
        Assert.Equal("", (string?)chains[1]!["filters"]![0]!["typed_config"]!["cluster"]);
    }

    [Fact]
    public void Each_chain_has_the_certificate_and_intentions_of_its_service()
    {
        Write("tcp", """{"Name":"*"}""", "db", "legacy");
        Snapshot.Set(new LeafQuery("db"), new IssuedCert { CertPem = "db-certificate", PrivateKeyPem = "key" });
        string[] chains = [.. FilterChains(Listener).Select(static chain => chain!.ToJsonString())];
        Assert.All(["db-certificate", "/svc/web", $"db{Suffix}"], text => Assert.Equal(
            [true, false, false], chains.Select(chain => chain.Contains(text, StringComparison.Ordinal))));
    }

    [Fact]
    public void HTTP_service_has_routes_and_HTTP_intentions_for_each_subset()
    {
        Snapshot.Write(
            """{"Kind":"service-intentions","Name":"api","Sources":[{"Name":"a","Permissions":[{"Action":"deny","HTTP":{"PathExact":"/x"}}]}]}""",
            """{"Kind":"service-resolver","Name":"web","RequestTimeout":"9s"}""");
        Write("http2", """{"Name":"*"},{"Name":"web","DisableAutoHostRewrite":true}""", "api", "web");
        Assert.All(FilterChains(Listener).Where(static chain => chain!.ToJsonString().Contains("api.default", StringComparison.Ordinal)), static chain =>
        {
            JsonNode manager = chain!["filters"]![0]!["typed_config"]!;
            Assert.True((bool?)manager["normalize_path"]);
            Assert.Contains("\"/x\"", manager["http_filters"]![0]!["typed_config"]!["rules"]!.ToJsonString(), StringComparison.Ordinal);
            Assert.True((bool?)chain["transport_socket"]!["typed_config"]!["require_client_certificate"]);
        });
        Assert.Equal([$"api{Suffix}", $"v1.api{Suffix}", $"v2.api{Suffix}", $"web{Suffix}"], Names(ResourceType.Route));
        Assert.True((bool?)Action($"v1.api{Suffix}")["auto_host_rewrite"]);
        Assert.Equal(3, Action($"v1.api{Suffix}")["hash_policy"]!.AsArray().Count);
        AssertJson($$"""{"cluster":"web{{Suffix}}","timeout":"9s"}""", Action($"web{Suffix}"));
        Assert.NotNull(Decode(ResourceType.Cluster, $"web{Suffix}")["typed_extension_protocol_options"]);

        JsonNode Action(string name) => Decode(ResourceType.Route, name)["virtual_hosts"]![0]!["routes"]![0]!["route"]!;
    }

    [Theory]
    [InlineData("""{"Methods":["GET"]}""", false, false)]
    [InlineData("""{"PathPrefix":"/"}""", false, false)]
    [InlineData("""{"Header":[{"Name":"x-role","Exact":"guest"}]}""", false, true)]
    [InlineData("""{"Header":[{"Name":":Path","Prefix":"/admin"}]}""", true, true)]
    [InlineData("""{"PathExact":"/"}""", true, true)]
    [InlineData("""{"PathPrefix":"/admin"}""", true, true)]
    [InlineData("""{"PathRegex":"/admin.*"}""", true, true)]
    public void Requests_change_only_where_a_permission_depends_on_it(string condition, bool changesPaths, bool changesHeaders)
    {
        Snapshot.Write(
            $$"""{"Kind":"service-intentions","Name":"api","Sources":[{"Name":"a","Permissions":[{"Action":"deny","HTTP":{{condition}} }]}]}""",
            """{"Kind":"service-intentions","Name":"web","Sources":[{"Name":"a","Action":"allow"}]}""",
            """
            {"Kind":"mesh","HTTP":{"Incoming":{"RequestNormalization":
              {"MergeSlashes":true,"PathWithEscapedSlashesAction":"REJECT_REQUEST","HeadersWithUnderscoresAction":"DROP_HEADER"}}}}
            """);
        Write("http", """{"Name":"*"}""", "api", "web");
        Assert.Equal([changesPaths, changesPaths, changesPaths, changesHeaders], FindSettings("api"));
        Assert.Equal([false, false, false, false], FindSettings("web"));

        IEnumerable<bool> FindSettings(string service)
        {
            JsonNode chain = FilterChains(Listener).Single(each => (string?)each!["filter_chain_match"]?["server_names"]![0] == service + Suffix)!;
            string[] fields = ["normalize_path", "merge_slashes", "path_with_escaped_slashes_action", "common_http_protocol_options"];
            return fields.Select(chain["filters"]![0]!["typed_config"]!.AsObject().ContainsKey);
        }
    }

    [Theory]
    [InlineData("db.example", "DNS")]
    [InlineData("10.0.0.1", "IP_ADDRESS")]
    public void Originated_TLS_verifies_the_SNI(string sni, string type)
    {
        Write("tcp", $$"""{"Name":"*"},{"Name":"db","CAFile":"/ca","SNI":"{{sni}}"},{"Name":"legacy","SNI":"x"}""", "db", "legacy");
        AssertJson(
            $$"""{"trusted_ca":{"filename":"/ca"},"match_typed_subject_alt_names":[{"san_type":"{{type}}","matcher":{"exact":"{{sni}}"} }]}""",
            Decode(ResourceType.Cluster, $"db{Suffix}")["transport_socket"]!["typed_config"]!["common_tls_context"]!["validation_context"]);
        AssertWarning("ignoring the SNI of legacy");
    }

    [Fact]
    public void First_healthy_host_name_is_resolved()
    {
        Write("tcp", """{"Name":"db"}""", "db");
        Configure("""{"envoy_dns_discovery_type":"STRICT_DNS","connect_timeout_ms":"250"}""");
        Snapshot.Set(
            new InstancesQuery("db", "dc1", Connect: false),
            [FakeSnapshot.Instance("10.0.0.1", 1), FakeSnapshot.Instance("a.test", 2, CheckStatus.Critical), FakeSnapshot.Instance("b.test", 3)]);
        JsonObject cluster = Decode(ResourceType.Cluster, $"db{Suffix}");
        Assert.Equal(("STRICT_DNS", "0.25s"), ((string?)cluster["type"], (string?)cluster["connect_timeout"]));
        Assert.Contains("b.test", cluster["load_assignment"]!.ToJsonString(), StringComparison.Ordinal);
        Assert.Empty(Names(ResourceType.Endpoints));
        AssertWarning("uses only b.test");
    }

    private void Write(string protocol, string items, params string[] services)
    {
        Snapshot.Write($$"""{"Kind":"terminating-gateway","Name":"gw","Services":[{{items}}]}""");
        Link(protocol, services);
    }

    private void Link(string protocol, params string[] services)
    {
        Snapshot.Set(new GatewayServicesQuery(Gateway.Service), [.. services.Select(static name => new GatewayService { Service = name })]);
        foreach (string service in services)
            Snapshot.Set(new CentralConfigQuery(service), new ServiceConfigResponse { ProxyConfig = new FreeMap([new("protocol", protocol)]) });
    }
}
