using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>The virtual IPs of a service: a snapshot record, and the body of the command that replaces the manual IPs.</summary>
[ConsulStruct("ServiceVirtualIP")]
public sealed record ServiceVirtualIp : ILeveled, ICommandRequest
{
    public static readonly StateFeature Feature = new(1, "virtual IPs");

    public PeeredServiceName Service { get; init; } = PeeredServiceName.None;

    /// <summary>The offset from 240.0.0.0, encoded as an IP address of 4 or 16 bytes.</summary>
    [Field("IP")]
    public byte[]? Offset { get; init; }

    [Field("ManualIPs", EmptyAsNil = true)]
    public IReadOnlyList<string>? ManualIps { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    StateFeature? ILeveled.RequiredFeature => Feature;
}

/// <summary>A snapshot record: a released virtual IP, or the highest one that was ever assigned.</summary>
/// <param name="Offset">As in <see cref="ServiceVirtualIp.Offset"/>.</param>
[ConsulStruct("FreeVirtualIP")]
public sealed record FreeVirtualIp([property: Field("IP")] byte[]? Offset, bool IsCounter) : ILeveled
{
    StateFeature? ILeveled.RequiredFeature => ServiceVirtualIp.Feature;
}

/// <summary>A service name with its cluster peer, which is empty for a local service.</summary>
[ConsulStruct]
public sealed record PeeredServiceName(ServiceName ServiceName, string Peer)
{
    public static readonly PeeredServiceName None = new(ServiceName.None, "");

    /// <summary>The service name in snapshots of Consul 1.11 and 1.12.</summary>
    [Field("Name", OmitEmptyInMsgPack = true, NotInJson = true)]
    public string LegacyName { get; init; } = "";

    public static PeeredServiceName Local(string name) => new(new ServiceName(name), "");
}

/// <summary>The result of replacing a service's manual virtual IPs.</summary>
/// <param name="Found">False if the service has no virtual IP, in which case nothing was changed.</param>
/// <param name="UnassignedFrom">The services that had one of the addresses before; null if there are none.</param>
[ConsulStruct("AssignServiceManualVIPsResponse")]
public sealed record ManualVirtualIpsResult(bool Found, IReadOnlyList<PeeredServiceName>? UnassignedFrom);
