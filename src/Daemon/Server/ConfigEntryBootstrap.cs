using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.ConfigEntries;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Writes the bootstrap config entries from the agent configuration when this server gains leadership. Existing entries are never modified.
/// An entry that is rejected is skipped until the next election, because every other leader would reject it too.
/// </summary>
internal sealed class ConfigEntryBootstrap(IServerContext server, CommandProposer commands, ILogger logger) : ILeaderRoutine
{
    private static readonly TimeSpan s_migrationPollInterval = TimeSpan.FromSeconds(1);

    private readonly BackgroundTask _task = new("config entry bootstrap", server.Time, logger);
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
        ILookup<bool, IConfigEntry> mustWait = _entries.ToLookup(WaitsForMigration);
        if (await WriteAllAsync([.. mustWait[false]]) is { } error) return error;
        if (mustWait.Contains(true)) _task.Start([stop => WriteAfterMigrationAsync([.. mustWait[true]], stop)], leadership);
        return null;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => _task.StopAsync();

    private bool WaitsForMigration(IConfigEntry entry) => IntentionGate.FindError(server, entry.EntryKind) == IntentionGate.NotMigrated;

    private async Task WriteAfterMigrationAsync(List<IConfigEntry> intentions, CancellationToken leading)
    {
        ConfigEntryLog.Warning(logger, "The intentions in config_entries.bootstrap are written once the legacy intentions are migrated");
        while (await server.Time.SleepAsync(s_migrationPollInterval, leading))
        {
            if (intentions.Exists(WaitsForMigration)) continue;
            if (await WriteAllAsync(intentions) is not { } error) return;
            ConfigEntryLog.Warning(logger, error);
        }
    }

    /// <summary>An entry can depend on a later one, so rejected entries are retried as long as other entries succeed.</summary>
    /// <returns>Raft's error, or null.</returns>
    private async ValueTask<string?> WriteAllAsync(List<IConfigEntry> entries)
    {
        while (true)
        {
            List<(IConfigEntry Entry, string Reason)> rejected = [];
            foreach (IConfigEntry entry in entries)
            {
                ProposalResult result = await WriteAsync(entry);
                if (result.Error is { } error && !RpcErrors.IsStateLevel(error) && !Chunking.IsTooLarge(error))
                    return $"Failed to apply configuration entry \"{entry.EntryKind}\" / \"{entry.Name}\": {error}";
                if (ProposalError.Describe(result) is { } reason) rejected.Add((entry, reason));
            }

            if (rejected.Count == entries.Count)
            {
                foreach ((IConfigEntry entry, string reason) in rejected)
                    ConfigEntryLog.BootstrapSkipped(logger, entry.EntryKind, entry.Name, reason);
                return null;
            }

            entries = [.. rejected.Select(static each => each.Entry)];
        }
    }

    private async ValueTask<ProposalResult> WriteAsync(IConfigEntry entry)
    {
        if (server.Store.Current.ConfigEntry(entry.EntryKind, entry.Name, watches: null).Value is not null) return default;
        if (IntentionGate.FindError(server, entry.EntryKind) is { } closed) return new ProposalResult(0, new ApplyError(closed), null);
        // Use check-and-set, so that the entry is only written if it still does not exist.
        return await commands.ProposeAsync(
            new ConfigEntryRequest { Datacenter = server.Datacenter, Op = ConfigEntryRequest.UpsertCas, Entry = entry });
    }
}
