using System.Buffers;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Rpc;

[Collection(nameof(Allocations))]
public sealed class RequestCodecTests
{
    private static readonly byte[] Get = Bytes(KeyRequestCodec.Write, new KeyRequest
    {
        Datacenter = "dc1",
        Token = "8f246b77-f3e1-ff88-5b48-8ec93abf3e05",
        Key = "some/key"u8.ToArray(),
        MinQueryIndex = 700,
        MaxQueryTime = TimeSpan.FromSeconds(10),
        AllowStale = true,
        MaxStale = TimeSpan.FromMilliseconds(1),
    });

    private delegate void Writing<in T>(MsgPackWriter writer, T value);

    [Fact]
    public void Every_option_round_trips()
    {
        var request = new ServiceSpecificRequest
        {
            Datacenter = "dc2",
            Token = "t",
            MinQueryIndex = ulong.MaxValue,
            MaxQueryTime = TimeSpan.FromMilliseconds(1.5),
            RequireConsistent = true,
            MaxStale = TimeSpan.FromSeconds(2),
            AllowNotModified = true,
            Filter = "ServicePort == 80",
            NodeMetaFilters = SortedMap<string>.Create([new("a", "1"), new("b", "2")]),
            Source = new QuerySource("dc2", "", "n1", "10.0.0.1"),
            UseCache = true,
            MaxAge = TimeSpan.FromSeconds(3),
            MustRevalidate = true,
            StaleIfError = TimeSpan.FromSeconds(4),
            ServiceName = "web",
            ServiceTags = ["x", "y"],
            TagFilter = true,
            ServiceKind = "connect-proxy",
        };
        var reader = new MsgPackReader(Bytes(ServiceSpecificRequestCodec.Write, request));
        ServiceSpecificRequest read = ServiceSpecificRequestCodec.Read(ref reader);
        Assert.False(reader.Failed);
        Assert.True(reader.AtEnd);
        Assert.Equivalent(request, read, strict: true);
    }

    [Fact]
    public void Key_references_the_body_without_a_copy()
    {
        var request = new KeyRequest();
        Assert.True(KeyRequestReader.TryReadInto(Get, request));
        Assert.True(request.Key.Span.SequenceEqual("some/key"u8));
        Assert.True(request.Key.Span.Overlaps(Get));
        Assert.Equal(("dc1", 700UL, true), (request.Datacenter, request.MinQueryIndex, request.AllowStale));
    }

    [Fact]
    public void Reused_request_object_keeps_no_stale_fields()
    {
        var request = new KeyRequest();
        Assert.True(KeyRequestReader.TryReadInto(Get, request));
        string token = request.Token;
        Assert.True(KeyRequestReader.TryReadInto(Get, request));
        Assert.Same(token, request.Token);
        Assert.True(KeyRequestReader.TryReadInto(new byte[] { 0x80 }, request));
        Assert.Equivalent(new KeyRequest(), request, strict: true);
    }

    [Fact]
    public void Repeated_small_requests_allocate_nothing()
    {
        var get = new KeyRequest();
        Read(1000);
        Allocations.AssertNone(() => Read(1000));

        void Read(int count)
        {
            for (int i = 0; i < count; i++) KeyRequestReader.TryReadInto(Get, get);
        }
    }

    [Fact]
    public void Unknown_fields_are_skipped_and_field_order_is_ignored()
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new MsgPackWriter(output);
        writer.WriteMapHeader(4);
        writer.WriteKey("Token"u8);
        writer.WriteString("t");
        writer.WriteKey("Partition"u8);
        writer.WriteMapHeader(1);
        writer.WriteKey("Name"u8);
        writer.WriteArrayHeader(1);
        writer.WriteNil();
        writer.WriteKey("Node"u8);
        writer.WriteString("n1");
        writer.WriteKey("Datacenter"u8);
        writer.WriteString("dc1");
        var reader = new MsgPackReader(output.WrittenSpan);
        NodeSpecificRequest request = NodeSpecificRequestCodec.Read(ref reader);
        Assert.False(reader.Failed);
        Assert.Equal(("t", "n1", "dc1"), (request.Token, request.Node, request.Datacenter));
    }

    [Fact]
    public void Session_id_is_accepted_under_its_legacy_key()
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new MsgPackWriter(output);
        writer.WriteMapHeader(2);
        writer.WriteKey("SessionID"u8);
        writer.WriteString("");
        writer.WriteKey("Session"u8);
        writer.WriteString("old");
        var reader = new MsgPackReader(output.WrittenSpan);
        Assert.Equal("old", SessionSpecificRequestCodec.Read(ref reader).SessionId);
    }

    [Fact]
    public void Tags_apply_only_with_tag_filter_and_the_single_tag_takes_precedence()
    {
        Assert.Null(new ServiceSpecificRequest { ServiceTags = ["a"] }.RequiredTags);
        Assert.Equal(["a"], new ServiceSpecificRequest { ServiceTags = ["a"], TagFilter = true }.RequiredTags!);
        Assert.Equal(["b"], new ServiceSpecificRequest { ServiceTags = ["a"], ServiceTag = "b", TagFilter = true }.RequiredTags!);
        Assert.Empty(new ServiceSpecificRequest { TagFilter = true }.RequiredTags!);
    }

    private static byte[] Bytes<T>(Writing<T> write, T value)
    {
        var output = new ArrayBufferWriter<byte>();
        write(new MsgPackWriter(output), value);
        return output.WrittenSpan.ToArray();
    }
}
