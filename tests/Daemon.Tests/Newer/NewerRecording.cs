using System.Buffers;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Daemon.Tests.Newer;

/// <summary>Reads the recordings of Consul 1.16.</summary>
internal static class NewerRecording
{
    public static string GetPath(string name) => Path.Combine(AppContext.BaseDirectory, "Vectors", "newer", name);

    /// <summary>Returns the recorded request as the leader receives it from a follower, which decodes it and encodes it again.</summary>
    public static TRequest ReadRequest<TRequest, TReply>(ServiceMethod<TRequest, TReply> method)
        where TRequest : QueryRequest
    {
        TRequest received = Decode(Find(method.Name, "request"), method.ReadRequest);
        Assert.True(received.PeerName.Length == 0 || method.MatchesPeer is not null, "the RPC port would reject the request");
        return Decode(Encode(received, method.WriteRequest), method.ReadRequest);
    }

    public static TReply ReadReply<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) =>
        Decode(Find(method.Name, "reply"), method.ReadReply).Value;

    public static byte[] Encode<T>(T value, RpcEncoder<T> write)
    {
        var output = new ArrayBufferWriter<byte>();
        write(new MsgPackWriter(output), value);
        return output.WrittenSpan.ToArray();
    }

    public static T Decode<T>(byte[] encoded, RpcDecoder<T> read)
    {
        var reader = new MsgPackReader(encoded);
        T value = read(ref reader);
        Assert.False(reader.Failed);
        return value;
    }

    private static byte[] Find(string method, string part) => Convert.FromHexString((string)File.ReadLines(GetPath("rpcs.jsonl"))
        .Select(static line => JsonNode.Parse(line)!).Single(rpc => (string?)rpc["method"] == method)[part]!);
}
