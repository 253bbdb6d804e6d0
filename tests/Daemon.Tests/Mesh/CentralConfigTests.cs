using System.Buffers;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>Tests what servers derive from config entries for newer clients: resolved settings, merged instances and chains.</summary>
public sealed class CentralConfigTests : IAsyncLifetime
{
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        await WriteAsync("/v1/config", """{"Kind":"service-defaults","Name":"db","Protocol":"grpc"}""");
        await WriteAsync("/v1/config", """
            {"Kind":"service-defaults","Name":"web","Protocol":"http","MutualTLSMode":"strict","Meta":{"team":"shop"},
            "UpstreamConfig":{"Overrides":[{"Name":"db","Peer":"east","ConnectTimeoutMs":7}]}}
            """);
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Newer_agent_gets_its_upstreams_by_name_and_peer()
    {
        ServiceConfigResponse response = await ResolveAsync(new ServiceConfigRequest
        {
            UpstreamServiceNames = new([new PeeredServiceName(new ServiceName("db"), "")]),
        });
        Assert.Equal(
            ["/db protocol", "east/db connect_timeout_ms"],
            response.UpstreamConfigs!.List!.Select(static one => $"{one.Upstream.Peer}/{one.Upstream.ServiceName.Name} {Assert.Single(one.Config!.Pairs).Key}"));
        Assert.Equal(("strict", "shop"), (response.MutualTlsMode, response.Meta![0].Value));

        response = await ResolveAsync(new ServiceConfigRequest { Mode = "transparent", UpstreamServiceNames = new([]) });
        Assert.Equal("east", Assert.Single(response.UpstreamConfigs!.List!).Upstream.Peer);
    }

    [Theory]
    [InlineData("", "", "east/db connect_timeout_ms")]
    [InlineData("", "db", "east/db connect_timeout_ms, /db protocol")]
    [InlineData("transparent", "", "east/db connect_timeout_ms")]
    public async Task Upstream_of_a_peer_gets_its_own_central_settings(string mode, string local, string expected)
    {
        List<ProxyUpstream> upstreams = mode == "" ? [new() { DestinationName = "db", DestinationPeer = "east" }] : [];
        if (local != "") upstreams.Add(new() { DestinationName = local });
        var sidecar = new NodeService { Kind = ServiceKinds.ConnectProxy, Proxy = new() { Mode = mode, Upstreams = upstreams } };
        ServiceConfigResponse response = await ResolveAsync(SettingsMerge.QueryFor(sidecar)!);

        foreach (ServiceConfigResponse settings in new[] { response, UpstreamFormats.ToIds(response) })
        {
            Assert.Equal(expected, string.Join(", ", SettingsMerge.Merge(sidecar, settings).Proxy.Upstreams!.Select(
                static one => $"{one.DestinationPeer}/{one.DestinationName} {Assert.Single(one.Config!.Pairs).Key}")));
        }
    }

    [Theory]
    [InlineData("", "", "/* local, /api local, east/db local, west/db none")]
    [InlineData("remote", "", "/* remote, /api remote, east/db remote, west/db none")]
    [InlineData("", "remote", "/* remote, /api remote, east/db remote, west/db none")]
    [InlineData("remote", "local", "/* local, /api local, east/db local, west/db none")]
    public async Task Consul_agent_gets_the_gateway_mode_in_every_upstream(string defaults, string own, string expected)
    {
        await WriteAsync("/v1/config", """{"Kind":"proxy-defaults","Name":"global","MeshGateway":{"Mode":"local"}}""");
        string block = defaults == "" ? "null" : $$"""{"MeshGateway":{"Mode":"{{defaults}}"} }""";
        await WriteAsync("/v1/config", $$"""
            {"Kind":"service-defaults","Name":"web",
            "UpstreamConfig":{"Defaults":{{block}},"Overrides":[{"Name":"db","Peer":"west","MeshGateway":{"Mode":"none"} }]} }
            """);
        ServiceConfigResponse response = await ResolveAsync(new ServiceConfigRequest
        {
            MeshGateway = new MeshGatewayConfig(own),
            UpstreamServiceNames = new([new(new ServiceName("api"), ""), new(new ServiceName("db"), "east")]),
        });

        Assert.Equal(expected, string.Join(", ", response.UpstreamConfigs!.List!.Select(static one =>
            $"{one.Upstream.Peer}/{one.Upstream.ServiceName.Name} {((FreeMap)Assert.Single(one.Config!.Pairs).Value!).Pairs[0].Value}")));
    }

    [Theory]
    [InlineData("")]
    [InlineData("east")]
    public async Task Own_agent_gets_the_central_gateway_mode_only_once(string peer)
    {
        await WriteAsync("/v1/config", """{"Kind":"service-defaults","Name":"web","MeshGateway":{"Mode":"local"}}""");
        var proxy = new ServiceProxy { Mode = "transparent", Upstreams = [new() { DestinationName = "api", DestinationPeer = peer }] };
        ServiceConfigResponse response =
            await ResolveAsync(SettingsMerge.QueryFor(new NodeService { Kind = ServiceKinds.ConnectProxy, Proxy = proxy })!);

        Assert.Equal("local", response.MeshGateway.Mode);
        Assert.Empty(UpstreamFormats.ReadAll(response));
    }

