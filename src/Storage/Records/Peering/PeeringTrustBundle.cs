namespace Consul.Fast.Storage.Records;

/// <summary>A peer's trust domain and root certificates.</summary>
[ConsulStruct]
public sealed record PeeringTrustBundle
{
    [Field(Number = 1)]
    public string TrustDomain { get; init; } = "";

    /// <summary>The local name of the peer; empty on the stream.</summary>
    [Field(Number = 2)]
    public string PeerName { get; init; } = "";

    [Field(Number = 3)]
    public string Partition { get; init; } = "";

    [Field("RootPEMs", Number = 4)]
    public IReadOnlyList<string>? RootPems { get; init; }

    [Field(Number = 5)]
    public string ExportedPartition { get; init; } = "";

    [Field(Number = 6)]
    public ulong CreateIndex { get; init; }

    [Field(Number = 7)]
    public ulong ModifyIndex { get; init; }
}
