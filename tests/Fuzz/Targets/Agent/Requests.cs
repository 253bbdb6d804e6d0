using System.Text;
using Consul.Fast.Fuzz.Mutation;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Fuzz.Targets.Agent;

/// <summary>Creates the steps of an <see cref="AgentTarget"/>, and encodes them for the wire.</summary>
internal static class Requests
{
    /// <summary>The length of the EDNS record at the end of a query.</summary>
    public const int DnsOptionsLength = 11;

    /// <param name="target">The path and the query, percent-encoded.</param>
    public static Field[] Http(string method, string target, string body = "", params Field[] headers)
    {
        string[] parts = target.Split('?', 2);
        object?[] path = [.. parts[0].Split('/').Skip(1).Select(Unescape)];
        Field[] query =
        [
            .. from parameter in parts.Skip(1).SelectMany(static text => text.Split('&'))
               let pair = parameter.Split('=', 2)
               select new Field(Unescape(pair[0]), Unescape(pair.ElementAtOrDefault(1) ?? "")),
        ];
        body = Tree.FromUnicode(body);
        return [new("Method", method), new("Path", path), new("Query", query), new("Headers", headers), new("Body", body)];

        static string Unescape(string text) => Tree.FromUnicode(Uri.UnescapeDataString(text));
    }

    public static Field[] Dns(string name, long type) => [new("Dns", name), new("Type", type)];

    /// <summary>Returns the method and the target of an HTTP step. A blocking query gets the shortest wait.</summary>
    public static string EncodeRequestLine(Field[] step)
    {
        Field[] query = step.Get("Query") as Field[] ?? [];
        if (query.Any(static field => field.Key is "index" or "hash")) query = [new("wait", "1ms"), .. query];
        string path = string.Join('/', (step.Get("Path") as object?[] ?? []).Select(Escape));
        string parameters = string.Join('&', query.Select(static field => $"{Escape(field.Key)}={Escape(field.Value)}"));
        return $"{Escape(step.Get("Method"))} /{path}{(query.Length > 0 ? "?" : "")}{parameters}";

        static string Escape(object? value) => string.Concat(
            Format(value).Select(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.' ? c.ToString() : $"%{(int)c:X2}"));
    }

    /// <param name="connection">The value of the header <c>Connection</c>.</param>
    public static byte[] EncodeHttp(Field[] step, string connection = "close")
    {
        string body = Format(step.Get("Body"));
        Field[] common = [new("Host", "agent"), new("Connection", connection), new("Content-Length", body.Length)];
        IEnumerable<string> headers = common.Concat(step.Get("Headers") as Field[] ?? [])
            .Select(static field => $"{field.Key}: {Format(field.Value)}\r\n");
        return Tree.ToBytes($"{EncodeRequestLine(step)} HTTP/1.1\r\n{string.Concat(headers)}\r\n{body}");
    }

    /// <summary>Encodes a connection with one RPC. A blocking query gets the shortest wait.</summary>
    public static byte[] EncodeRpc(string method, object? body)
    {
        if (body is Field[] fields)
            body = Array.ConvertAll(fields, static field => field.Key == "MaxQueryTime" ? new Field(field.Key, 1_000_000L) : field);
        Field[] header = [new("Seq", 1L), new("ServiceMethod", method)];
        return [(byte)ProtocolMode.Rpc, .. Tree.WriteMsgPack(header, body)];
    }

    /// <summary>Encodes a query with EDNS. Labels that are too long are cut.</summary>
    public static byte[] EncodeDns(string name, long type)
    {
        IEnumerable<string> labels = name.Split('.', StringSplitOptions.RemoveEmptyEntries)
            .Select(static label => label[..Math.Min(label.Length, 63)]);
        byte[] encoded = Tree.ToBytes(string.Concat(labels.Select(static label => (char)label.Length + label)));
        return [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 1, .. encoded, 0, (byte)(type >> 8), (byte)type, 0, 1, 0, 0, 41, 16, 0, 0, 0, 0, 0, 0, 0];
    }

    /// <summary>Encodes an HTTP/2 connection with one gRPC call and one message.</summary>
    public static byte[] EncodeGrpc(string path, string message)
    {
        (string Name, string Value)[] headers =
        [
            (":method", "POST"), (":scheme", "http"), (":path", path), (":authority", "agent"), ("content-type", "application/grpc"),
            ("x-consul-token", FuzzedAgent.ManagementToken),
        ];
        var block = new StringBuilder();
        foreach ((string name, string value) in headers) block.Append('\0').Append(WithLength(name, 1)).Append(WithLength(value, 1));
        return Tree.ToBytes(
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + Frame(type: 4, flags: 0, stream: 0, "")
            + Frame(type: 1, flags: 4, stream: 1, block.ToString()) + Frame(type: 0, flags: 0, stream: 1, '\0' + WithLength(message, 4)));

        static string Frame(int type, int flags, int stream, string payload) =>
            WithLength(payload, 3).Insert(3, $"{(char)type}{(char)flags}\0\0\0{(char)stream}");
    }

    /// <summary>Prefixes a text with its length, as a big-endian number of the given size.</summary>
    public static string WithLength(string text, int size) =>
        string.Concat(Enumerable.Range(1, size).Select(i => (char)(byte)(text.Length >> (8 * (size - i))))) + text;

    private static string Format(object? value) => value as string ?? Tree.WriteJson(value);
}