    [Theory]
    [InlineData("api", "", "", "* local, api local")]
    [InlineData("api", "", "remote", "* remote, api remote")]
    [InlineData("", "transparent", "", "* local")]
    [InlineData("", "", "", "")]
    public async Task Agent_that_sends_IDs_gets_the_gateway_mode_for_sidecars(
        string upstream, string mode, string own, string expected)
    {
        await WriteAsync("/v1/config", """{"Kind":"proxy-defaults","Name":"global","Mode":"transparent","MeshGateway":{"Mode":"local"}}""");
        await WriteAsync("/v1/config", """{"Kind":"service-defaults","Name":"web"}""");
        ServiceConfigResponse response = await ResolveAsync(new ServiceConfigRequest
        {
            Mode = mode,
            MeshGateway = new MeshGatewayConfig(own),
            UpstreamIds = upstream == "" ? null : [new ServiceReference(upstream)],
        });

        Assert.Equal(expected, string.Join(", ", (response.UpstreamIdConfigs ?? []).Select(static one =>
            $"{one.Upstream.Id} {((FreeMap)Assert.Single(one.Config!.Pairs).Value!).Pairs[0].Value}")));
    }

    [Fact]
    public async Task Older_agent_gets_no_settings_of_a_peer()
    {
        ServiceConfigResponse response = await ResolveAsync(new ServiceConfigRequest { UpstreamIds = [new ServiceReference("db")] });
        Assert.Equal("protocol", Assert.Single(Assert.Single(response.UpstreamIdConfigs!).Config!.Pairs).Key);
        Assert.Null(response.UpstreamConfigs);
        response = await ResolveAsync(new ServiceConfigRequest { Upstreams = ["db"] });
        Assert.Equal("db", Assert.Single(response.UpstreamConfigs!.Map!).Key);
    }

    [Theory]
    [InlineData("catalog/service/web-proxy")]
    [InlineData("catalog/node-services/n1")]
    [InlineData("health/service/web-proxy")]
    [InlineData("health/connect/web")]
    public async Task Merged_query_has_the_central_settings_and_follows_them(string path)
    {
        await WriteAsync("/v1/catalog/register", """
            {"Node":"n1","Address":"127.0.0.1","Service":{"Kind":"connect-proxy","Service":"web-proxy","Port":1,
            "Proxy":{"DestinationServiceName":"web","DestinationServiceID":"web"}}}
            """);
        Reply merged = await _server.GetAsync($"/v1/{path}?merge-central-config");
        Assert.Contains("\"protocol\":\"http\"", merged.Body, StringComparison.Ordinal);
        Assert.DoesNotContain("protocol", (await _server.GetAsync($"/v1/{path}")).Body, StringComparison.Ordinal);

        Task<Reply> watch = _server.GetAsync($"/v1/{path}?merge-central-config&index={merged.Index}&wait=60s");
        await Until.True(() => _server.Store.Watches.Sleeping == 1, "the query blocks");
        await WriteAsync("/v1/config", """{"Kind":"service-defaults","Name":"web","Protocol":"http2"}""");
        Assert.Contains("\"protocol\":\"http2\"", (await watch.WaitAsync(Until.Deadline)).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "web.default.dc1")]
    [InlineData(true, "web.default.default.dc1")]
    public async Task Chain_IDs_follow_the_format_and_peers_ignore_local_entries(bool hasPartitions, string id)
    {
        CompiledDiscoveryChain chain = Compile(hasPartitions);
        Assert.Equal(("resolver:" + id, hasPartitions, "web.default.dc1.internal.t"), (chain.StartNode, chain.Default, chain.Targets[0].Value.Sni));

        // The local db has another protocol, which a local target would be rejected for.
        await WriteAsync("/v1/config", """{"Kind":"service-resolver","Name":"web","Failover":{"*":{"Targets":[{"Service":"db","Peer":"east"}]}}}""");
        chain = Compile(hasPartitions);
        Assert.Equal(["db.default.default.external.east"], chain.Nodes[0].Value.Resolver!.Failover!.Targets!);
        Assert.Equal((false, "east"), (chain.Default, chain.Targets[0].Value.Peer));
    }

    private static T RoundTrip<T>(Action<MsgPackWriter> write, Storage.Records.MsgPackCollections.ItemReader<T> read)
    {
        var bytes = new ArrayBufferWriter<byte>();
        write(new MsgPackWriter(bytes));
        var reader = new MsgPackReader(bytes.WrittenSpan);
        T value = read(ref reader);
        Assert.False(reader.Failed);
        return value;
    }

    private CompiledDiscoveryChain Compile(bool hasPartitions) => _server.Store.Current
        .DiscoveryChain(new DiscoveryChainQuery("web", "dc1", "dc1", "t") { HasPartitions = hasPartitions }, watches: null).Value.Chain!;

    /// <summary>Encodes and decodes the request and the reply, as a server that forwards them does.</summary>
    private async Task<ServiceConfigResponse> ResolveAsync(ServiceConfigRequest request)
    {
        (request.Name, request.Datacenter) = ("web", "dc1");
        ServiceConfigRequest received = RoundTrip(writer => ServiceConfigRequestCodec.Write(writer, request), ServiceConfigRequestCodec.Read);
        ServiceConfigResponse response = (await _server.PortServices.CallAsync(ConfigEntryMethods.ResolveServiceConfig, received)).Value;
        return RoundTrip(writer => ServiceConfigResponseCodec.Write(writer, response), ServiceConfigResponseCodec.Read);
    }

    private async Task WriteAsync(string path, string body) => Assert.Equal("true", (await _server.PutAsync(path, body)).Body.Trim());
}
