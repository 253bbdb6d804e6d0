using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State.Downgrade;

/// <summary>Finds the fields of a config entry that are lost when an encoded <see cref="ConfigEntryRequest"/> is decoded.</summary>
public static class UnknownEntryFields
{
    /// <summary>Returns the names of the lost fields that are neither empty nor derived.</summary>
    public static IEnumerable<string> FindNames(ReadOnlySpan<byte> original, ConfigEntryRequest decoded)
    {
        ArgumentNullException.ThrowIfNull(decoded);
        var known = new LevelBuffer();
        ConfigEntryRequestCodec.Write(new MsgPackWriter(known), decoded);
        return Find(original, known.WrittenSpan).Except(GetDerived(decoded.Entry)).AllNames.Distinct();
    }

    /// <inheritdoc cref="UnknownFields.Find(ReadOnlySpan{byte}, ReadOnlySpan{byte})"/>
    internal static UnknownFields Find(ReadOnlySpan<byte> original, ReadOnlySpan<byte> known) =>
        UnknownFields.Find(Unwrap(original), Unwrap(known));

    /// <summary>Returns the fields that newer Consul versions compute from other content, so that dropping them loses nothing.</summary>
    internal static string[] GetDerived(IConfigEntry entry) => entry switch
    {
        ProxyConfigEntry => ["Hash", "Protocol"],
        BoundApiGatewayConfigEntry => ["Hash", "Services"],
        _ => ["Hash"],
    };

    /// <summary>Returns the map of the entry inside a request; see <see cref="ConfigEntryRequestCodec"/>.</summary>
    private static ReadOnlySpan<byte> Unwrap(ReadOnlySpan<byte> encoded)
    {
        var request = new MsgPackReader(new MsgPackReader(encoded).ReadBytesInPlace(out _));
        request.Skip();
        if (!UnknownFields.TryGetValue(request.ReadEncoded(), "Entry"u8, out ReadOnlySpan<byte> entry)) return default;
        var reader = new MsgPackReader(entry);
        return reader.Peek() == MsgPackKind.Map ? entry : reader.ReadBytesInPlace(out _);
    }
}
