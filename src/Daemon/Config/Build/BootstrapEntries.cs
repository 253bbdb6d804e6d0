using Consul.Fast.Daemon.Config.Entries;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>The config entries that bootstrap a new cluster: <c>config_entries.bootstrap</c>.</summary>
internal static class BootstrapEntries
{
    private const string Key = "config_entries.bootstrap";

    /// <summary>Reads and validates all bootstrap entries.</summary>
    public static IReadOnlyList<IConfigEntry> Read(ConfigReader reader)
    {
        var entries = new List<IConfigEntry>();
        List<ConfigObject> written = [.. reader.List(Key).Cast<ConfigObject>()];
        for (int i = 0; i < written.Count; i++)
        {
            string? problem = null;
            if (EntryDecoder.TryDecode(written[i], EntryAuthor.Person, out IConfigEntry? entry, out string error))
            {
                string? wrongName = ConfigEntryRules.CheckSingletonName(entry.EntryKind, entry.Name);
                entry = ConfigEntryRules.Normalize(entry);
                problem = ConfigEntryKinds.GetDeclaration(entry.EntryKind).IsDerived
                    ? $"{entry.EntryKind} entries are written only by the leader" : ConfigEntryRules.Check(entry);
                // Only warnings, because servers with such a file must keep starting.
                if (wrongName is not null) reader.Warnings.Add($"{Key}[{i}]: {wrongName}; using \"{entry.Name}\" instead");
                if (SubsetFilters.Check(entry) is { } malformed) reader.Warnings.Add($"{Key}[{i}]: {malformed}");
                if (KeyServerTrust.Check(entry) is { } unverified) reader.Warnings.Add($"{Key}[{i}]: {unverified}");
                entries.Add(entry);
            }

            if ((problem ?? error) is { Length: > 0 } wrong) throw new ConfigException($"{Key}[{i}]: {wrong}");
        }

        return entries;
    }
}
