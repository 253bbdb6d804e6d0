namespace Consul.Fast.Storage.Records;

/// <summary>How to reach an imported mesh service through the peer's gateways.</summary>
[ConsulStruct]
public sealed record PeeringServiceMeta
{
    [Field("SNI", OmitEmpty = true, Number = 1)]
    public IReadOnlyList<string>? Sni { get; init; }

    /// <summary>The identities that the other end of the connection may present.</summary>
    [Field("SpiffeID", OmitEmpty = true, Number = 2)]
    public IReadOnlyList<string>? SpiffeId { get; init; }

    [Field(OmitEmpty = true, Number = 3)]
    public string Protocol { get; init; } = "";
}
