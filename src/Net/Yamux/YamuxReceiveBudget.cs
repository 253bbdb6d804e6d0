namespace Consul.Fast.Net.Yamux;

/// <summary>
/// Limits unread received data across sessions. Usage is counted in whole blocks per stream, because a single unread byte holds a block.
/// Thread safe.
/// </summary>
/// <param name="bytesMax">
/// Maximum bytes held. The last quarter is reserved for sessions with low usage, so that a few peers with high usage cannot cause resets of
/// other peers' streams.
/// </param>
public sealed class YamuxReceiveBudget(long bytesMax)
{
    /// <summary>The usage up to which a session may draw on the reserve: four streams with full initial windows.</summary>
    private const long SmallSession = 1 << 20;

    private long _used;

    /// <summary>The process-wide budget of 256 MiB.</summary>
    public static YamuxReceiveBudget Process { get; } = new(256L << 20);

    /// <summary>Bytes currently held.</summary>
    public long Used => Volatile.Read(ref _used);

    public long BytesMax { get; } = bytesMax;

    internal void Add(long bytes) => Interlocked.Add(ref _used, bytes);

    /// <summary>Returns true if a session that holds this many bytes may not buffer more.</summary>
    internal bool IsExceeded(long sessionBytes)
    {
        long used = Used;
        return used > BytesMax || (used > BytesMax - (BytesMax / 4) && sessionBytes > SmallSession);
    }
}
