using Consul.Fast.Daemon.Server.Backup;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>
/// Saves a snapshot and logs what is lost, before replication deletes or overwrites the objects that a datacenter had when it became a
/// secondary. The kinds that still have such objects are listed in <see cref="SystemMetadataEntry.ReplicationSource"/>, so the protection
/// survives elections and restarts. It ends for each kind with its first round, and later rounds never wait. Thread safe.
/// </summary>
/// <remarks>This routine must start before any replication does, because it recognizes an established secondary by its replicas.</remarks>
/// <param name="backups">Null in dev mode.</param>
internal sealed partial class FirstReplicationGuard(
    IServerContext server, CommandProposer commands, FederationBackups? backups, ILogger logger) : ILeaderRoutine, IDisposable
{
    public const string ConfigEntries = "config-entries";
    public const string LegacyIntentions = "legacy-intentions";

    private const int NamesPerLine = 100;
    private const string NotSaved = "nothing is deleted or overwritten yet, because a snapshot of this datacenter cannot be saved";

    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>The path of this term's snapshot, which serves all kinds.</summary>
    private string? _snapshot;

    private ClusterState State => server.Store.Current;

    /// <inheritdoc/>
    public async ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        _snapshot = null;
        string? source = Read().Source;
        // A promoted secondary records itself as the source, because its objects are its own from now on.
        if (server.Acl.IsPrimary) return source is null || source == server.Acl.Primary ? null : await StoreAsync([]);
        return source == server.Acl.Primary ? null : await StoreAsync(FindOwnKinds(State, isRecorded: source is not null));
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => default;

    public void Dispose() => _turn.Dispose();

    /// <summary>Must succeed in every round before it changes anything.</summary>
    /// <param name="replaced">The names of the local objects that the round deletes or overwrites; never secrets. Read lazily.</param>
    /// <returns>Null if the round may continue.</returns>
    public async ValueTask<ReplicationError?> PrepareAsync(string kind, IEnumerable<string> replaced, CancellationToken leading)
    {
        (string? source, string[] ownKinds) = Read();
        if (source != server.Acl.Primary) return new ReplicationError("waiting for a snapshot restore to finish");
        if (!ownKinds.Contains(kind)) return null;
        string[] names = [.. replaced];
        await _turn.WaitAsync(leading);
        try
        {
            if (names.Length > 0 && await SaveAsync(leading) is { } unsaved)
                return new ReplicationError($"{NotSaved}: {unsaved}", $"{NotSaved}; check the leader's log");
            foreach (string[] line in names.Chunk(NamesPerLine))
                LogReplacing(logger, server.Acl.Primary, kind, _snapshot ?? "none", string.Join(", ", line));
            return await StoreAsync(Read().OwnKinds.Except([kind])) is { } error ? new ReplicationError(error) : null;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <param name="isRecorded">Whether an earlier source is recorded. Consul and releases up to 0.3.0 record none.</param>
    private IEnumerable<string> FindOwnKinds(ClusterState state, bool isRecorded)
    {
        if (!isRecorded && HasReplicatedFederationStates(state)) yield break;
        if (state.ConfigEntries(ConfigEntryKinds.Replicated, watches: null).Value.Count > 0) yield return ConfigEntries;
        if (state.OldIntentions(watches: null).Value.Count > 0) yield return LegacyIntentions;
        // Only a primary datacenter is bootstrapped, and it needs that to create ACL objects.
        if (!isRecorded && state.AclBootstrapIndex == 0) yield break;
        yield return new ReplicatedPolicies().Name;
        yield return new ReplicatedRoles().Name;
        yield return new ReplicatedTokens().Name;
    }

    /// <summary>Every datacenter has a federation state. Only in a replica can its index differ from that in the primary.</summary>
    private bool HasReplicatedFederationStates(ClusterState state) =>
        state.GetFederationState(server.Acl.Primary, watches: null).Value is not null
        && state.FederationStates(watches: null).Value.Any(static each => each.PrimaryModifyIndex != each.ModifyIndex);

    private async ValueTask<string?> SaveAsync(CancellationToken leading)
    {
        if (backups is null || (_snapshot is not null && await backups.ExistsAsync(_snapshot))) return null;
        RpcResult<string> saved = await backups.SaveAsync(leading);
        if (saved.Error is null) _snapshot = saved.Value;
        return saved.Error;
    }

    private (string? Source, string[] OwnKinds) Read() =>
        State.SystemMetadata(SystemMetadataEntry.ReplicationSource, watches: null)?.Split(' ') is [string source, .. string[] kinds]
            ? (source, kinds) : (null, []);

    private async ValueTask<string?> StoreAsync(IEnumerable<string> ownKinds)
    {
        var entry = new SystemMetadataEntry(SystemMetadataEntry.ReplicationSource, string.Join(' ', ownKinds.Prepend(server.Acl.Primary)));
        var request = new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = entry };
        return ProposalError.Describe(await commands.ProposeAsync(request)) is { } error
            ? $"failed to record the primary datacenter: {error}" : null;
    }

    [LoggerMessage(5449, LogLevel.Warning, "replication from the primary datacenter deletes or overwrites this datacenter's own objects: "
        + "primary={Primary} type={Kind} snapshot={Snapshot} objects=[{Objects}]")]
    private static partial void LogReplacing(ILogger logger, string primary, string kind, string snapshot, string objects);
}
