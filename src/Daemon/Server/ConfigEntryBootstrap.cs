using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config.Entries;
using Consul.Fast.Daemon.Server.Intentions;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Writes the bootstrap config entries from the agent configuration when this server gains leadership. Each version of an entry is created
/// at most once, and no existing entry is modified except a <see cref="DenyPlaceholder"/>. An entry that is rejected is skipped until the
/// next election, because every other leader would reject it too.
/// </summary>
internal sealed class ConfigEntryBootstrap(IServerContext server, CommandProposer commands, ILogger logger) : ILeaderRoutine
{
    private static readonly TimeSpan s_migrationPollInterval = TimeSpan.FromSeconds(1);

    private readonly BackgroundTask _task = new("config entry bootstrap", server.Time, logger);
    private volatile IReadOnlyList<IConfigEntry> _entries = [];
    private volatile IReadOnlyList<Rejection> _skipped = [];

    /// <summary>The normalized entries. A secondary datacenter ignores them, because it replicates entries from the primary.</summary>
    public IReadOnlyList<IConfigEntry> Entries
    {
        get => _entries;
        set => _entries = value;
    }

    /// <inheritdoc/>
    public async ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        _skipped = [];
        if (!server.Acl.IsPrimary) return null;
        // Autopilot is the last leader routine, so its configuration is missing until the first leader has completed all others.
        bool isNewCluster = server.Store.Current.Autopilot is null;
        ILookup<bool, IConfigEntry> mustWait = _entries.ToLookup(WaitsForMigration);
        if (await WriteAllAsync([.. mustWait[false]], isNewCluster) is { } error) return error;
        if (mustWait.Contains(true)) _task.Start([stop => WriteAfterMigrationAsync([.. mustWait[true]], isNewCluster, stop)], leadership);
        return null;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => _task.StopAsync();

    /// <summary>Describes the intentions that were skipped and have not been written since. Call only on the leader. Thread safe.</summary>
    public IEnumerable<string> DescribeSkippedIntentions()
    {
        ILookup<string, string> reasons = _skipped.Where(static each => each.Entry is ServiceIntentionsConfigEntry)
            .ToLookup(static each => each.Entry.Name, static each => $": {each.Reason}");
        // The placeholders are read from the state, because this leader's settings may lack their entries.
        foreach (IConfigEntry stored in server.Store.Current.ConfigEntries(ConfigEntryKinds.ServiceIntentions, watches: null).Value)
        {
            if (DenyPlaceholder.IsPartOf(stored)) yield return Describe(stored, "so its sources are denied");
        }

        foreach (IConfigEntry entry in _entries.OfType<ServiceIntentionsConfigEntry>())
        {
            if (reasons.Contains(entry.Name) && FindStored(entry) is null) yield return Describe(entry, "so it denies nothing");
        }

        string Describe(IConfigEntry entry, string effect) =>
            $"{entry.EntryKind} {entry.Name} of config_entries.bootstrap was skipped, {effect}{reasons[entry.Name].FirstOrDefault()}";
    }

