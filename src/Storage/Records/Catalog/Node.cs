namespace Consul.Fast.Storage.Records;

/// <summary>A node in the catalog. Names are case-insensitive but case-preserving.</summary>
[ConsulStruct(RaftIndex = 7)]
public sealed record Node
{
    private readonly PeerSlot<Locality> _slot;

    /// <summary>A UUID string, or empty for a node registered without an ID.</summary>
    [Field("ID", Number = 1)]
    public string Id { get; init; } = "";

    [Field("Node", Number = 2)]
    public string Name { get; init; } = "";

    [Field(Number = 3)]
    public string Address { get; init; } = "";

    [Field(Number = 4)]
    public string Datacenter { get; init; } = "";

    /// <summary>The cluster peer that the row is imported from; empty for a local row.</summary>
    [Field(OmitEmpty = true, Number = 9, Level = ClusterPeering.Level, Feature = ClusterPeering.FeatureName)]
    public string PeerName { get => _slot.PeerName; init => _slot = new(_slot.Value, value); }

    [Field(Number = 5)]
    public SortedMap<string>? TaggedAddresses { get; init; }

    [Field(Number = 6)]
    public SortedMap<string>? Meta { get; init; }

    [Field(OmitEmpty = true, NotInFilter = true, Number = 10, Level = 1, Describes = true, Feature = Locality.Feature)]
    public Locality? Locality { get => _slot.Value; init => _slot = new(Locality.NullIfEmpty(value), _slot.PeerName); }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}
