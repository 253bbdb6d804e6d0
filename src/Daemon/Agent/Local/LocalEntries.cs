using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent.Local;

/// <summary>The sync state of a service, a check or the node. Guarded by the local state's lock.</summary>
internal abstract class LocalEntry
{
    /// <summary>The ACL token, or <see cref="TokenStore.FileReference"/>; empty to use the agent's default token.</summary>
    public string Token { get; set; } = "";

    /// <summary>
    /// True if the catalog is known to match this entry, or rejected it, in which case it is not retried until the next full sync.
    /// </summary>
    public bool InSync { get; private set; }

    /// <summary>The error with which the servers rejected this entry, or null.</summary>
    public string? Rejection { get; private set; }

    /// <summary>
    /// True if the entry was removed locally. It is retained with its token until the servers confirm the deregistration.
    /// </summary>
    public bool Deleted { get; set; }

    /// <summary>
    /// True if the entry was removed while in sync and the removal has not been synced yet. Re-adding the same content, as a reload does,
    /// then needs no sync.
    /// </summary>
    public bool IsRemovalPending { get; set; }

    /// <summary>Incremented on each change, so that syncing an older version does not mark a newer version as in sync.</summary>
    public long Revision { get; set; }

    /// <summary>Whether the catalog still has this entry's content.</summary>
    public bool Mirrored => Deleted ? IsRemovalPending : InSync && Rejection is null;

    /// <summary>Marks the entry for removal.</summary>
    public void Delete()
    {
        IsRemovalPending = Mirrored;
        InSync = false;
        Rejection = null;
        Deleted = true;
        Revision++;
    }

    /// <summary>Marks the entry as matching the catalog.</summary>
    public virtual void Settle()
    {
        InSync = true;
        Rejection = null;
    }

    /// <summary>Marks the entry for sync. The last rejection is retained, so that the same error is not logged again.</summary>
    public void Unsettle() => InSync = false;

    public void Compared(bool isSame)
    {
        if (isSame) Settle();
        else Unsettle();
    }

    /// <summary>Records a rejection by the servers. The entry is not sent again until it changes or the next full sync runs.</summary>
    /// <returns>False when the error is the same as before.</returns>
    public bool Reject(string error)
    {
        bool isNew = Rejection != error;
        InSync = true;
        Rejection = error;
        return isNew;
    }

    /// <summary>
    /// Inherits the sync state of a replaced entry with the same content. A rejected entry is retried, because it was registered again.
    /// </summary>
    public void Continue(LocalEntry old)
    {
        if (old.Mirrored) Settle();
        else if (!old.Deleted) Rejection = old.Rejection;
    }
}

/// <summary>The local entry for the node itself.</summary>
internal sealed class NodeEntry : LocalEntry
{
    public SortedMap<string> Metadata { get; set; } = SortedMap<string>.Empty;
}

internal sealed class ServiceEntry : LocalEntry
{
    /// <summary>Null for a service that exists only in the catalog and must be deregistered.</summary>
    public NodeService? Service { get; set; }

    /// <summary>
    /// The tags as registered locally. With <see cref="NodeService.EnableTagOverride"/>, the service itself has the catalog's tags.
    /// </summary>
    public IReadOnlyList<string>? DefinedTags { get; init; }

    /// <summary>True if the tags were set locally and have not been synced yet. They then override the catalog's tags once.</summary>
    public bool HasNewTags { get; set; }

    /// <summary>Whether the catalog's tags take precedence.</summary>
    public bool TakesTags => Service is { EnableTagOverride: true } && !Deleted && !HasNewTags;

    /// <summary>Completed on the service's next change; null if no caller is waiting.</summary>
    public TaskCompletionSource? Changed { get; set; }

    public override void Settle()
    {
        base.Settle();
        HasNewTags = false;
    }
}

internal sealed class CheckEntry : LocalEntry
{
    /// <summary>Null for a check that exists only in the catalog and must be deregistered.</summary>
    public HealthCheck? Check { get; set; }

    /// <summary>The timestamp of the first of the latest critical results; null if the check is not critical, or has no result.</summary>
    public long? CriticalSince { get; set; }

    /// <summary>True once the check has run or has received an external result.</summary>
    public bool HasResult { get; set; }

    /// <summary>True while the status is from the previous process.</summary>
    public bool IsRestored { get; set; }

    /// <summary>True if the restored status is from a planned restart.</summary>
    public bool IsTrusted { get; set; }

    /// <summary>True once a restored status has been compared with the catalog's.</summary>
    public bool IsCompared { get; set; }

    /// <summary>Set while the sync of an output-only change is deferred.</summary>
    public DeferredSync? Deferred { get; set; }
}

/// <summary>The timer for the deferred sync of one check's output.</summary>
internal sealed class DeferredSync(LocalState state, string checkId) : TimerEntry, IThreadPoolWorkItem
{
    public string CheckId => checkId;

    protected override void OnTimer() => ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);

    void IThreadPoolWorkItem.Execute() => state.EndDeferral(this);
}
