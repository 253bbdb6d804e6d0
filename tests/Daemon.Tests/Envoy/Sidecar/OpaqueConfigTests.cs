using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Storage.Records;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Envoy.Sidecar;

/// <summary>Tests the tolerant reading of free-form proxy and upstream configuration.</summary>
public sealed class OpaqueConfigTests : SidecarFixture
{
    private static readonly string[] s_keys =
    [
        "protocol", "bind_port", "local_connect_timeout_ms", "local_request_timeout_ms", "local_idle_timeout_ms", "xds_fetch_timeout_ms",
        "max_inbound_connections", "connect_timeout_ms", "max_connections", "interval", "max_failures", "max_ejection_percent",
        "base_ejection_time",
    ];

    private static readonly object?[] s_values =
    [
        null, true, 0L, -1L, 70_000L, long.MaxValue, ulong.MaxValue, 1.5, 1e300, double.NaN, "", "http", "7", "-3s", "2562047h", "x",
        new FreeMap([]), new object?[] { null, 1L },
    ];

    [Fact]
    public void A_block_may_be_a_list_of_one_map()
    {
        var map = new FreeMap([new("limits", new object?[] { Map("""{"max_connections":3}""") })]);

        Assert.Equal(3, UpstreamConfigs.Read(new OpaqueConfig(map, Assert.Fail, "Config")).Limits!.MaxConnections);
    }

    [Fact]
    public void No_value_removes_a_listener_or_a_cluster() =>
        Gen.Select(Gen.Int[0, s_keys.Length - 1], Gen.Int[0, s_values.Length - 1]).Array[0, 6].Holds(static choices =>
        {
            var flat = new FreeMap(choices.Select(static choice => KeyValuePair.Create(s_keys[choice.Item1], s_values[choice.Item2])));
            var config = new FreeMap([.. flat.Pairs, new("limits", flat), new("passive_health_check", flat)]);
            using var sidecar = new OpaqueConfigTests();
            sidecar.Proxy = sidecar.Proxy with { Config = config };
            sidecar.AddUpstream(new ProxyUpstream { DestinationName = "db", LocalBindPort = 1, Config = config });

            Assert.Equal(2, sidecar.Names(ResourceType.Listener).Length);
            Assert.Equal(2, sidecar.Names(ResourceType.Cluster).Length);
        });
}
