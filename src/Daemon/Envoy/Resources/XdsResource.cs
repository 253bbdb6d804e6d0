using System.Security.Cryptography;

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

    public bool Equals(XdsResource? other) => Version == other?.Version;

    public override bool Equals(object? obj) => Equals(obj as XdsResource);

    public override int GetHashCode() => Version.GetHashCode(StringComparison.Ordinal);
}
