using System.Buffers.Binary;
using System.Text;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>
/// Distinguishes chains of the same service by the overrides that took effect. Peers embed the hash in names, so it must be identical
/// everywhere: FNV-1 over the fields of the struct that Consul hashes.
/// </summary>
internal static class CustomizationHash
{
    private const int Length = 8;
    private const ulong OffsetBasis = 14695981039346656037;
    private const ulong Prime = 1099511628211;

    /// <summary>Returns the hash, or an empty string if no override took effect.</summary>
    public static string Compute(string meshGateway, string protocol, long connectTimeoutNs)
    {
        if (meshGateway.Length == 0 && protocol.Length == 0 && connectTimeoutNs == 0) return "";
        ulong gateway = Hash("MeshGatewayConfig") ^ Field("Mode", Hash(meshGateway));
        ulong hash = Hash("")
            ^ Field("OverrideMeshGateway", gateway)
            ^ Field("OverrideProtocol", Hash(protocol))
            ^ Field("OverrideConnectTimeout", Hash((ulong)connectTimeoutNs));
        return hash.ToString("x")[..Length];
    }

    private static ulong Field(string name, ulong value)
    {
        Span<byte> both = stackalloc byte[2 * sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(both, Hash(name));
        BinaryPrimitives.WriteUInt64LittleEndian(both[sizeof(ulong)..], value);
        return Hash(both);
    }

    private static ulong Hash(string text) => Hash(Encoding.UTF8.GetBytes(text));

    private static ulong Hash(ulong number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, number);
        return Hash(bytes);
    }

    private static ulong Hash(ReadOnlySpan<byte> bytes)
    {
        ulong hash = OffsetBasis;
        foreach (byte b in bytes) hash = unchecked(hash * Prime) ^ b;
        return hash;
    }
}
