using System.Buffers;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Tests the gateway-services and mesh-topology tables.</summary>
public sealed class GatewayServiceTests : IDisposable
{
    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void A_wildcard_links_all_services_not_listed_explicitly()
    {
        _fixture.Register("n", service: StateFixture.Service("web"));
        _fixture.Register("n", service: StateFixture.Service("db"));
        Write(new TerminatingGatewayConfigEntry { Name = "out", Services = [new("DB", "/db", "", "", "db"), new("*", "/all", "", "", "")] });
        Assert.Equal(["* /all", "DB /db", "web /all wild"], Led());
        _fixture.Register("n", service: StateFixture.Service("api"));
        Assert.Equal(["* /all", "api /all wild", "DB /db", "web /all wild"], Led());

        // Re-registering a service replaces its explicit gateway settings with the wildcard's. Consul does the same, and all servers must
        // agree.
        _fixture.Register("n", service: StateFixture.Service("db", null, "tag"));
        Assert.Equal(["* /all", "api /all wild", "db /all wild", "web /all wild"], Led());
        _fixture.Apply(new DeregisterRequest { Node = "n" });
        Assert.Equal(["* /all"], Led());
        Write(new TerminatingGatewayConfigEntry { Name = "OUT" }, ConfigEntryRequest.Delete);
        Assert.Empty(Led());
    }

    [Fact]
    public void Proxies_and_ingress_gateways_define_the_mesh_topology()
    {
        Write(new IngressGatewayConfigEntry { Name = "in", Listeners = [new(80, "tcp", [new("web", null, null)])] });
        _fixture.Register("n", service: Proxy("p1", "web", "db", "cache"));
        _fixture.Register("n", service: Proxy("p2", "web", "db"));
        Assert.Equal(["in>web", "web>cache", "web>db"], Calls());
        _fixture.Register("n", service: Proxy("p1", "web", "db"));
        Assert.Equal(["in>web", "web>db"], Calls());
        _fixture.Apply(new DeregisterRequest { Node = "n", ServiceId = "p1" });
        Assert.Equal(["in>web", "web>db"], Calls());
        _fixture.Apply(new DeregisterRequest { Node = "n", ServiceId = "p2" });
        Assert.Equal(["in>web"], Calls());
    }

    private static NodeService Proxy(string id, string service, params string[] upstreams) => new()
    {
        Id = id,
        Service = "proxy",
        Kind = ServiceKinds.ConnectProxy,
        Proxy = new ServiceProxy
        {
            DestinationServiceName = service,
            Upstreams = [.. upstreams.Select(static name => new ProxyUpstream { DestinationName = name })],
        },
    };

    private void Write(IConfigEntry entry, string op = ConfigEntryRequest.Upsert)
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write([(byte)CommandType.ConfigEntry]);
        ConfigEntryRequestCodec.Write(new MsgPackWriter(output), new ConfigEntryRequest { Op = op, Entry = entry });
        Assert.Equal(op == ConfigEntryRequest.Delete ? null : true, _fixture.ApplyRaw(output.WrittenSpan.ToArray()));
    }

    private List<string> Led()
    {
        var rows = new List<string>();
        foreach (ByteMapEntry<GatewayService> row in _fixture.State.Tables.Generic.Get(GatewayServices.Table).All())
            rows.Add($"{row.Value.Service} {row.Value.CaFile}{(row.Value.FromWildcard ? " wild" : "")}");
        return rows;
    }

    private List<string> Calls()
    {
        var rows = new List<string>();
        foreach (ByteMapEntry<ServicePair> row in _fixture.State.Tables.Generic.Get(MeshTopology.Table).All())
            rows.Add($"{row.Value.Caller}>{row.Value.Called}");
        return rows;
    }
}
