using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>What the peering RPCs need from the leader's connections to its peers. Thread safe.</summary>
internal interface IPeeringStreams
{
    /// <summary>Returns null if this server is not the leader, or has had neither a stream nor a dial attempt in this term.</summary>
    PeeringStreamReport? Find(string peeringId);

    /// <summary>
    /// Serializes the writers of peering records, because a write replaces the whole record. Hold the lock from reading a record until
    /// the write has been applied, but never while waiting for a peer.
    /// </summary>
    ValueTask<IDisposable> LockRecordsAsync();

    /// <summary>Makes the local mesh gateways forward to the peer of a new dialer, until the result is disposed.</summary>
    /// <returns>Null if this cluster does not peer through gateways.</returns>
    ValueTask<RpcResult<IAsyncDisposable?>> OpenGatewayRouteAsync(ClusterPeering dialer);

    /// <summary>Trades a token's secret for a stream secret, trying each of the peer's addresses.</summary>
    /// <param name="dialer">The peering that the token describes, which need not be stored.</param>
    /// <returns>The secret, or an error that contains <c>PeeringMethods.TokenSpent</c> or <c>PeeringMethods.Unreachable</c>.</returns>
    ValueTask<RpcResult<string>> ExchangeSecretAsync(ClusterPeering dialer, string establishmentSecret);

    /// <summary>Returns the addresses of the servers or mesh gateways that peers dial, or an error if there are none.</summary>
    RpcResult<IReadOnlyList<string>> FindAdvertisedAddresses(ClusterState state);
}

/// <summary>A cause of failure that a new token removes.</summary>
internal enum PeeringObstacle
{
    None,

    /// <summary>The acceptor's CA was replaced during a disconnection, unless another server has taken its address.</summary>
    UnknownCa,

    /// <summary>The acceptor has another stream secret, as after a restore on either side.</summary>
    InvalidSecret,

    /// <summary>The acceptor has deleted the peering.</summary>
    Deleted,
}

/// <summary>What the leader knows about the stream of one peering. Contains no secret.</summary>
internal sealed record PeeringStreamReport
{
    public bool IsConnected { get; init; }

    /// <summary>Whether a stream has broken, or every address has failed.</summary>
    public bool HasFailed { get; init; }

    /// <summary>When the last stream that had received a valid message ended; null if there has been none.</summary>
    public DateTimeOffset? DisconnectedAt { get; init; }

    public PeeringStreamStatus Status { get; init; } = new();

    /// <summary>Why the last stream or attempt failed; retained after a reconnect.</summary>
    public string LastError { get; init; } = "";

    public DateTimeOffset? LastErrorAt { get; init; }

    /// <summary>Why the dialer's last attempts failed, if retries will probably not help.</summary>
    public PeeringObstacle Obstacle { get; init; }

    public bool IsThrottled { get; init; }

    /// <summary>One message for each resource that is currently rejected by either side, or too large to send. Bounded.</summary>
    public IReadOnlyList<string> ResourceErrors { get; init; } = [];
}
