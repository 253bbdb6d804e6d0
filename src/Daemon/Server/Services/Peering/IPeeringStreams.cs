using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Services;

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

    /// <summary>Trades a token's secret for a stream secret, trying each of the peer's addresses.</summary>
    /// <param name="dialer">The peering that the token describes, which need not be stored.</param>
    /// <returns>The secret, or an error that contains <c>PeeringMethods.TokenSpent</c> or <c>PeeringMethods.Unreachable</c>.</returns>
    ValueTask<RpcResult<string>> ExchangeSecretAsync(ClusterPeering dialer, string establishmentSecret);

    /// <summary>Returns the addresses of the servers or mesh gateways that peers dial, or an error if there are none.</summary>
    RpcResult<IReadOnlyList<string>> FindAdvertisedAddresses(ClusterState state);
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

    /// <summary>Whether the acceptor rejected the last attempt because it has deleted the peering.</summary>
    public bool IsUnknownToPeer { get; init; }

    public bool IsThrottled { get; init; }

    /// <summary>One message for each resource that is currently rejected by either side, or too large to send. Bounded.</summary>
    public IReadOnlyList<string> ResourceErrors { get; init; } = [];
}
