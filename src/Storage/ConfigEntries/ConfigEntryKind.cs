using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>The declaration of a config entry kind, with its generated functions.</summary>
/// <param name="Create">Creates an empty entry with the given name.</param>
internal sealed record ConfigEntryKind(
    ConfigEntryAttribute Declaration, Func<string, IConfigEntry> Create,
    MsgPackCollections.ItemWriter<IConfigEntry> Write, MsgPackCollections.ItemReader<IConfigEntry> Read)
{
    /// <summary>What a server must support to store the kind.</summary>
    public StateFeature Feature { get; } = new(Declaration.Level, $"{Declaration.Kind} config entries");
}
