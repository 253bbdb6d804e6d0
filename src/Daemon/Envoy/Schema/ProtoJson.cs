using System.Globalization;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Envoy.Schema;

/// <summary>The proto3 JSON form of Envoy's messages.</summary>
internal static class ProtoJson
{
    /// <summary>The member of an <c>Any</c> that holds its type URL.</summary>
    public const string TypeKey = "@type";

    /// <summary>Encodes a message as protobuf. Null members are skipped, and the order of members does not affect the result.</summary>
    /// <param name="message">The full name of the message.</param>
    /// <exception cref="ResourceException">The JSON does not fit the message. The text names the path.</exception>
    public static byte[] Encode(string message, JsonObject json) => ProtoEncoder.Encode(ProtoType.Get(message), json);

    /// <summary>Turns the fields of a message into an <c>Any</c>, by adding the type URL to them.</summary>
    public static JsonObject Any(string message, JsonObject? fields = null)
    {
        fields ??= [];
        fields.Insert(0, TypeKey, ResourceType.UrlPrefix + message);
        return fields;
    }

    /// <summary>Returns the name of the message in an <c>Any</c>, or null if the node is not one.</summary>
    public static string? GetMessageName(JsonNode? any) =>
        (any as JsonObject)?[TypeKey] is JsonValue value && value.TryGetValue(out string? url) ? ProtoType.ParseUrl(url) : null;

    public static string Duration(long nanoseconds) =>
        ((decimal)nanoseconds / GoDuration.Second).ToString("0.#########", CultureInfo.InvariantCulture) + "s";
}
