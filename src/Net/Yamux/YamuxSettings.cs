namespace Consul.Fast.Net.Yamux;

/// <summary>The side of the connection: the client (the dialer) uses odd stream IDs, the server even ones.</summary>
public enum YamuxRole
{
    Client,
    Server,
}

/// <summary>Accepts streams opened by the peer.</summary>
public interface IYamuxAcceptor
{
    /// <summary>
    /// Called on the read loop for every new stream, before any of its data is delivered; must not block. The acceptor takes ownership of
    /// the stream and must eventually call <see cref="YamuxStream.Release"/>.
    /// </summary>
    void OnStream(YamuxStream stream);
}

/// <summary>Limits and timeouts of a session. The protocol defaults match Consul's.</summary>
public sealed record YamuxSettings
{
    /// <summary>Maximum number of unacknowledged outbound streams; further opens wait.</summary>
    public int AcceptBacklog { get; init; } = 256;

    /// <summary>Interval between a ping reply and the next ping; zero disables pings.</summary>
    public TimeSpan KeepAliveInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Timeout for a single write and for hearing from the peer after a ping. The session ends when it expires.</summary>
    public TimeSpan WriteTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Overrides <see cref="WriteTimeout"/> for pings. Any incoming data counts as a sign of life, because on a slow link the reply may be
    /// queued behind a lot of data.
    /// </summary>
    public TimeSpan? PingTimeout { get; init; }

    /// <summary>The peer must acknowledge an outbound stream within this time, or the session ends; zero disables the timeout.</summary>
    public TimeSpan StreamOpenTimeout { get; init; } = TimeSpan.FromSeconds(75);

    /// <summary>The peer must close a locally closed stream within this time, or the stream is reset; zero disables the timeout.</summary>
    public TimeSpan StreamCloseTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Maximum number of inbound streams that are open or not yet released by their owners; further streams are reset. An idle stream costs
    /// about 700 bytes, so this bounds the memory a connection can consume before it sends data.
    /// </summary>
    public int MaxStreams { get; init; } = 16384;

    /// <summary>Maximum unread bytes across all streams of one session; the stream that exceeds the limit is reset.</summary>
    public long SessionReceiveMax { get; init; } = 64L << 20;

    /// <summary>Limits unread bytes across all sessions that share the budget; the default budget is process-wide.</summary>
    public YamuxReceiveBudget ReceiveBudget { get; init; } = YamuxReceiveBudget.Process;
}
