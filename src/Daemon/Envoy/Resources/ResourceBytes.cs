using System.Runtime.InteropServices;

namespace Consul.Fast.Daemon.Envoy.Resources;

/// <summary>
/// The encoding of a resource. It is stored in parts, because every cluster of a sidecar repeats the same certificates and key, which are
/// most of its size. Immutable.
/// </summary>
internal readonly struct ResourceBytes
{
    private readonly byte[][] _parts;

    public ResourceBytes(byte[] encoded) => _parts = [encoded];

    private ResourceBytes(byte[][] parts) => _parts = parts;

    /// <summary>Returns the whole encoding. Allocates if there are several parts.</summary>
    public ReadOnlySpan<byte> Join()
    {
        if (_parts is [var only]) return only;
        var joined = new List<byte>(_parts.Sum(static part => part.Length));
        foreach (byte[] part in _parts) joined.AddRange(part);
        return CollectionsMarshal.AsSpan(joined);
    }

    /// <summary>Returns the same bytes with a part for each PEM block. A part that the other encoding also has is stored once.</summary>
    public ResourceBytes SharePemBlocks(ResourceBytes? other)
    {
        List<byte[]> parts = [];
        ReadOnlySpan<byte> rest = Join();
        while (rest.IndexOf("-----BEGIN "u8) is >= 0 and int start && rest[start..].IndexOf("-----END "u8) is > 0 and int length)
        {
            parts.Add(Share(rest[..start], other));
            parts.Add(Share(rest.Slice(start, length), other));
            rest = rest[(start + length)..];
        }

        return parts.Count == 0 ? this : new ResourceBytes(parts: [.. parts, Share(rest, other)]);
    }

    private static byte[] Share(ReadOnlySpan<byte> part, ResourceBytes? other)
    {
        foreach (byte[] known in other?._parts ?? [])
        {
            if (part.SequenceEqual(known)) return known;
        }

        return part.ToArray();
    }
}
