using System.Buffers;
using System.Reflection;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Fuzz.Mutation;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Rpc;

namespace Consul.Fast.Fuzz.Targets;

/// <summary>The request and reply codecs of all RPC methods. An input is a method's name and a body, both in msgpack.</summary>
internal static class RpcCodecs
{
    private static readonly Dictionary<string, Codecs> Methods = (
        from type in typeof(ServiceMethod).Assembly.GetTypes()
        from field in type.GetFields(BindingFlags.Public | BindingFlags.Static)
        where field.FieldType.IsAssignableTo(typeof(ServiceMethod))
        select (Codecs)typeof(RpcCodecs).GetMethod(nameof(CreateCodecs), BindingFlags.NonPublic | BindingFlags.Static)!
            .MakeGenericMethod(field.FieldType.GenericTypeArguments).Invoke(null, [field.GetValue(null)])!)
        .DistinctBy(static codecs => codecs.Method).ToDictionary(static codecs => codecs.Method);

    public static void Decode(byte[] input)
    {
        new MsgPackScanner().Advance(input, maxBytes: input.Length, out _);
        var reader = new MsgPackReader(input);
        if (!Methods.TryGetValue(reader.ReadString(), out Codecs? codecs)) return;
        byte[] body = reader.Remaining.ToArray();
        // A follower forwards what it has decoded, in both directions.
        if (codecs.Request(body) is { } request) Assert.True(codecs.Request(request) is not null, "a request does not survive forwarding");
        if (codecs.Reply(body) is { } reply) Assert.True(codecs.Reply(reply) is not null, "a reply does not survive forwarding");
    }

    public static IEnumerable<byte[]> ReadSeeds() =>
        ReadRequests().Concat(ReadBodies("S response", "reply", static codecs => codecs.Reply))
            .Select(static seed => (byte[])[.. Tree.WriteMsgPack(seed.Method), .. seed.Body]);

    /// <summary>The recorded requests, and a request with default values for each method.</summary>
    public static IEnumerable<(string Method, byte[] Body)> ReadRequests() =>
        ReadBodies("C request", "request", static codecs => codecs.Request);

    /// <param name="direction">The label of the messages in the <c>.hex</c> vectors.</param>
    /// <param name="property">The name of the messages in <c>rpcs.jsonl</c>.</param>
    private static IEnumerable<(string Method, byte[] Body)> ReadBodies(
        string direction, string property, Func<Codecs, Func<byte[], byte[]?>> select)
    {
        string method = "";
        foreach (string line in TestData.ReadLines("tests/Daemon.Tests/Vectors/rpc", "*.hex"))
        {
            if (!line.StartsWith($"M {direction}-", StringComparison.Ordinal)) continue;
            byte[] message = Convert.FromHexString(line.Split(' ')[^1]);
            if (line.Contains("-body ", StringComparison.Ordinal)) yield return (method, message);
            else if (Tree.ReadMsgPack(message) is [Field[] header] && header.Get("ServiceMethod") is string name) method = name;
        }

        foreach (var call in TestData.ReadJsonLines("tests/Daemon.Tests/Vectors", "rpcs.jsonl"))
        {
            if (call.GetText(property) is { } hex) yield return (call.GetText("method")!, Convert.FromHexString(hex));
        }

        byte[] emptyMap = Tree.WriteMsgPack([Array.Empty<Field>()]);
        foreach (Codecs codecs in Methods.Values) yield return (codecs.Method, select(codecs)(emptyMap) ?? emptyMap);
    }

    private static Codecs CreateCodecs<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) => new(
        method.Name, body => Transcode(body, method.ReadRequest, method.WriteRequest),
        body => Transcode(body, method.ReadReply, method.WriteReply));

    private static byte[]? Transcode<T>(byte[] body, RpcDecoder<T> read, RpcEncoder<T> write)
    {
        var reader = new MsgPackReader(body);
        T value = read(ref reader);
        if (reader.Failed) return null;
        var output = new ArrayBufferWriter<byte>();
        write(new MsgPackWriter(output), value);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Each function decodes a body and encodes it again, or returns null if it is rejected.</summary>
    private sealed record Codecs(string Method, Func<byte[], byte[]?> Request, Func<byte[], byte[]?> Reply);
}
