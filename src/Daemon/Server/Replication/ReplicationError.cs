namespace Consul.Fast.Daemon.Server.Replication;

/// <summary>Why a replication round failed.</summary>
/// <param name="Message">The full text, for the log.</param>
/// <param name="Summary">The text for the replication status. Reading the status needs no token, so this text names no object.</param>
internal sealed record ReplicationError(string Message, string Summary = "replication failed; check the leader's log")
{
    /// <summary>Whether the round replicated everything that it can read and store, so that the next round needs no backoff.</summary>
    public bool IsPartialSuccess { get; init; }

    /// <summary>Describes a failed request to the primary datacenter.</summary>
    /// <param name="action">What failed: <c>failed to retrieve federation states</c>.</param>
    /// <param name="permission">The permission that the request needs: <c>operator:read</c>.</param>
    /// <param name="error">The error of the RPC.</param>
    public static ReplicationError FromRpc(string action, string permission, string error)
    {
        if (!RpcErrors.IsAclDenied(error)) return new ReplicationError($"{action}: {error}");
        string summary = RpcErrors.IsTokenNotFound(error)
            ? "the replication token does not exist in the primary datacenter"
            : $"the replication token lacks {permission}";
        return new ReplicationError($"{action}: {summary}: {error}", summary);
    }
}
