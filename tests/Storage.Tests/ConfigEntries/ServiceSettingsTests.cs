using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tests.ConfigEntries;

/// <summary>Tests the resolved service config that proxies receive.</summary>
public sealed class ServiceSettingsTests
{
    private readonly ListedEntries _entries = new();

    [Fact]
    public void Service_defaults_take_precedence_over_proxy_defaults()
    {
        _entries.Add(new ProxyConfigEntry
        {
            Name = "global",
            Config = new FreeMap([new("protocol", "tcp"), new("a", 1L)]),
            Mode = "direct",
            TransparentProxy = new TransparentProxyConfig(15001, true),
            MeshGateway = new MeshGatewayConfig("local"),
            Expose = new ExposeConfig(false, [new ExposePath(1, "/a", 2, "http", false)]),
        });
        _entries.Add(new ServiceConfigEntry { Name = "web", Protocol = "http", Mode = "transparent", Expose = new ExposeConfig(true, []) });
        ServiceSettings settings = Resolve("web");
        Assert.True(FreeMap.Same(new FreeMap([new("protocol", "http"), new("a", 1L)]), settings.ProxyConfig));
        Assert.Equal(("transparent", 15001L, true, "local"), (
            settings.Mode, settings.TransparentProxy.OutboundListenerPort, settings.TransparentProxy.DialedDirectly,
            settings.MeshGateway.Mode));
        Assert.Equal((true, "/a"), (settings.Expose.Checks, settings.Expose.Paths![0].Path));
    }

    [Fact]
    public void Upstream_config_merges_five_sources_and_the_last_one_wins()
    {
        _entries.Add(new ProxyConfigEntry { Name = "global", Config = new FreeMap([new("protocol", "tcp")]) });
        _entries.Add(new ServiceConfigEntry { Name = "db", Protocol = "grpc" });
        _entries.Add(new ServiceConfigEntry
        {
            Name = "web",
            UpstreamConfig = new UpstreamConfiguration(
                [new UpstreamConfig { Name = "api", MeshGateway = new MeshGatewayConfig("none"), ConnectTimeoutMs = 7 }],
                new UpstreamConfig { MeshGateway = new MeshGatewayConfig("local"), Limits = new UpstreamLimits(0, null, null) }),
        });
        SortedMap<FreeMap> upstreams = Resolve("web", "remote", "db").Upstreams;
        Assert.Equal(["*", "api", "db"], upstreams.Select(static pair => pair.Key));
        Assert.Equal(["limits", "mesh_gateway"], GetKeys(upstreams[0].Value));
        Assert.Equal(["connect_timeout_ms", "limits", "mesh_gateway", "protocol"], GetKeys(upstreams[1].Value));
        Assert.Equal(("tcp", "none"), (Get(upstreams[1].Value, "protocol"), GetMode(upstreams[1].Value)));
        Assert.Equal(("grpc", "remote"), (Get(upstreams[2].Value, "protocol"), GetMode(upstreams[2].Value)));
    }

    [Fact]
    public void A_proxy_without_upstreams_gets_no_upstream_config_unless_transparent()
    {
        _entries.Add(new ServiceConfigEntry { Name = "web", UpstreamConfig = new UpstreamConfiguration([new UpstreamConfig { Name = "db", Protocol = "http" }], null) });
        Assert.Empty(Resolve("web").Upstreams);
        _entries.Add(new ProxyConfigEntry { Name = "global", Mode = "transparent" });
        Assert.Equal("db", Assert.Single(Resolve("web").Upstreams).Key);
    }

    [Fact]
    public void A_non_string_protocol_is_rejected()
    {
        _entries.Add(new ProxyConfigEntry { Name = "global", Config = new FreeMap([new("protocol", 1.0)]) });
        Assert.Equal((null, "invalid protocol type float64"), ServiceSettings.Resolve(_entries, new ServiceSettingsQuery("web", "", "", [])));
    }

    private ServiceSettings Resolve(string service, string gateway = "", params string[] upstreams)
    {
        (ServiceSettings? settings, string? error) = ServiceSettings.Resolve(_entries, new ServiceSettingsQuery(service, "", gateway, upstreams));
        Assert.Null(error);
        return settings!;
    }

    private static IEnumerable<string> GetKeys(FreeMap map) => map.Pairs.Select(static pair => pair.Key);

    private static object? Get(FreeMap map, string key) => map.Pairs.TryGetValue(key, out object? value) ? value : null;

    private static object? GetMode(FreeMap map) => Get((FreeMap)Get(map, "mesh_gateway")!, "Mode");
}
