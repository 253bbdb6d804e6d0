using System.Diagnostics;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>
/// Replicates config entries from the primary datacenter. Entries can depend on each other, so a rejected write is retried as long as
/// other writes succeed.
/// </summary>
internal sealed class ConfigEntryReplicator(
    IServerContext server, CommandProposer commands, ILogger logger, FirstReplicationGuard? guard = null) : IReplicator
{
    /// <summary>The delay between writes, so that replication does not starve other writes.</summary>
    private static readonly TimeSpan s_betweenWrites = TimeSpan.FromMilliseconds(10);

    /// <summary>The wait time while the token lacks permissions. Granting them does not wake a blocking query.</summary>
    private static readonly TimeSpan s_restrictedWait = TimeSpan.FromSeconds(30);

    /// <summary>Whether the last round found that the token cannot read every entry.</summary>
    private bool _isRestricted;

    /// <summary>The warnings of the last round, which are not logged again.</summary>
    private IReadOnlyCollection<string> _warnings = [];

    /// <inheritdoc/>
    public string Name => FirstReplicationGuard.ConfigEntries;

    /// <inheritdoc/>
    public bool IsWanted => true;

    /// <inheritdoc/>
    public async ValueTask<ReplicationError?> ReplicateAsync(PrimaryReader primary, CancellationToken leading)
    {
        var request = new ConfigEntryListAllRequest { Kinds = ConfigEntryKinds.Replicated, AllowStale = true, Cancellation = leading };
        if (_isRestricted) request.MaxQueryTime = s_restrictedWait;
        RpcResult<ReplicatedEntries> listed = await primary.WatchAsync(ConfigEntryMethods.ListAll, request);
        if (listed.Error is { } unlisted)
            return ReplicationError.FromRpc("failed to retrieve remote config entries", "service:read", unlisted);
        if (leading.IsCancellationRequested) return null;
        foreach (string warning in listed.Value.Warnings.Except(_warnings)) ReplicationLog.EntryRestricted(logger, warning);
        _warnings = listed.Value.Warnings;
        IReadOnlyList<IConfigEntry> local = server.Store.Current.ConfigEntries(ConfigEntryKinds.Replicated, watches: null).Value;
        List<IConfigEntry> remote = [.. listed.Value.Entries];
        foreach (IConfigEntry missing in local.ExceptBy(listed.Value.Entries.Concat(listed.Value.Omitted).Select(GetKey), GetKey))
        {
            (IConfigEntry? found, ReplicationError? error) =
                await ConfigEntryLookup.FindAsync(primary, missing.EntryKind, missing.Name, leading);
            if (error is not null) return error;
            // Only listed entries are checked for unknown fields, so the local version stays until a list has the entry.
            if (found is not null) remote.Add(missing);
        }

        long start = Stopwatch.GetTimestamp();
        List<ConfigEntryRequest> changes = Changes(local, remote);
        if (guard is not null && await guard.PrepareAsync(Name, ListReplaced(local, listed.Value.Entries), leading) is { } unsaved)
            return unsaved;
        var skipped = new List<string>();
        string? rejection = await ApplyAsync(changes, skipped, leading);
        server.Metrics.MeasureSince("leader.replication.config-entries.apply", start);
        // The next round must not wait for a change in the primary datacenter, because upgrading a local server causes none.
        if (skipped.Count > 0)
        {
            return new ReplicationError(
                string.Join("; ", rejection is null ? skipped : [.. skipped, rejection]),
                "some config entries need newer servers in this datacenter; check the leader's log");
        }

        if (rejection is not null) return new ReplicationError(rejection);
        ReplicationLog.ReplicatedAll(logger, Name, changes.Count, primary.Index);
        return await CheckPermissionsAsync(primary, leading);
    }

    private async ValueTask<ReplicationError?> CheckPermissionsAsync(PrimaryReader primary, CancellationToken leading)
    {
        ReplicationError? error = await ConfigEntryLookup.CheckPermissionsAsync(primary, leading);
        // The list of this round may have been filtered with the earlier token or permissions.
        if (_isRestricted && error is null) primary.SkipNextWait();
        _isRestricted = error is not null;
        return error is null ? null : error with { IsPartialSuccess = true };
    }

    /// <summary>
    /// Returns the changes that make the local entries match the primary's: deletions first, then upserts in dependency order.
    /// </summary>
    private static List<ConfigEntryRequest> Changes(IReadOnlyList<IConfigEntry> here, IReadOnlyList<IConfigEntry> there)
    {
        Dictionary<(string, string), IConfigEntry> known = here.ToDictionary(GetKey);
        HashSet<(string, string)> retained = [.. there.Select(GetKey)];
        return
        [
            .. here.Where(entry => !retained.Contains(GetKey(entry))).OrderByDescending(GetRank)
                .Select(static entry => new ConfigEntryRequest { Op = ConfigEntryRequest.Delete, Entry = entry }),
            .. there.Where(entry => !known.TryGetValue(GetKey(entry), out IConfigEntry? copy)
                    || copy.Name != entry.Name || !ConfigEntryRules.Same(copy, entry))
                .OrderBy(GetRank).Select(WithoutStatus)
                .Select(static entry => new ConfigEntryRequest { Op = ConfigEntryRequest.Upsert, Entry = entry }),
        ];
    }

    /// <summary>Names the local entries that the primary does not list unchanged, which this round or a later one replaces.</summary>
    private static IEnumerable<string> ListReplaced(IReadOnlyList<IConfigEntry> here, IReadOnlyList<IConfigEntry> listed)
    {
        HashSet<(string, string)> changed = [.. Changes(here, listed).Select(static change => GetKey(change.Entry))];
        foreach (IConfigEntry entry in here.Where(entry => changed.Contains(GetKey(entry))))
            yield return $"{entry.EntryKind} {GoText.Quote(entry.Name)}";
    }

    /// <summary>The leader of each datacenter computes its own statuses.</summary>
    private static IConfigEntry WithoutStatus(IConfigEntry entry) => entry is IStatusEntry described ? described.WithStatus(new()) : entry;

    /// <param name="skipped">Receives an error for each entry that needs a state level which this datacenter cannot reach.</param>
    /// <returns>An error message if some changes were rejected, otherwise null.</returns>
    private async ValueTask<string?> ApplyAsync(List<ConfigEntryRequest> changes, List<string> skipped, CancellationToken leading)
    {
        while (changes.Count > 0)
        {
            var rejected = new List<ConfigEntryRequest>();
            var errors = new List<string>();
            foreach (ConfigEntryRequest change in changes)
            {
                if (leading.IsCancellationRequested) return null;
                ProposalResult result =
                    await commands.ProposeAsync(change with { Datacenter = server.Datacenter });
                if (result.Error is { } lost)
                {
                    if (!RpcErrors.IsStateLevel(lost)) return lost;
                    skipped.Add($"config entry {change.Entry.EntryKind}/{change.Entry.Name} is not replicated: {lost}");
                    continue;
                }

                if (ProposalError.Describe(result) is { } error)
                {
                    rejected.Add(change);
                    errors.Add($"Failed to apply config entry {change.Op}: {error}");
                }

                await Task.Delay(s_betweenWrites, server.Time, leading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (rejected.Count == changes.Count) return string.Join("; ", errors);
            changes = rejected;
        }

        return null;
    }

    private static (string Kind, string Name) GetKey(IConfigEntry entry) => (entry.EntryKind, entry.Name.ToLowerInvariant());

    private static int GetRank(IConfigEntry entry) => ConfigEntryKinds.GetDeclaration(entry.EntryKind).DependencyRank;
}
