using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>
/// Encodes and decodes config entries of any kind. The kind is encoded outside the entry, so the caller must supply it to decode.
/// </summary>
public static class ConfigEntryCodec
{
    public static void Write(MsgPackWriter writer, IConfigEntry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        ConfigEntryKind kind = ConfigEntryKinds.Get(entry.EntryKind);
        if (kind.Feature.Level > 0) LevelBuffer.Require(writer, kind.Feature);
        if (entry is ProxyConfigEntry proxies) WriteWrapped(writer, proxies);
        else kind.Write(writer, entry);
    }

    /// <returns>The entry; null only if the reader has failed.</returns>
    public static IConfigEntry? Read(ref MsgPackReader reader, string kind)
    {
        if (kind == ConfigEntryKinds.ProxyDefaults) return ReadWrapped(ref reader);
        if (ConfigEntryKinds.Find(kind) is { } known) return known.Read(ref reader);
        reader.Fail();
        return null;
    }

    /// <summary>Consul wraps a proxy-defaults entry in a byte string.</summary>
    private static void WriteWrapped(MsgPackWriter writer, ProxyConfigEntry entry) =>
        LevelBuffer.WriteWrapped(writer, inner => ProxyConfigEntryCodec.Write(inner, entry));

    private static ProxyConfigEntry ReadWrapped(ref MsgPackReader reader)
    {
        var inner = new MsgPackReader(reader.ReadBytesInPlace(out _));
        ProxyConfigEntry entry = ProxyConfigEntryCodec.Read(ref inner);
        if (inner.Failed) reader.Fail();
        return entry;
    }
}
