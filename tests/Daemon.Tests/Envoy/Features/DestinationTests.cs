using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Features;

public sealed class DestinationTests : FeatureFixture
{
    private const string VirtualIp = "240.0.0.1";

    public DestinationTests()
    {
        Proxy = Proxy with { Mode = "transparent" };
        Snapshot.Set(new AllowedUpstreamsQuery("web"), [new("db")]);
        Snapshot.Set(new ChainQuery("db", "dc1"), Snapshot.Get(new ChainQuery("db", "dc1"))! with { AutoVirtualIps = [VirtualIp] });
        Snapshot.Write("""{"Kind":"terminating-gateway","Name":"tgw","Services":[{"Name":"*"}]}""");
    }

    [Theory]
    [InlineData("192.0.2.1", 443, "", "destination.192-0-2-1.a")]
    [InlineData("fd00::1", 443, "", "destination.fd00-0--1.a")]
    [InlineData("192.0.2.9", 443, "a.test", "destination.A-test.a")]
    [InlineData("192.0.2.9", 80, "", "destination.80.~http")]
    [InlineData(VirtualIp, 443, "a.test", "db")]
    [InlineData(VirtualIp, 80, "", "db")]
    [InlineData(VirtualIp, 5432, "", "db")]
    [InlineData("192.0.2.9", 443, "b.test", "original-destination")]
    [InlineData("192.0.2.1", 444, "", "original-destination")]
    public void Destination_takes_only_its_own_connections(string address, long port, string serverName, string expected)
    {
        Write("a", "tcp", 443, "192.0.2.1", "fd00:0::1", "A.test", VirtualIp);
        Write("b", "http", 80, "b.test");
        Link("a", "b");
        JsonNode chain = SelectChain(Listener("outbound"), address, port, serverName);
        Assert.Equal($"upstream.{expected}", $"{At(chain, "filters.0.typed_config.stat_prefix")}".Split(".default")[0]);
        AssertWarns($"ignoring the destination address {VirtualIp}");
    }

    [Fact]
    public void Server_names_are_read_only_on_the_ports_that_need_them()
    {
        Write("a", "tcp", 443, "a.test");
        Write("b", "tcp", 8443, "b.test");
        Write("c", "tcp", 3306, "192.0.2.1");
        Link("c");
        Assert.Single(Listener("outbound")["listener_filters"]!.AsArray());
        Link("a", "b", "c");
        JsonNode? ports = At(Listener("outbound"), "listener_filters.1.filter_disabled.not_match.or_match.rules");
        Assert.Equal(["443", "8443"], Each(ports, "destination_port_range.start"));
    }

    [Fact]
    public void Addresses_that_Envoy_would_reject_are_left_out()
    {
        Write("a", "http", 80, "a.test", "a-test", "a b", "::1", string.Join('.', Enumerable.Repeat(new string('x', 60), 4)));
        Write("b", "grpc", 80, "A.TEST", "b.test");
        Link("a", "b");
        Assert.Equal(["a.test:80", "[::1]:80", "b.test:80"], Each(Routes("destination.80")["virtual_hosts"], "domains.1"));
        Assert.True(Cluster("b-test.b").ContainsKey("typed_extension_protocol_options"));
        Assert.All(["same SNI", "neither an IP address nor a host name", "would exceed 255", "another destination has it"], AssertWarns);
    }

    [Fact]
    public void Outbound_listener_is_not_replaced_while_a_destination_is_loading()
    {
        Write("a", "tcp", 443, "192.0.2.1");
        Link("a");
        Snapshot.Set(new CentralConfigQuery("a"), null);
        AssertPartial();
        Snapshot.Set(new AllowedDestinationsQuery("web"), null);
        AssertPartial();

        void AssertPartial()
        {
            Assert.True(Generate()!.IsPartial);
            Assert.Equal(["public_listener:0.0.0.0:21000"], Names(ResourceType.Listener));
        }
    }

    [Fact]
    public void Proxy_that_is_not_transparent_reads_no_destinations()
    {
        Proxy = Proxy with { Mode = "" };
        Generate();
        Assert.DoesNotContain(Snapshot.Reads, static read => read.Read is AllowedDestinationsQuery);
    }

    [Fact]
    public void Gateway_originates_TLS_and_also_serves_the_instances_of_a_destination()
    {
        Write("a", "tcp", 443, "a.test");
        Snapshot.Write("""{"Kind":"terminating-gateway","Name":"tgw","Services":[{"Name":"a","CAFile":"/ca.pem","SNI":"a.test"}]}""");
        Link("a");
        JsonObject cluster = Decode(Generate(Gateway), ResourceType.Cluster, "a.default");
        Assert.Equal(("a.test", "/ca.pem"), ($"{At(cluster, "transport_socket.typed_config.sni")}", $"{At(cluster, $"{Tls}.validation_context.trusted_ca.filename")}"));

        Snapshot.Set(new GatewayServicesQuery("tgw"), [new() { Service = "a", ServiceKind = GatewayService.CatalogKind }]);
        Assert.Equal(["a", "destination.a-test.a"], Generate(Gateway).Clusters.Items.Select(static one => one.Name.Split(".default")[0]));
    }

    [Theory]
    [InlineData("terminating-gateway", 0)]
    [InlineData("connect-proxy", 1)]
    public void Gateway_omits_a_service_whose_extension_might_restrict_it(string proxyType, int clusters)
    {
        Snapshot.Write($$$"""
            {"Kind":"service-defaults","Name":"a","EnvoyExtensions":[{"Name":"builtin/lua","Arguments":{"ProxyType":"{{{proxyType}}}"}}]}
            """);
        Link("a");
        Assert.Equal(clusters, Generate(Gateway).Clusters.Items.Count);
        AssertWarns("builtin/lua");
    }

    /// <summary>Selects a chain as Envoy documents it: each criterion keeps only its most specific matches, without backtracking.</summary>
    private static JsonNode SelectChain(JsonObject listener, string address, long port, string serverName)
    {
        JsonNode[] chains = [.. ListenerJson.GetItems(listener, "filter_chains")];
        Narrow("destination_port", value => $"{value}" == $"{port}");
        Narrow("prefix_ranges", ranges => Each(ranges, "address_prefix").Contains(address));
        Narrow("server_names", names => names.AsArray().Any(name => (string?)name == serverName));
        return chains.SingleOrDefault() ?? listener["default_filter_chain"]!;

        void Narrow(string field, Func<JsonNode, bool> matches)
        {
            JsonNode[] specific = [.. chains.Where(chain => chain["filter_chain_match"]?[field] is { } value && matches(value))];
            chains = specific.Length > 0 ? specific : [.. chains.Where(chain => chain["filter_chain_match"]?[field] is null)];
        }
    }

    private void Write(string name, string protocol, int port, params string[] addresses) => Snapshot.Write($$"""
        {"Kind":"service-defaults","Name":"{{name}}","Protocol":"{{protocol}}",
         "Destination":{"Addresses":{{JsonSerializer.Serialize(addresses)}},"Port":{{port}} } }
        """);
}
