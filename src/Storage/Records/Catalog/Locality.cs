namespace Consul.Fast.Storage.Records;

/// <summary>The region and zone in which a node or a service instance runs. Stored and returned; requests are not routed by it.</summary>
[ConsulStruct]
public sealed record Locality(
    [property: Field(OmitEmpty = true, Number = 1)] string Region, [property: Field(OmitEmpty = true, Number = 2)] string Zone)
{
    internal const string Feature = "localities";

    /// <summary>Returns null for a locality without content, so that an empty block does not need a higher state level.</summary>
    public static Locality? NullIfEmpty(Locality? locality) => locality is { Region.Length: 0, Zone.Length: 0 } ? null : locality;
}
