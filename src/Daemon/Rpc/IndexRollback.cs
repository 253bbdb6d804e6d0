namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// The rule for blocking queries after a snapshot restore. A restore moves indexes backwards, so a caller that missed it would wait for an
/// index from the discarded history. Such a query returns early, and the lower index in the result tells the caller to start over.
/// </summary>
internal static class IndexRollback
{
    /// <summary>The wait time of an affected query. It is not zero, so that a client that never lowers its index cannot spin.</summary>
    private static readonly TimeSpan s_wait = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns how long a blocking query may wait.</summary>
    /// <param name="limit">The wait time that applies without a rollback.</param>
    /// <param name="callerIndex">The index that the caller has.</param>
    /// <param name="resultIndex">The index of the current result.</param>
    /// <param name="rolledBackFrom">An upper bound for the indexes of the discarded history; 0 if there was no rollback.</param>
    public static TimeSpan LimitWait(TimeSpan limit, ulong callerIndex, ulong resultIndex, ulong rolledBackFrom) =>
        resultIndex < callerIndex && callerIndex <= rolledBackFrom && limit > s_wait ? s_wait : limit;
}
