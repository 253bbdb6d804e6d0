using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>The JSON inside a peering token. Its secret lets one cluster establish the peering.</summary>
[ConsulStruct(Lenient = true)]
public sealed record PeeringToken
{
    /// <summary>The acceptor's mesh roots, as PEM.</summary>
    [Field("CA")]
    public IReadOnlyList<string>? Roots { get; init; }

    /// <summary>If set, no other addresses are ever dialed.</summary>
    public IReadOnlyList<string>? ManualServerAddresses { get; init; }

    public IReadOnlyList<string>? ServerAddresses { get; init; }

    public string ServerName { get; init; } = "";

    /// <summary>The acceptor's ID of the peering.</summary>
    [Field("PeerID")]
    public string PeerId { get; init; } = "";

    public string EstablishmentSecret { get; init; } = "";

    public PeeringTokenRemote? Remote { get; init; }

    public override string ToString() => $"peering token of {ServerName}";
}

/// <summary>The cluster that generated a peering token.</summary>
[ConsulStruct(Lenient = true)]
public sealed record PeeringTokenRemote(string Partition, string Datacenter, Locality? Locality);
