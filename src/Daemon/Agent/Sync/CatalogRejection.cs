using Consul.Fast.Consensus;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Agent.Sync;

/// <summary>
/// Classifies catalog errors. Errors cross the wire as strings, so the known errors for lost connections and unavailable servers are listed
/// here. Any other error is specific to the item that was sent.
/// </summary>
internal static class CatalogRejection
{
    /// <summary>
    /// The last words of errors that are not specific to the item. Any prefix is accepted, because a missed outage would delay the item
    /// until the next full sync.
    /// </summary>
    private static readonly string[] Outages =
    [
        RpcErrors.NoLeader, RpcErrors.LeaderNotTracked, RpcErrors.NoServers, RpcErrors.NotReady, RpcErrors.NoPathToDatacenter,
        RpcErrors.LeadFailed, RpcErrors.PoolShutdown, RpcErrors.Canceled, RpcErrors.EndOfFile,
        RaftErrors.NotLeader, RaftErrors.LeadershipLost, RaftErrors.Shutdown, RaftErrors.EnqueueTimeout,
        RaftErrors.SnapshotRestored, RaftErrors.TransferInProgress, RpcErrors.RetryTooOld,
        "timeout", "stream closed", "session shutdown", "connection refused", "connection reset by peer", "broken pipe",
        "no space left on device", "input/output error", "read-only file system", "i/o deadline reached", "no route to host",
        "network is unreachable", "connection timed out",
    ];

    /// <summary>Returns true if the error would affect every item, in which case the sync pass ends and is retried as a whole.</summary>
    public static bool IsOutage(string error) =>
        IsOverload(error) || RpcErrors.NeverArrived(error)
        // A denial may end with the name of a service.
        || (!RpcErrors.IsAclDenied(error)
            && Outages.Any(outage => error == outage || error.EndsWith(' ' + outage, StringComparison.Ordinal)));

    /// <summary>Returns true for the outages that quick retries would prolong.</summary>
    public static bool IsOverload(string error) =>
        error.EndsWith(RpcErrors.RateLimited, StringComparison.Ordinal) || RpcErrors.IsRetryLater(error)
        || RpcErrors.IsRetryElsewhere(error) || error.EndsWith("requests in flight", StringComparison.Ordinal);

    /// <summary>Returns true if the item to deregister does not exist.</summary>
    public static bool IsUnknown(string error) =>
        error.Contains("Unknown service", StringComparison.Ordinal) || error.Contains("Unknown check", StringComparison.Ordinal);

    /// <summary>
    /// Returns true if a check was rejected because its service is not in the catalog. The message differs when ACLs are enabled.
    /// </summary>
    public static bool IsForLackOfService(string error) =>
        error.Contains(CatalogErrors.MissingService, StringComparison.Ordinal)
        || error.Contains("Unknown service", StringComparison.Ordinal);
}
