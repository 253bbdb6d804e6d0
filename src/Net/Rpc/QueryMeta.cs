namespace Consul.Fast.Net.Rpc;

/// <summary>The metadata of every reply to a read.</summary>
/// <param name="Index">Index of the result, at least 1 on every answered read.</param>
/// <param name="LastContactNs">Nanoseconds since the answering server's last contact with the leader; zero on the leader.</param>
/// <param name="KnownLeader">Whether the answering server knows a leader.</param>
/// <param name="NotModified">The data was left out because it has not changed since the caller's index.</param>
public readonly record struct QueryMeta(ulong Index, long LastContactNs, bool KnownLeader, bool NotModified = false)
{
    public QueryMeta(ulong index, TimeSpan lastContact, bool knownLeader)
        : this(index, lastContact.Ticks * TimeSpan.NanosecondsPerTick, knownLeader)
    {
    }

    /// <summary>Something was left out that the caller's token may not read.</summary>
    public bool FilteredByAcls { get; init; }

    public TimeSpan LastContact => new(LastContactNs / TimeSpan.NanosecondsPerTick);
}
