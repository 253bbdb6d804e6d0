namespace Consul.Fast.Net.Rpc;

/// <summary>The metadata in every read reply.</summary>
/// <param name="Index">Index of the result; at least 1 for every successful read.</param>
/// <param name="LastContactNs">Nanoseconds since the responding server's last contact with the leader; zero on the leader.</param>
/// <param name="KnownLeader">Whether the responding server knows a leader.</param>
/// <param name="NotModified">True if the data was omitted because it has not changed since the caller's index.</param>
public readonly record struct QueryMeta(ulong Index, long LastContactNs, bool KnownLeader, bool NotModified = false)
{
    private const int FilteredBit = 0x80;

    /// <summary><see cref="FilteredByAcls"/> and <see cref="Origin"/> share a byte, which keeps this struct at 32 bytes.</summary>
    private readonly byte _flags;
    private readonly byte _notices;

    public QueryMeta(ulong index, TimeSpan lastContact, bool knownLeader)
        : this(index, lastContact.Ticks * TimeSpan.NanosecondsPerTick, knownLeader)
    {
    }

    /// <summary>True if results that the caller's token may not read were filtered out.</summary>
    public bool FilteredByAcls
    {
        get => (_flags & FilteredBit) != 0;
        init => _flags = (byte)(value ? _flags | FilteredBit : _flags & ~FilteredBit);
    }

    /// <summary>Where this process got the result. Never sent over the wire.</summary>
    public ResultOrigin Origin
    {
        get => (ResultOrigin)(_flags & ~FilteredBit);
        init => _flags = (byte)((_flags & FilteredBit) | (byte)value);
    }

    /// <summary>How stale a cache hit may be, in whole seconds. Never sent over the wire.</summary>
    public int CacheAgeSeconds { get; init; }

    /// <summary>Set in the reply to a conditional read, whose value then contains only the rows that the caller does not hold.</summary>
    public RowPatch? Patch { get; init; }

    /// <summary>The only metadata of a write.</summary>
    public WriteNotices Notices
    {
        get => WriteNotices.Unpack(_notices);
        init => _notices = value.Pack();
    }

    public bool IsCached => Origin is ResultOrigin.CacheHit or ResultOrigin.CacheMiss;

    public TimeSpan LastContact => new(LastContactNs / TimeSpan.NanosecondsPerTick);

    /// <summary>Returns this metadata with the status of a cache lookup.</summary>
    public QueryMeta FromCache(bool isHit, TimeSpan age) =>
        this with { Origin = isHit ? ResultOrigin.CacheHit : ResultOrigin.CacheMiss, CacheAgeSeconds = (int)Math.Max(age.TotalSeconds, 0) };
}

/// <summary>Where a process got a result. Except in remote results, rows keep their object identity until they change.</summary>
public enum ResultOrigin : byte
{
    /// <summary>Decoded from another server's reply.</summary>
    Remote,

    /// <summary>Read from this process's state store.</summary>
    Local,

    /// <summary>Served by the agent's cache or a materialized view, after waiting for a fetch.</summary>
    CacheMiss,

    /// <summary>Served by the agent's cache or a materialized view without waiting.</summary>
    CacheHit,

    /// <summary>Held from an earlier reply, and confirmed by a server. The list keeps its identity until it changes.</summary>
    Held,
}
