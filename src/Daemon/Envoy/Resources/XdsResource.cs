using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Snapshot;

namespace Consul.Fast.Daemon.Envoy.Resources;

/// <summary>An encoded resource. Resources with the same content and access are equal. Immutable.</summary>
/// <param name="Children">The endpoints that a cluster needs, or the routes that a listener needs.</param>
/// <param name="Version">The content's hash, which <see cref="WithGeneration"/> prefixes and <see cref="WithAccess"/> extends.</param>
internal sealed record XdsResource(string Name, ResourceBytes Bytes, IReadOnlyList<string> Children, string Version)
{
    public const char AccessSeparator = '+';

    /// <summary>Limits the digest in a version, because a client reports the versions of all its listeners in one request.</summary>
    private const int DigestCharsMax = 128 * 1024;

    public XdsResource(string name, byte[] encoded, IReadOnlyList<string> children)
        : this(name, new ResourceBytes(encoded), children, Convert.ToHexStringLower(SHA256.HashData(encoded)))
    {
    }

    /// <summary>Whether this is a listener that authenticates its clients, and so enforces intentions.</summary>
    public bool IsProtected { get; init; }

    /// <summary>Whom a listener with intentions, or its separate rules or roots, may admit. Null for any other resource.</summary>
    public ListenerAccess? Access { get; init; }

    /// <summary>What to send instead if the client rejects this resource, or null.</summary>
    public XdsResource? Alternative { get; init; }

    /// <summary>The JSON text of a listener with JWT key files, which may have to be omitted. Null for any other resource.</summary>
    public string? Json { get; private init; }

    /// <inheritdoc cref="ResourceBytes.Join"/>
    public ReadOnlySpan<byte> Encoded => Bytes.Join();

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
        return new XdsResource(name, encoded, children) { IsProtected = type == ResourceType.Listener && ListenerJson.IsProtected(json) };
    }

    /// <summary>Encodes a listener. Its alternative has no access logs, which a host may be unable to write.</summary>
    /// <param name="listener">Loses its access logs.</param>
    /// <param name="access">Null for a listener without intentions.</param>
    /// <exception cref="ResourceException">The JSON is not a listener.</exception>
    public static XdsResource CreateListener(JsonObject listener, ListenerAccess? access)
    {
        XdsResource complete = Create(ResourceType.Listener, listener);
        if (access is not null)
            complete = complete.WithAccess(access) with { Json = access.KeyFiles.Any() ? listener.ToJsonString() : null };
        return ListenerJson.RemoveAccessLogs(listener) ? complete.WithAlternative(CreateListener(listener, access)) : complete;
    }

    /// <summary>Reverses <see cref="WithGeneration"/>. Any other version has generation zero.</summary>
    public static (ulong Generation, string Hash) SplitVersion(string version) =>
        version.IndexOf('-', StringComparison.Ordinal) is > 0 and int dash
        && ulong.TryParse(version.AsSpan(0, dash), NumberStyles.None, CultureInfo.InvariantCulture, out ulong generation)
            ? (generation, version[(dash + 1)..]) : (0, version);

    /// <summary>Returns the same content with the version <c>HASH+DIGEST+RULES</c>, which shows a later stream whom it admits.</summary>
    public XdsResource WithAccess(ListenerAccess access)
    {
        ListenerAccess served = access.WithoutPending();
        string digest = served.Text.Length <= DigestCharsMax ? served.Text : "";
        return this with { Version = string.Join(AccessSeparator, Version, digest, served.HashRules()), Access = access };
    }

    /// <summary>Returns the same content with the version <c>GENERATION-HASH</c>.</summary>
    public XdsResource WithGeneration(ulong generation) =>
        this with { Version = $"{generation}-{Version}", Alternative = Alternative?.WithGeneration(generation) };

    public XdsResource WithAlternative(XdsResource alternative) => this with { Alternative = alternative };

    /// <summary>Returns an equal resource that stores no copy of the certificates and keys that its sibling has too.</summary>
    public XdsResource WithSharedCertificates(XdsResource? sibling) => this with { Bytes = Bytes.SharePemBlocks(sibling?.Bytes) };

    public bool Equals(XdsResource? other) => other is not null && Version == other.Version && Equals(Access, other.Access);

    public override int GetHashCode() => Version.GetHashCode(StringComparison.Ordinal);
}
