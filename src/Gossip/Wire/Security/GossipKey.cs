using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace Consul.Fast.Gossip.Wire.Security;

/// <summary>A gossip encryption key of 16, 24 or 32 bytes. Immutable and thread safe. <c>ToString</c> never reveals the key.</summary>
public sealed class GossipKey : IEquatable<GossipKey>
{
    private readonly byte[] _bytes;

    private GossipKey(byte[] bytes) => _bytes = bytes;

    internal ReadOnlyMemory<byte> Bytes => _bytes;

    /// <summary>Returns the key's bytes without copying, for sending to other members.</summary>
    public static implicit operator ReadOnlyMemory<byte>(GossipKey key) => key.Bytes;

    /// <summary>Generates a random key.</summary>
    public static GossipKey Generate(int length = 32) => new(RandomNumberGenerator.GetBytes(length));

    /// <summary>Creates a key from a copy of the bytes. Returns false unless there are 16, 24 or 32 bytes.</summary>
    public static bool TryFrom(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out GossipKey? key)
    {
        key = bytes.Length is 16 or 24 or 32 ? new GossipKey(bytes.ToArray()) : null;
        return key is not null;
    }

    /// <summary>Returns the base64 form used in key lists and the keyring file.</summary>
    public string ToBase64() => Convert.ToBase64String(_bytes);

    public bool Equals(GossipKey? other) => other is not null && CryptographicOperations.FixedTimeEquals(_bytes, other._bytes);

    public override bool Equals(object? obj) => Equals(obj as GossipKey);

    public override int GetHashCode() => BitConverter.ToInt32(SHA256.HashData(_bytes));
}
