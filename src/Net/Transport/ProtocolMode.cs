namespace Consul.Fast.Net.Transport;

/// <summary>The first byte of a connection to a server's RPC port, which selects the protocol.</summary>
public enum ProtocolMode : byte
{
    /// <summary>Requests and responses directly on the connection.</summary>
    Rpc = 0,

    Raft = 1,

    /// <summary>Obsolete; always rejected.</summary>
    OldMultiplexer = 2,

    /// <summary>A TLS handshake follows, then another mode byte inside TLS.</summary>
    Tls = 3,

    /// <summary>A yamux session whose streams carry requests and responses.</summary>
    Multiplexed = 4,

    Snapshot = 5,

    /// <summary>Gossip over the RPC port; always rejected.</summary>
    Gossip = 6,

    /// <summary>TLS without a client certificate, followed by RPCs to a restricted set of services. There is no inner mode byte.</summary>
    TlsInsecure = 7,

    Grpc = 8,
}
