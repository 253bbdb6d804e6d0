namespace Consul.Fast.Net.Rpc;

/// <summary>The metadata in every read reply.</summary>
/// <param name="Index">Index of the result; at least 1 for every successful read.</param>
/// <param name="LastContactNs">Nanoseconds since the responding server's last contact with the leader; zero on the leader.</param>
/// <param name="KnownLeader">Whether the responding server knows a leader.</param>
/// <param name="NotModified">True if the data was omitted because it has not changed since the caller's index.</param>
public readonly record struct QueryMeta(ulong Index, long LastContactNs, bool KnownLeader, bool NotModified = false)
{
    public QueryMeta(ulong index, TimeSpan lastContact, bool knownLeader)
        : this(index, lastContact.Ticks * TimeSpan.NanosecondsPerTick, knownLeader)
    {
    }

    /// <summary>True if results that the caller's token may not read were filtered out.</summary>
    public bool FilteredByAcls { get; init; }

    public TimeSpan LastContact => new(LastContactNs / TimeSpan.NanosecondsPerTick);
}
