using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>A peering as the HTTP API shows it.</summary>
[ConsulStruct]
public sealed record PeeringResponse
{
    [Field("ID")]
    public string Id { get; init; } = "";

    public string Name { get; init; } = "";

    [Field(OmitEmpty = true)]
    public GoTime? DeletedAt { get; init; }

    [Field(OmitEmpty = true)]
    public SortedMap<string>? Meta { get; init; }

    /// <summary><c>PENDING</c>, <c>ESTABLISHING</c>, <c>ACTIVE</c>, <c>FAILING</c>, <c>DELETING</c> or <c>TERMINATED</c>.</summary>
    public string State { get; init; } = "";

    /// <summary>The acceptor's ID of the peering. Only a dialer has it.</summary>
    [Field("PeerID", OmitEmpty = true)]
    public string PeerId { get; init; } = "";

    /// <summary>The peer's mesh roots.</summary>
    [Field("PeerCAPems", OmitEmpty = true)]
    public IReadOnlyList<string>? PeerCaPems { get; init; }

    [Field(OmitEmpty = true)]
    public string PeerServerName { get; init; } = "";

    [Field(OmitEmpty = true)]
    public IReadOnlyList<string>? PeerServerAddresses { get; init; }

    public PeeringStreamStatus? StreamStatus { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    public PeeringRemote? Remote { get; init; }

    public static PeeringResponse Create(ClusterPeering peering)
    {
        PeeringStreamStatus status = peering.StreamStatus ?? new();
        return new()
        {
            Id = peering.Id,
            Name = peering.Name,
            DeletedAt = peering.DeletedAt,
            Meta = peering.Meta,
            State = FormatState(peering.State),
            PeerId = peering.PeerId,
            PeerCaPems = peering.PeerCaPems,
            PeerServerName = peering.PeerServerName,
            PeerServerAddresses = peering.PeerServerAddresses,
            StreamStatus = status with
            {
                ImportedServices = status.ImportedServices is { Count: > 0 } imported ? imported : null,
                ExportedServices = status.ExportedServices is { Count: > 0 } exported ? exported : null,
            },
            CreateIndex = peering.CreateIndex,
            ModifyIndex = peering.ModifyIndex,
            Remote = peering.Remote ?? new("", "", null),
        };
    }

    public static string FormatState(PeeringState state) => state.ToString().ToUpperInvariant();
}
