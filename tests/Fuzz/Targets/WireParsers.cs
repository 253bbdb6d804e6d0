using Consul.Fast.Consensus.Wire;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Daemon.Grpc.Subscriptions;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Fuzz.Targets.Agent;
using Consul.Fast.Net.Http2;

namespace Consul.Fast.Fuzz.Targets;

/// <summary>The decoders of Raft, DNS, HPACK and protobuf messages.</summary>
internal static class WireParsers
{
    public static void DecodeRaft(byte[] input)
    {
        if (input is not [var type, ..] || !Enum.IsDefined((RaftRpc)type)) return;
        RequestDecoder.TryRead((RaftRpc)type, input.AsSpan(1), out _);
        ResponseCodec.TryRead((RaftRpc)type, input.AsSpan(1), out _);
        ResponseCodec.TryReadError(input.AsSpan(1), out _);
    }

    public static IEnumerable<byte[]> ReadRaftSeeds() => TestData.ReadHexBlocks("tests/Consensus.Tests/Vectors", "*.txt");

    public static void DecodeDns(byte[] input)
    {
        DnsQuery.TryRead(input, out _);
        ReplyReader.TryReadAddresses(input);
    }

    /// <summary>Queries, and a response with an alias and an address, whose names are compressed.</summary>
    public static IEnumerable<byte[]> ReadDnsSeeds()
    {
        byte[] query = Requests.EncodeDns("web.example", type: 1);
        byte[] records = Convert.FromHexString("c00c000500010000003c0004" + "0161c010" + "c029000100010000003c0004" + "c0000201");
        return [query, [0, 1, 0x81, 0x80, 0, 1, 0, 2, 0, 0, 0, 0, .. query[12..^Requests.DnsOptionsLength], .. records]];
    }

    public static void DecodeGrpc(byte[] input)
    {
        new HeaderDecoder().Decode(input, []);
        PeerMessageCodec.Read(input);
        PeerMessageCodec.ReadTruncatedResponse(input);
        EventCodec.Read(input);
        SubscribeRequest.Read(input);
    }

    public static IEnumerable<byte[]> ReadGrpcSeeds() =>
        TestData.ReadLines("tests/Daemon.Tests/Vectors", "stream-messages.hex")
            .Concat(TestData.ReadLines("tests/Daemon.Tests/Vectors", "subscription.txt"))
            .Concat(TestData.ReadLines("tests/Net.Tests/Vectors", "http2-headers.txt").Take(100))
            .SelectMany(static line => line.Split(' '))
            .Where(static word => word.Length > 8 && word.Length % 2 == 0 && word.All(char.IsAsciiHexDigit)).Select(Convert.FromHexString);
}