    /// <summary>Uses the snapshot format, which later releases keep, so that an upgrade does not make an entry count as changed.</summary>
    private static byte[] Encode(IConfigEntry entry)
    {
        var output = new ArrayBufferWriter<byte>();
        ConfigEntryRequestCodec.Write(new MsgPackWriter(output), new ConfigEntryRequest { Entry = entry });
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Returns the error with which another leader might not fail, or null.</summary>
    private static string? FindRaftError(IConfigEntry entry, in ProposalResult result) =>
        result.Error is { } error && !RpcErrors.IsStateLevel(error) && !Chunking.IsTooLarge(error)
            ? $"Failed to apply configuration entry \"{entry.EntryKind}\" / \"{entry.Name}\": {error}" : null;

    private bool WaitsForMigration(IConfigEntry entry) => IntentionGate.FindError(server, entry.EntryKind) == IntentionGate.NotMigrated;

    private IConfigEntry? FindStored(IConfigEntry entry) =>
        server.Store.Current.ConfigEntry(entry.EntryKind, entry.Name, watches: null).Value;

    private async Task WriteAfterMigrationAsync(List<IConfigEntry> intentions, bool isNewCluster, CancellationToken leading)
    {
        ConfigEntryLog.Warning(logger, "The intentions in config_entries.bootstrap are written once the legacy intentions are migrated");
        while (await server.Time.SleepAsync(s_migrationPollInterval, leading))
        {
            if (intentions.Exists(WaitsForMigration)) continue;
            if (await WriteAllAsync(intentions, isNewCluster) is not { } error) return;
            ConfigEntryLog.Warning(logger, error);
        }
    }

    /// <summary>An entry can depend on a later one, so rejected entries are retried as long as other entries succeed.</summary>
    /// <returns>Raft's error, or null.</returns>
    private async ValueTask<string?> WriteAllAsync(List<IConfigEntry> entries, bool isNewCluster)
    {
        var created = new CreationRecord(server.Store.Current, SystemMetadataEntry.CreatedConfigEntries);
        while (true)
        {
            List<Rejection> rejected = [];
            foreach (IConfigEntry entry in entries)
            {
                byte[] content = Encode(entry);
                if (created.Contains(content))
                {
                    if (FindStored(entry) is null) ConfigEntryLog.BootstrapDeleted(logger, entry.EntryKind, entry.Name);
                    continue;
                }

                ProposalResult result = await WriteAsync(entry);
                if (FindRaftError(entry, result) is { } error) return error;
                if (ProposalError.Describe(result) is { } reason) rejected.Add(new Rejection(entry, reason));
                else created.Add(content);
            }

            if (rejected.Count == entries.Count) return await created.SaveAsync(commands) ?? await SkipAsync(rejected, isNewCluster);
            entries = [.. rejected.Select(static each => each.Entry)];
        }
    }

    /// <summary>Only a new cluster gets placeholders. In a running cluster, they would cut off connections that work.</summary>
    /// <returns>Raft's error, or null.</returns>
    private async ValueTask<string?> SkipAsync(List<Rejection> rejected, bool isNewCluster)
    {
        _skipped = [.. _skipped, .. rejected];
        foreach ((IConfigEntry entry, string reason) in rejected)
        {
            ConfigEntryLog.BootstrapSkipped(logger, entry.EntryKind, entry.Name, reason);
            if (!isNewCluster || entry is not ServiceIntentionsConfigEntry { Sources: { } sources }) continue;
            ProposalResult result = await WriteAsync(DenyPlaceholder.Create(entry.Name, sources));
            // A cluster that cannot store the name of a peer has no peers.
            if (result.Error is { } rejection && RpcErrors.IsStateLevel(rejection)
                && sources.Where(static source => source.Peer.Length == 0).ToArray() is [_, ..] local)
            {
                result = await WriteAsync(DenyPlaceholder.Create(entry.Name, local));
            }

            if (FindRaftError(entry, result) is { } error) return error;
            if (result.Value is true) ConfigEntryLog.BootstrapDenied(logger, entry.Name);
        }

        return null;
    }

    /// <summary>Writes an entry, unless one with its name exists that is not a placeholder.</summary>
    private async ValueTask<ProposalResult> WriteAsync(IConfigEntry entry)
    {
        while (true)
        {
            IConfigEntry? stored = FindStored(entry);
            if (stored is not null && !DenyPlaceholder.IsReplaceable(stored)) return default;
            if ((IntentionGate.FindError(server, entry.EntryKind) ?? KeyServerTrust.Check(entry)) is { } problem)
                return new ProposalResult(0, new ApplyError(problem), null);
            // Use check-and-set, so that a concurrent write is not overwritten.
            IConfigEntry conditional = entry.WithIndexes(0, stored?.ModifyIndex ?? 0);
            ProposalResult result = await commands.ProposeAsync(
                new ConfigEntryRequest { Datacenter = server.Datacenter, Op = ConfigEntryRequest.UpsertCas, Entry = conditional });
            if (result.Value is not false) return result;
        }
    }

    private readonly record struct Rejection(IConfigEntry Entry, string Reason);
}
