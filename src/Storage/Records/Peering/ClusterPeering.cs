namespace Consul.Fast.Storage.Records;

/// <summary>This cluster's side of a peering with another cluster. Its secrets are a separate record.</summary>
[ConsulStruct("Peering")]
public sealed record ClusterPeering
{
    /// <summary>
    /// Servers of level 2 stop at the peering commands, and would store imported rows as local ones, so all peering content needs this.
    /// </summary>
    public const int Level = 3;

    public const string FeatureName = "cluster peerings";

    /// <summary>Starts the name of a provisional record. No peering can have such a name, and it sorts before theirs.</summary>
    public const string ProvisionalPrefix = ".provisional-";

    public static readonly StateFeature Feature = new(Level, FeatureName);

    /// <summary>The local ID of the peering, a UUID.</summary>
    [Field("ID")]
    public string Id { get; init; } = "";

    /// <summary>The local name of the peer. Unique (case-insensitive).</summary>
    public string Name { get; init; } = "";

    public string Partition { get; init; } = "";

    /// <summary>Set exactly in the state <see cref="PeeringState.Deleting"/>.</summary>
    public GoTime? DeletedAt { get; init; }

    public SortedMap<string>? Meta { get; init; }

    public PeeringState State { get; init; }

    /// <summary>The acceptor's ID of the peering; empty in the acceptor's own record.</summary>
    [Field("PeerID")]
    public string PeerId { get; init; } = "";

    /// <summary>The peer's root certificates. Every trust bundle replaces them.</summary>
    [Field("PeerCAPems")]
    public IReadOnlyList<string>? PeerCaPems { get; init; }

    public string PeerServerName { get; init; } = "";

    public IReadOnlyList<string>? PeerServerAddresses { get; init; }

    /// <summary>Added to replies by the leader; never stored.</summary>
    public PeeringStreamStatus? StreamStatus { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    public PeeringRemote? Remote { get; init; }

    /// <summary>If there are any, only these addresses are dialed.</summary>
    public IReadOnlyList<string>? ManualServerAddresses { get; init; }

    /// <summary>Whether this cluster opens the stream.</summary>
    public bool IsDialer => PeerServerAddresses is { Count: > 0 };

    /// <summary>The peer's addresses that a dialer connects to.</summary>
    public IReadOnlyList<string> DialedAddresses => ManualServerAddresses is { Count: > 0 } manual ? manual : PeerServerAddresses ?? [];

    /// <summary>Whether the peering is neither being deleted nor terminated. Says nothing about its stream.</summary>
    public bool IsActive => State is not (PeeringState.Deleting or PeeringState.Terminated);

    /// <summary>Whether the record only tells mesh gateways where to forward the exchange of a peering's secret.</summary>
    public bool IsProvisional => Name.StartsWith(ProvisionalPrefix, StringComparison.Ordinal);

    /// <summary>Returns the record that starts the deletion of this peering.</summary>
    public ClusterPeering MarkDeleted(GoTime time) => new()
    {
        Id = Id,
        Name = Name,
        State = PeeringState.Deleting,
        DeletedAt = time,
        PeerServerAddresses = PeerServerAddresses,
        ManualServerAddresses = ManualServerAddresses,
    };
}

/// <summary>The values are part of the wire and disk formats.</summary>
public enum PeeringState
{
    /// <summary>In a write: keeps the stored state.</summary>
    Undefined = 0,
    Pending = 1,
    Establishing = 2,

    /// <summary>Shown by the leader while the stream is connected.</summary>
    Active = 3,

    /// <summary>Shown by the leader after the stream broke.</summary>
    Failing = 4,
    Deleting = 5,

    /// <summary>The peer has deleted its side.</summary>
    Terminated = 6,
}

/// <summary>Where the peer runs.</summary>
[ConsulStruct("RemoteInfo")]
public sealed record PeeringRemote(
    [property: Field(Number = 1)] string Partition,
    [property: Field(Number = 2)] string Datacenter,
    [property: Field(OmitEmpty = true, Number = 3)] Locality? Locality)
{
    public bool IsEmpty => Partition.Length == 0 && Datacenter.Length == 0 && Locality.NullIfEmpty(Locality) is null;
}

/// <summary>What the leader knows about a peering's stream.</summary>
[ConsulStruct("StreamStatus")]
public sealed record PeeringStreamStatus
{
    public IReadOnlyList<string>? ImportedServices { get; init; }

    public IReadOnlyList<string>? ExportedServices { get; init; }

    public GoTime? LastHeartbeat { get; init; }

    public GoTime? LastReceive { get; init; }

    public GoTime? LastSend { get; init; }
}
