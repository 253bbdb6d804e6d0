using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Net.Protobuf;
using CsCheck;
using static Consul.Fast.Tests.Harness.Proto;

namespace Consul.Fast.Daemon.Tests.Xds;

public sealed class AdsCodecTests
{
    private static readonly byte[] s_delta =
    [
        .. Field(1, Node("envoy")), .. Field(2, "type"), .. Field(3, "a"), .. Field(3, "b"), .. Field(4, "c"),
        .. Field(5, [.. Field(1, "a"), .. Field(2, "v")]), .. Field(6, "n"), .. Field(7, Field(1, 3)), .. Field(8, "locator"),
    ];

    [Fact]
    public void Delta_request_is_read()
    {
        var reader = new ProtobufReader(s_delta);
        DeltaRequest request = AdsCodec.ReadDeltaRequest(ref reader);
        Assert.False(reader.Failed);
        Assert.Equal((new AdsNode("web", new Version(1, 35, 0), "secret"), "type", "n", ""), (request.Node, request.TypeUrl, request.Nonce, request.Error));
        Assert.Equal(["a", "b", "c", "[a, v]"], [.. request.Subscribe, .. request.Unsubscribe, $"{request.InitialVersions.Single()}"]);
        Assert.Equal("web", $"{request.Node}");
    }

    [Fact]
    public void Discovery_request_is_read_and_only_Envoy_has_a_version()
    {
        byte[] message = [.. Field(1, "v"), .. Field(2, Node("gRPC")), .. Field(3, "a"), .. Field(4, "type"), .. Field(5, "n"), .. Field(6, Field(2, "bad"))];
        var reader = new ProtobufReader(message);
        DiscoveryRequest request = AdsCodec.ReadDiscoveryRequest(ref reader);
        Assert.Equal(
            ("v", new AdsNode("web", null, "secret"), "a", "type", "n", "bad"),
            (request.Version, request.Node, request.Names.Single(), request.TypeUrl, request.Nonce, request.Error));
    }

    [Fact]
    public void Responses_wrap_their_resources()
    {
        var resource = new XdsResource("a", Field(1, "a"), []);
        string url = ResourceType.Route.Url;
        byte[] any = Field(2, [.. Field(1, url), .. Field(2, resource.Encoded)]);
        var writer = new ProtobufWriter();
        AdsCodec.Write(writer, new DiscoveryResponse(ResourceType.Route, "v", "n", [resource]));
        Assert.Equal([.. Field(1, "v"), .. any, .. Field(4, url), .. Field(5, "n")], writer.Written.ToArray());
        writer.Clear();
        AdsCodec.Write(writer, new DeltaResponse(ResourceType.Route, "n", [resource], ["b"]));
        Assert.Equal(
            [.. Field(2, [.. Field(1, resource.Version), .. any, .. Field(3, "a")]), .. Field(4, url), .. Field(5, "n"), .. Field(6, "b")],
            writer.Written.ToArray());
    }

    [Fact]
    public void Corrupt_requests_do_not_throw() => Gen.Select(Gen.Int[0, s_delta.Length - 1], Gen.Byte).Array[1, 4].Holds(static changes =>
    {
        byte[] message = [.. s_delta];
        foreach ((int position, byte value) in changes) message[position] = value;
        ProtobufReader delta = new(message), other = new(message);
        Assert.InRange(AdsCodec.ReadDeltaRequest(ref delta).Subscribe.Count + AdsCodec.ReadDiscoveryRequest(ref other).Names.Count, 0, message.Length);
    }, rounds: 2000);

    [Fact]
    public void Messages_are_reassembled_from_any_chunks() => Gen.Select(Gen.Byte.Array[0, 50].Array[0, 8], Gen.Int[1, 70]).Holds(static (messages, size) =>
    {
        var buffer = new GrpcMessageBuffer(maxBytes: 50);
        List<byte[]> taken = [];
        foreach (byte[] chunk in messages.SelectMany(static message => GrpcFrame.Wrap(message)).Chunk(size))
        {
            buffer.Append(chunk);
            while (buffer.TryTake(out ReadOnlySpan<byte> message, out _)) taken.Add(message.ToArray());
        }

        Assert.Equal(messages, taken);
    });

    private static byte[] Node(string userAgent) =>
    [
        .. Field(1, "web"), .. Field(2, "cluster"), .. Field(3, [.. Entry("x-consul-token", "secret"), .. Entry("namespace", "default")]),
        .. Field(6, userAgent), .. Field(8, [.. Field(1, [.. Field(1, 1), .. Field(2, 35)]), .. Field(2, "")]),
    ];

    private static byte[] Entry(string key, string value) => Field(1, [.. Field(1, key), .. Field(2, Field(3, value))]);
}
