using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Storage.ConfigEntries;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Writes the bootstrap config entries from the agent configuration when this server gains leadership. Existing entries are never modified.
/// </summary>
internal sealed class ConfigEntryBootstrap(IServerContext server, CommandProposer commands, ILogger logger) : ILeaderRoutine
{
    private volatile IReadOnlyList<IConfigEntry> _entries = [];

    /// <summary>The normalized entries. A secondary datacenter ignores them, because it replicates entries from the primary.</summary>
    public IReadOnlyList<IConfigEntry> Entries
    {
        get => _entries;
        set => _entries = value;
    }

    /// <inheritdoc/>
    public async ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        if (!server.Acl.IsPrimary) return null;
        foreach (IConfigEntry entry in _entries)
        {
            if (await WriteAsync(entry) is { } error) return error;
        }

        return null;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => default;

    private async ValueTask<string?> WriteAsync(IConfigEntry entry)
    {
        if (server.Store.Current.ConfigEntry(entry.EntryKind, entry.Name, watches: null).Value is not null) return null;
        string name = $"\"{entry.EntryKind}\" / \"{entry.Name}\"";
        if (IntentionGate.FindError(server, entry.EntryKind) is { } closed)
        {
            string reason = closed == IntentionGate.NotMigrated
                ? "because intentions are still being migrated to config entries"
                : "because Connect must be enabled to bootstrap intentions";
            return $"Refusing to apply configuration entry {name} {reason}";
        }

        // Use check-and-set, so that the entry is only written if it still does not exist.
        var request = new ConfigEntryRequest { Datacenter = server.Datacenter, Op = ConfigEntryRequest.UpsertCas, Entry = entry };
        ProposalResult result = await commands.ProposeAsync(request);
        if (ProposalError.Describe(result) is not { } error) return null;
        if (!RpcErrors.IsStateLevel(error)) return $"Failed to apply configuration entry {name}: {error}";

        // Giving up leadership would not help, and the cluster needs a leader to replace its old servers.
        ConfigEntryLog.Warning(logger, $"Skipped bootstrap configuration entry {name} until the next leader election: {error}");
        return null;
    }
}
