using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Separates the content of a config entry that Consul 1.10 knows from the content that needs a state level.</summary>
public static class ConfigEntryLevels
{
    public static bool IsNewerKind(string kind) => !ConfigEntryKinds.Original.Contains(kind);

    /// <summary>Returns whether the entry has a kind or a field that needs a state level.</summary>
    public static bool HasNewerContent(IConfigEntry entry) => Encode(entry, LevelOmission.None).Highest.Level > 0;

    /// <summary>Returns the entry without the fields that need a state level. It may allow more, so it must never be stored.</summary>
    public static IConfigEntry WithoutNewerFields(IConfigEntry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        var reader = new MsgPackReader(Encode(entry, LevelOmission.AllFields).WrittenSpan);
        return ConfigEntryCodec.Read(ref reader, entry.EntryKind)!;
    }

    private static LevelBuffer Encode(IConfigEntry entry, LevelOmission omission)
    {
        var buffer = new LevelBuffer(omission);
        ConfigEntryCodec.Write(new MsgPackWriter(buffer), entry);
        return buffer;
    }
}
