using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Entries;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Cli.ConfigEntries;

/// <summary>Decodes the config entry that a command is going to change with check-and-set.</summary>
internal static class StoredEntry
{
    /// <summary>Returns the entry with its modify index, or null and an error message.</summary>
    /// <param name="missing">The result if no entry exists.</param>
    public static T? Read<T>(Reply stored, T missing, out string error)
        where T : class, IConfigEntry
    {
        error = stored.Error ?? "";
        if (stored.Status == 404) return missing;
        if (stored.Error is not null || !EntryDecoder.TryParse(stored.Body, EntryAuthor.Program, out IConfigEntry? entry, out error))
            return null;
        if (!stored.TryRead(root => entry.WithIndexes(0, root.Number("ModifyIndex")), out IConfigEntry? read, out error)) return null;
        error = $"the entry is of the kind {entry.EntryKind}";
        return read as T;
    }
}
