using System.Buffers;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Tests how virtual IPs are assigned, released and restored.</summary>
public sealed class VirtualIpTests : IDisposable
{
    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Enabling_assigns_addresses_in_name_order_and_tags_existing_instances()
    {
        _fixture.Register("N1", service: Proxy("web"));
        _fixture.Register("N1", service: StateFixture.Service("plain"));
        Write(ConfigEntryRequest.Upsert, new ServiceResolverConfigEntry { Name = "db" });
        Assert.Null(Address("web"));
        Enable();
        Assert.Equal(("240.0.0.1", "240.0.0.2", null), (Address("db"), Address("web"), Address("plain")));
        Assert.Equal("consul-virtual=240.0.0.2:80", Tags("web-proxy"));
        Assert.Equal(_fixture.Index, _fixture.State.CheckConnectServiceNodes("web", null).Index);
        byte[] before = _fixture.Snapshot();
        _fixture.Register("N1", service: Proxy("web"));
        Assert.Equal(before, _fixture.Snapshot());
    }

    [Fact]
    public void Address_is_released_with_its_last_user_and_the_lowest_is_reused()
    {
        Enable();
        foreach (string name in (string[])["a", "b", "c"]) _fixture.Register("n1", service: Proxy(name));
        Write(ConfigEntryRequest.Upsert, new ServiceConfigEntry { Name = "a" });
        foreach (string id in (string[])["b-proxy", "a-proxy"]) _fixture.Apply(new DeregisterRequest { Node = "n1", ServiceId = id });
        Assert.Equal(("240.0.0.1", null), (Address("a"), Address("b")));
        Write(ConfigEntryRequest.Delete, new ServiceConfigEntry { Name = "a" });

        byte[] snapshot = _fixture.Snapshot();
        _fixture.Store.Restore(new MemoryStream(snapshot));
        Assert.Equal(snapshot, _fixture.Snapshot());
        foreach (string name in (string[])["x", "y", "z"]) _fixture.Register("n1", service: Proxy(name));
        Assert.Equal(("240.0.0.1", "240.0.0.2", "240.0.0.4"), (Address("x"), Address("y"), Address("z")));
        _fixture.Register("n1", service: Proxy("other") with { Id = "c-proxy" });
        Assert.Null(Address("c"));
    }

    [Fact]
    public void Terminating_gateway_shows_the_addresses_of_its_services()
    {
        Enable();
        _fixture.Register("n1", service: StateFixture.Service("gateway") with { Kind = ServiceKinds.TerminatingGateway });
        Write(ConfigEntryRequest.Upsert, Gateway("a", "b", "*"));
        Assert.Equal("consul-virtual:a=240.0.0.1:0 consul-virtual:b=240.0.0.2:0", Tags("gateway"));
        Write(ConfigEntryRequest.Upsert, Gateway("b"));
        Assert.Equal(("consul-virtual:b=240.0.0.2:0", null), (Tags("gateway"), Address("a")));
        Write(ConfigEntryRequest.Delete, Gateway());
        Assert.Equal(("", null), (Tags("gateway"), Address("b")));

        static TerminatingGatewayConfigEntry Gateway(params string[] names) =>
            new() { Name = "gateway", Services = [.. names.Select(static name => new LinkedService(name, "", "", "", ""))] };
    }

    [Fact]
    public void Manual_address_moves_to_the_service_that_claims_it()
    {
        Enable();
        foreach (string name in (string[])["a", "b"]) _fixture.Register("n1", service: Proxy(name));
        Assert.Equal(new ManualVirtualIpsResult(true, null), Assign("a", "10.0.0.1", "10.0.0.2"));
        Assert.Equal(new ManualVirtualIpsResult(false, null), Assign("missing", "10.0.0.1"));
        Assert.Equal([PeeredServiceName.Local("a")], Assign("b", "10.0.0.2").UnassignedFrom!);
        Assert.Equal(["10.0.0.1"], _fixture.State.GetVirtualIps("a", null).Value!.Manual!);
    }

    [Fact]
    public void Records_of_newer_versions_are_restored_in_both_forms()
    {
        Restore(
            new ServiceVirtualIp { Service = PeeredServiceName.Local("") with { LegacyName = "old" }, Offset = [0, 0, 0, 7] },
            new ServiceVirtualIp { Service = new(new("web"), "east"), Offset = [0, 0, 1, 0] });
        Assert.Equal(("240.0.0.7", null), (Address("old"), Address("web")));
        _fixture.Register("n1", service: Proxy("web"));
        Assert.Equal("240.0.1.1", Address("web"));
        Assert.Throws<InvalidDataException>(() => Restore(new ServiceVirtualIp { Offset = [1] }));
    }

    /// <summary>Earlier releases restored this metadata without the addresses, and do not apply the rules.</summary>
    [Fact]
    public void Restored_metadata_alone_does_not_enable_virtual_ips()
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write<byte>([0x80, (byte)CommandType.SystemMetadata]);
        SystemMetadataEntryCodec.Write(new MsgPackWriter(output), new(SystemMetadataEntry.VirtualIps, "true"));
        _fixture.Store.Restore(new MemoryStream(output.WrittenSpan.ToArray()));
        _fixture.Register("n1", service: Proxy("web"));
        Assert.Null(Address("web"));
    }

    private static NodeService Proxy(string destination) => StateFixture.Service(destination + "-proxy") with
    {
        Kind = ServiceKinds.ConnectProxy,
        Proxy = new ServiceProxy { DestinationServiceName = destination },
    };

    private string? Address(string service) => _fixture.State.GetVirtualIps(service, null).Value?.Automatic;

    private string Tags(string id) => string.Join(' ', (_fixture.State.NodeService("n1", id)!.TaggedAddresses ?? SortedMap<ServiceAddress>.Empty)
        .Select(static pair => $"{pair.Key}={pair.Value.Address}:{pair.Value.Port}"));

    private void Enable() => Apply(
        new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = new(SystemMetadataEntry.VirtualIps, "true") }, CommandCodec.Encode);

    private void Write(string op, IConfigEntry entry) =>
        Assert.True(Apply(new ConfigEntryRequest { Op = op, Entry = entry }, CommandCodec.Encode) is true or null);

    private ManualVirtualIpsResult Assign(string service, params string[] addresses) => Assert.IsType<ManualVirtualIpsResult>(
        Apply(new ServiceVirtualIp { Service = PeeredServiceName.Local(service), ManualIps = addresses }, CommandCodec.Encode));

    private object? Apply<T>(T request, Action<T, IBufferWriter<byte>> encode)
    {
        var output = new ArrayBufferWriter<byte>();
        encode(request, output);
        return _fixture.ApplyRaw(output.WrittenSpan.ToArray());
    }

    private void Restore(params ServiceVirtualIp[] rows)
    {
        var output = new ArrayBufferWriter<byte>();
        new MsgPackWriter(output).WriteMapHeader(0);
        foreach (ServiceVirtualIp row in rows)
        {
            output.Write([(byte)CommandType.ServiceVirtualIp]);
            ServiceVirtualIpCodec.Write(new MsgPackWriter(output), row);
        }

        _fixture.Store.Restore(new MemoryStream(output.WrittenSpan.ToArray()));
    }
}
