using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Consul.Fast.Gossip.Wire.Security;

/// <summary>The result of a keyring change.</summary>
public enum KeyringResult
{
    Done,

    /// <summary>The key is not 16, 24 or 32 bytes long.</summary>
    WrongSize,

    /// <summary>The key must be installed before it can become the primary key.</summary>
    NotThere,

    /// <summary>The primary key cannot be removed.</summary>
    IsPrimary,
}

/// <summary>
/// A pool's encryption keys. The first (primary) key encrypts; all keys are tried for decryption. The list is copy-on-write, so reads are
/// thread safe, but changes must be serialized.
/// </summary>
public sealed class Keyring
{
    private volatile GossipKey[] _keys;

    /// <param name="keys">The keys, primary first. Duplicates are ignored.</param>
    public Keyring(params ReadOnlySpan<GossipKey> keys)
    {
        List<GossipKey> distinct = new(keys.Length);
        foreach (GossipKey key in keys)
        {
            if (!distinct.Contains(key)) distinct.Add(key);
        }

        _keys = [.. distinct];
    }

    /// <summary>All keys, primary first.</summary>
    public ImmutableArray<GossipKey> Keys => ImmutableCollectionsMarshal.AsImmutableArray(_keys);

    /// <summary>The key used for encryption; null if the keyring is empty.</summary>
    public GossipKey? Primary => Keys is [GossipKey first, ..] ? first : null;

    /// <summary>True if there are no keys, in which case nothing is encrypted.</summary>
    public bool IsEmpty => Keys.IsEmpty;

    /// <summary>Returns the error message for a result, or an empty string on success.</summary>
    public static string GetText(KeyringResult result) => result switch
    {
        KeyringResult.WrongSize => "key size must be 16, 24 or 32 bytes",
        KeyringResult.NotThere => "Requested key is not in the keyring",
        KeyringResult.IsPrimary => "Removing the primary key is not allowed",
        _ => string.Empty,
    };

    /// <summary>Appends a key unless it is already installed. The first key added becomes the primary key.</summary>
    public KeyringResult Add(ReadOnlySpan<byte> key)
    {
        if (!GossipKey.TryFrom(key, out GossipKey? added)) return KeyringResult.WrongSize;
        if (!_keys.Contains(added)) _keys = [.. _keys, added];
        return KeyringResult.Done;
    }

    /// <summary>Makes an installed key the primary key.</summary>
    public KeyringResult Use(ReadOnlySpan<byte> key)
    {
        if (!GossipKey.TryFrom(key, out GossipKey? used) || !_keys.Contains(used)) return KeyringResult.NotThere;
        if (!_keys[0].Equals(used)) _keys = [used, .. _keys.Where(key => !key.Equals(used))];
        return KeyringResult.Done;
    }

    /// <summary>Replaces all keys with those of another keyring.</summary>
    internal void Replace(Keyring other) => _keys = other._keys;

    /// <summary>Removes a key. Does nothing if the key is not installed.</summary>
    public KeyringResult Remove(ReadOnlySpan<byte> key)
    {
        if (!GossipKey.TryFrom(key, out GossipKey? removed)) return KeyringResult.Done;
        if (Primary is { } primary && primary.Equals(removed)) return KeyringResult.IsPrimary;
        if (_keys.Contains(removed)) _keys = [.. _keys.Where(key => !key.Equals(removed))];
        return KeyringResult.Done;
    }
}
