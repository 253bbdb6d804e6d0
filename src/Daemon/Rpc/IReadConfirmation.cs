namespace Consul.Fast.Daemon.Rpc;

/// <summary>Keeps a blocking query that a follower serves as current as it would be on the leader.</summary>
internal interface IReadConfirmation
{
    /// <summary>Ends the query's wait: the caller has canceled, or the follower can no longer serve the query.</summary>
    CancellationToken Interruption { get; }

    /// <summary>Waits until the local state has every write that the leader had committed when this method was called.</summary>
    /// <returns>False if the query must end. Its result is then discarded.</returns>
    ValueTask<bool> ConfirmAsync();
}
