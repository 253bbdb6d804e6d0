using System.Globalization;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Grpc;

/// <summary>The reply of <c>GetEnvoyBootstrapParams</c>.</summary>
/// <param name="Proxy">The registration, merged with its central configuration.</param>
/// <param name="AdminLoggers">The access logs of Envoy's admin interface, in proto3 JSON.</param>
internal sealed record BootstrapParams(string Datacenter, Node Node, NodeService Proxy, IReadOnlyList<string> AdminLoggers)
{
    /// <summary>The kinds of services in the order of their enum values, which start at 1.</summary>
    private static readonly string[] s_kinds =
    [
        "", ServiceKinds.ConnectProxy, ServiceKinds.MeshGateway, ServiceKinds.TerminatingGateway, ServiceKinds.IngressGateway,
        ServiceKinds.ApiGateway,
    ];

    public static BootstrapParams Create(string datacenter, Node node, NodeService proxy, Action<string> warn)
    {
        JsonArray loggers = AccessLogs.CreateAdminLoggers(proxy.Proxy.AccessLogs, warn);
        return new BootstrapParams(datacenter, node, proxy, [.. loggers.Select(static logger => ToCamelCase(logger)!.ToJsonString())]);
    }

    public static void Write(ProtobufWriter writer, BootstrapParams reply)
    {
        NodeService proxy = reply.Proxy;
        string identity = proxy.Kind == ServiceKinds.ConnectProxy ? proxy.Proxy.DestinationServiceName : proxy.Service;
        writer.WriteInt32(1, Array.IndexOf(s_kinds, proxy.Kind) + 1);
        writer.WriteText(2, identity);
        writer.WriteText(3, "default");
        writer.WriteText(4, "default");
        writer.WriteText(5, reply.Datacenter);
        WriteStruct(writer, 6, proxy.Proxy.Config ?? new FreeMap([]));
        writer.WriteText(7, reply.Node.Id);
        writer.WriteText(8, reply.Node.Name);
        ProtobufParts.WriteStrings(writer, 9, reply.AdminLoggers);
        writer.WriteText(10, identity);
    }

    /// <summary>Spells the fields of a logger as Consul does. The members of a JSON format are the user's, and keep their names.</summary>
    private static JsonNode? ToCamelCase(JsonNode? node) => node is JsonObject message
        ? new JsonObject(message.Select(static field => KeyValuePair.Create(
            string.Concat(field.Key.Split('_').Select(static (word, i) => i == 0 ? word : char.ToUpperInvariant(word[0]) + word[1..])),
            field.Key == "json_format" ? field.Value?.DeepClone() : ToCamelCase(field.Value))))
        : node?.DeepClone();

    /// <summary>Writes a <c>google.protobuf.Struct</c>, without recursion.</summary>
    private static void WriteStruct(ProtobufWriter writer, int number, FreeMap map)
    {
        // For each open map or list, the starts of the messages that end with it: itself, its Value, and its map entry.
        var open = new Stack<int[]>();
        for (var walk = new FreeMapWalk(map); walk.Next();)
        {
            if (open.Count == 0) open.Push([writer.Begin(number)]);
            else if (walk.Part is not (FreeMapPart.MapEnd or FreeMapPart.ListEnd)) open.Push(BeginValue(writer, walk));
            if (walk.Part is FreeMapPart.MapBegin or FreeMapPart.ListBegin) continue;
            foreach (int start in open.Pop()) writer.End(start);
        }
    }

    /// <summary>Begins the next item of a <c>Struct</c> or <c>ListValue</c>, and returns its open messages, innermost first.</summary>
    private static int[] BeginValue(ProtobufWriter writer, FreeMapWalk walk)
    {
        int[] open = [writer.Begin(1)];
        if (walk.Key is { } key)
        {
            writer.WriteItem(1, key);
            open = [writer.Begin(2), .. open];
        }

        if (walk.Part != FreeMapPart.Scalar) return [writer.Begin(walk.Part == FreeMapPart.MapBegin ? 5 : 6), .. open];
        switch (walk.Value)
        {
            case null: writer.WriteVariant(1, 0); break;
            case string text: writer.WriteItem(3, text); break;
            case bool flag: writer.WriteVariant(4, flag ? 1UL : 0); break;
            case var number: writer.WriteFloat(2, Convert.ToDouble(number, CultureInfo.InvariantCulture)); break;
        }

        return open;
    }
}
