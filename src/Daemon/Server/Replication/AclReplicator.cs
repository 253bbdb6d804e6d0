using System.Diagnostics;
using Consul.Fast.Daemon.Server.Acl;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>
/// Replicates one kind of ACL object from the primary datacenter. The primary denies these lists to a token without <c>acl:read</c> and
/// never filters them, so an object that is missing from a list was deleted.
/// </summary>
/// <param name="token">Returns the replication token. Replication does not run while it is empty.</param>
internal sealed class AclReplicator<TListed, T>(
    ReplicatedKind<TListed, T> kind, AclContext acl, Func<string> token, ILogger logger, FirstReplicationGuard? guard = null) : IReplicator
{
    private const int DeletionsMax = 4096;
    private const int FetchedMax = 1024;
    private const int BatchBytes = 256 << 10;
    private const int SkippedNamedMax = 10;

    /// <summary>The delay between batches, so that replication does not starve other writes.</summary>
    private static readonly TimeSpan s_betweenBatches = TimeSpan.FromMilliseconds(10);

    /// <inheritdoc/>
    public string Name { get; } = kind.Name;

    /// <inheritdoc/>
    public bool IsWanted => token().Length > 0;

    /// <inheritdoc/>
    public async ValueTask<ReplicationError?> ReplicateAsync(PrimaryReader primary, CancellationToken leading)
    {
        RpcResult<IReadOnlyList<TListed>> list = await kind.WatchAsync(primary, leading);
        if (list.Error is { } unlisted)
            return ReplicationError.FromRpc($"failed to retrieve remote ACL {kind.Plural}", kind.Permission, unlisted);
        if (leading.IsCancellationRequested) return null;
        long start = Stopwatch.GetTimestamp();
        var comparison = ListComparison.Create(kind.Here(acl), list.Value.Select(kind.Describe));
        if (guard is not null && await guard.PrepareAsync(Name, ListReplaced(comparison), leading) is { } unsaved) return unsaved;
        if (await DeleteAsync(comparison.Deleted, leading) is { } undeleted) return undeleted;
        RpcResult<List<T>> changed = await FetchAsync(primary, list.Value, comparison.Changed, leading);
        if (changed.Error is { } unfetched)
            return ReplicationError.FromRpc($"failed to retrieve ACL {kind.Singular} updates", kind.Permission, unfetched);
        if ((await DeleteAsync(comparison.Recreated, leading) ?? await StoreAsync(changed.Value, leading)) is { } error) return error;
        acl.Server.Metrics.MeasureSince($"leader.replication.acl.{kind.Singular}.apply", start);
        ReplicationLog.Replicated(logger, kind.Plural, comparison.Deleted.Count, comparison.Changed.Count, primary.Index);
        return null;
    }

    private IEnumerable<string> ListReplaced(ListComparison comparison)
    {
        IEnumerable<string> overwritten =
            comparison.Changed.Intersect(kind.Here(acl).Select(static local => local.Id), StringComparer.OrdinalIgnoreCase);
        foreach (string id in comparison.Deleted.Concat(overwritten)) yield return kind.GetName(acl, id);
    }

    private async ValueTask<ReplicationError?> DeleteAsync(IReadOnlyList<string> ids, CancellationToken leading)
    {
        foreach (string[] batch in ids.Chunk(DeletionsMax))
        {
            if (leading.IsCancellationRequested) return null;
            if (await kind.DeleteAsync(acl, batch) is { } error)
                return new ReplicationError($"failed to delete local ACL {kind.Plural}: {error}");
            await BackOffAsync(leading);
        }

        return null;
    }

    /// <summary>An object that the primary omits still differs in the next round, which fetches it again.</summary>
    private async ValueTask<RpcResult<List<T>>> FetchAsync(
        PrimaryReader primary, IReadOnlyList<TListed> listed, IReadOnlyList<string> ids, CancellationToken leading)
    {
        var wanted = new HashSet<string>(ids, StringComparer.OrdinalIgnoreCase);
        var changed = new List<T>(wanted.Count);
        foreach (TListed[] part in listed.Where(item => wanted.Contains(kind.Describe(item).Id)).Chunk(FetchedMax))
        {
            long start = Stopwatch.GetTimestamp();
            RpcResult<IReadOnlyList<T>> fetched = await kind.FetchAsync(primary, part, leading);
            if (fetched.Error is { } error) return RpcResult<List<T>>.Fail(error);
            acl.Server.Metrics.MeasureSince($"leader.replication.acl.{kind.Singular}.fetch", start);
            changed.AddRange(fetched.Value);
        }

        return changed;
    }

    /// <summary>Stores the objects, except those that a server in this datacenter is too old for.</summary>
    private async ValueTask<ReplicationError?> StoreAsync(List<T> changed, CancellationToken leading)
    {
        IEnumerable<IReadOnlyList<T>> batches = Batches(changed);
        if (kind.RenameConflicting(acl, changed) is { Count: > 0 } renamed) batches = batches.Prepend(renamed);
        var skipped = new List<string>();
        foreach (IReadOnlyList<T> batch in batches)
        {
            if (leading.IsCancellationRequested) return null;
            if (await StoreBatchAsync(batch, skipped) is { } error)
                return new ReplicationError($"failed to update local ACL {kind.Plural}: {error}");
            await BackOffAsync(leading);
        }

        if (skipped.Count == 0) return null;
        string summary = $"skipped {skipped.Count} of the ACL {kind.Plural}, because a server in this datacenter must be upgraded first";
        return new ReplicationError($"{summary}: {string.Join("; ", skipped.Take(SkippedNamedMax))}", summary) { IsPartialSuccess = true };
    }

    /// <summary>Stores a batch. If its state level is too high, splits it until the objects that need that level are isolated.</summary>
    /// <param name="skipped">Receives the ID and the error of each object that was left out.</param>
    /// <returns>Any other error, or null.</returns>
    private async ValueTask<string?> StoreBatchAsync(IReadOnlyList<T> batch, List<string> skipped)
    {
        string? error = await kind.StoreAsync(acl, batch);
        if (error is null || !RpcErrors.IsStateLevel(error)) return error;
        int half = batch.Count / 2;
        if (half > 0)
            return await StoreBatchAsync([.. batch.Take(half)], skipped) ?? await StoreBatchAsync([.. batch.Skip(half)], skipped);
        skipped.Add($"{kind.Singular} {kind.GetId(batch[0])}: {error}");
        return null;
    }

    private IEnumerable<IReadOnlyList<T>> Batches(List<T> items)
    {
        var batch = new List<T>();
        int size = 0;
        foreach (T item in items)
        {
            batch.Add(item);
            size += kind.GetSize(item);
            if (size < BatchBytes) continue;
            yield return batch;
            batch = [];
            size = 0;
        }

        if (batch.Count > 0) yield return batch;
    }

    private async Task BackOffAsync(CancellationToken leading) =>
        await Task.Delay(s_betweenBatches, acl.Server.Time, leading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
