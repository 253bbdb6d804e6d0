using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State.Downgrade;

/// <summary>Finds the fields of a config entry that are lost when it is decoded.</summary>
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

    /// <summary>Restricts an entry as a restore does, so that it allows no more without its lost fields.</summary>
    /// <param name="original">The entry as <see cref="ConfigEntryCodec"/> has read it.</param>
    /// <param name="warnings">Receives a line for the lost fields, and one for each change.</param>
    /// <returns>Null if the entry must be left out.</returns>
    public static IConfigEntry? Restrict(ReadOnlySpan<byte> original, IConfigEntry decoded, ISet<string> warnings)
    {
        ArgumentNullException.ThrowIfNull(warnings);
        var known = new LevelBuffer();
        ConfigEntryCodec.Write(new MsgPackWriter(known), decoded);
        UnknownFields unknown = UnknownFields.Find(GetMap(original), GetMap(known.WrittenSpan));
        if (!unknown.Any) return decoded;
        var report = new DowngradeReport();
        IConfigEntry? retained = new ConfigEntryDowngrade(decoded, unknown.Except(GetDerived(decoded)), report).Apply();
        warnings.UnionWith(report.Lines);
        return retained;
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
        return UnknownFields.TryGetValue(request.ReadEncoded(), "Entry"u8, out ReadOnlySpan<byte> entry) ? GetMap(entry) : default;
    }

    /// <summary>A <c>proxy-defaults</c> entry wraps its map in a byte string.</summary>
    private static ReadOnlySpan<byte> GetMap(ReadOnlySpan<byte> entry)
    {
        var reader = new MsgPackReader(entry);
        return reader.Peek() == MsgPackKind.Map ? entry : reader.ReadBytesInPlace(out _);
    }
}
