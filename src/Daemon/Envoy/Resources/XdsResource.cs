using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Snapshot;

namespace Consul.Fast.Daemon.Envoy.Resources;

/// <summary>An encoded resource. Resources with the same content are equal. Immutable.</summary>
/// <param name="children">The endpoints that a cluster needs, or the routes that a listener needs.</param>
internal sealed class XdsResource(string name, byte[] encoded, IReadOnlyList<string> children) : IEquatable<XdsResource>
{
    public string Name => name;

    /// <summary>The hash of the content.</summary>
    public string Version { get; } = Convert.ToHexStringLower(SHA256.HashData(encoded));

    public ReadOnlySpan<byte> Encoded => encoded;

    public IReadOnlyList<string> Children => children;

    /// <summary>Encodes a resource, and reads its name and its children from the JSON, whose members must be in snake case.</summary>
    /// <exception cref="ResourceException">The JSON does not fit the type.</exception>
    public static XdsResource Create(ResourceType type, JsonObject json)
    {
        byte[] encoded = ProtoJson.Encode(type.Message, json);
        string name = (string?)json[type == ResourceType.Endpoints ? "cluster_name" : "name"] ?? "";
        string[] children = type == ResourceType.Listener ? [.. ListenerJson.GetRouteNames(json)]
            : type == ResourceType.Cluster && json["eds_cluster_config"] is { } eds
                ? [(string?)eds["service_name"] is { Length: > 0 } service ? service : name]
                : [];
        return new XdsResource(name, encoded, children);
    }

    public bool Equals(XdsResource? other) => Version == other?.Version;

    public override bool Equals(object? obj) => Equals(obj as XdsResource);

    public override int GetHashCode() => Version.GetHashCode(StringComparison.Ordinal);
}
