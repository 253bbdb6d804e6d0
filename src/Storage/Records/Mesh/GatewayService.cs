using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.Records;

/// <summary>Links a gateway to a service it routes to. Derived from the gateway's config entry and the catalog. Immutable.</summary>
[ConsulStruct]
public sealed record GatewayService
{
    /// <summary>The <see cref="ServiceKind"/> of a service that has instances.</summary>
    public const string CatalogKind = "service";

    /// <summary>The <see cref="ServiceKind"/> of a service that has no instances, but a <c>Destination</c>.</summary>
    public const string DestinationKind = "destination";

    [Field(Internal = true)]
    public string Gateway { get; init; } = "";

    /// <summary>The service name; <c>*</c> is a placeholder for services registered later.</summary>
    [Field(Internal = true)]
    public string Service { get; init; } = "";

    /// <summary>The gateway name in its wire format, wrapped in a struct.</summary>
    [Field("Gateway")]
    public ServiceName GatewayName
    {
        get => new(Gateway);
        init => Gateway = value?.Name ?? "";
    }

    [Field("Service")]
    public ServiceName LinkedName
    {
        get => new(Service);
        init => Service = value?.Name ?? "";
    }

    /// <summary>One of <see cref="ServiceKinds"/>.</summary>
    public string GatewayKind { get; init; } = "";

    /// <summary>The listener's port. Like <c>Protocol</c> and <c>Hosts</c>, set only for ingress gateways.</summary>
    [Field(OmitEmpty = true)]
    public long Port { get; init; }

    [Field(OmitEmpty = true)]
    public string Protocol { get; init; } = "";

    [Field(OmitEmpty = true)]
    public IReadOnlyList<string>? Hosts { get; init; }

    [Field("CAFile", OmitEmpty = true)]
    public string CaFile { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string CertFile { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string KeyFile { get; init; } = "";

    [Field("SNI", OmitEmpty = true)]
    public string Sni { get; init; } = "";

    /// <summary>The link comes from a wildcard in the config entry rather than from the service's name.</summary>
    [Field(OmitEmpty = true)]
    public bool FromWildcard { get; init; }

    /// <summary><c>destination</c> for a service outside the catalog, <c>service</c> for one with instances, or empty.</summary>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true, NotInFilter = true)]
    public string ServiceKind { get; init; } = "";

    /// <summary>Whether a terminating gateway rewrites the <c>Host</c> header. Set on read, for Consul's agents.</summary>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true, NotInFilter = true)]
    public bool AutoHostRewrite { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}
