namespace Consul.Fast.Storage.Records;

/// <summary>Mesh proxy settings of a service instance. Stored and returned; not interpreted by the state machine.</summary>
[ConsulStruct("ConnectProxyConfig")]
public sealed record ServiceProxy
{
    public static readonly ServiceProxy None = new();

    [Field(OmitEmpty = true, Aliases = ["destination_service_name"], Number = 1)]
    public string DestinationServiceName { get; init; } = "";

    [Field("DestinationServiceID", OmitEmpty = true, Aliases = ["destination_service_id"], Number = 2)]
    public string DestinationServiceId { get; init; } = "";

    [Field(OmitEmpty = true, Aliases = ["local_service_address"], Number = 3)]
    public string LocalServiceAddress { get; init; } = "";

    [Field(OmitEmpty = true, Aliases = ["local_service_port"], Number = 4)]
    public long LocalServicePort { get; init; }

    [Field(OmitEmpty = true, Aliases = ["local_service_socket_path"], Number = 11)]
    public string LocalServiceSocketPath { get; init; } = "";

    [Field(OmitEmptyInApi = true, Number = 9)]
    public string Mode { get; init; } = "";

    [Field(OmitEmpty = true, Number = 5)]
    public FreeMap? Config { get; init; }

    [Field(OmitEmpty = true, Number = 6)]
    public IReadOnlyList<ProxyUpstream>? Upstreams { get; init; }

    [Field(Aliases = ["mesh_gateway"], Number = 7)]
    public MeshGatewayConfig MeshGateway { get; init; } = MeshGatewayConfig.None;

    [Field(Number = 8)]
    public ExposeConfig Expose { get; init; } = ExposeConfig.None;

    [Field(OmitEmpty = true, Aliases = ["transparent_proxy"], Number = 10)]
    public TransparentProxyConfig TransparentProxy { get; init; } = TransparentProxyConfig.None;

    [Field(OmitEmpty = true, Level = 1, Aliases = ["envoy_extensions"], NotInFilter = true, NotInFiles = true, Number = 12)]
    public IReadOnlyList<EnvoyExtension>? EnvoyExtensions { get; init => field = OptionalBlock.OrNull(value); }

    [Field(OmitEmpty = true, Level = 1, Aliases = ["access_logs"], NotInFilter = true, NotInFiles = true, Number = 13)]
    public AccessLogsConfig? AccessLogs { get; init => field = OptionalBlock.OrNull(value); }

    /// <summary>Consul does not stream this field, so its number is outside the range that Consul uses.</summary>
    [Field(
        "MutualTLSMode", OmitEmpty = true, Level = 1, Aliases = ["mutual_tls_mode"], NotInFilter = true, NotInFiles = true, Number = 100)]
    public string MutualTlsMode { get; init; } = "";
}

/// <summary>An upstream service of a proxy.</summary>
[ConsulStruct("Upstream")]
public sealed record ProxyUpstream
{
    [Field(OmitEmptyInApi = true, Aliases = ["destination_type"], Number = 1)]
    public string DestinationType { get; init; } = "";

    [Field(OmitEmpty = true, Aliases = ["destination_namespace"], Number = 2)]
    public string DestinationNamespace { get; init; } = "";

    /// <summary>If set, the destination is a service of that cluster peer, and never the local service of the same name.</summary>
    [Field(OmitEmpty = true, Level = 1, Aliases = ["destination_peer"], Number = 13)]
    public string DestinationPeer { get; init; } = "";

    [Field(Aliases = ["destination_name"], Number = 3)]
    public string DestinationName { get; init; } = "";

    [Field(OmitEmptyInApi = true, Number = 4)]
    public string Datacenter { get; init; } = "";

    [Field(OmitEmpty = true, Aliases = ["local_bind_address"], Number = 5)]
    public string LocalBindAddress { get; init; } = "";

    [Field(OmitEmpty = true, Aliases = ["local_bind_port"], Number = 6)]
    public long LocalBindPort { get; init; }

    [Field(OmitEmpty = true, Aliases = ["local_bind_socket_path"], Number = 10)]
    public string LocalBindSocketPath { get; init; } = "";

    [Field(OmitEmpty = true, Aliases = ["local_bind_socket_mode"], Number = 11)]
    public string LocalBindSocketMode { get; init; } = "";

    [Field(OmitEmpty = true, Number = 7)]
    public FreeMap? Config { get; init; }

    [Field(Aliases = ["mesh_gateway"], Number = 8)]
    public MeshGatewayConfig MeshGateway { get; init; } = MeshGatewayConfig.None;

    [Field(NotInJson = true, NotInFilter = true)]
    public IReadOnlyList<string>? IngressHosts { get; init; }

    [Field(OmitEmpty = true, NotInFilter = true, NotInFiles = true, Number = 9)]
    public bool CentrallyConfigured { get; init; }
}

/// <param name="Mode"><c>local</c>, <c>remote</c>, <c>none</c>, or empty to use the central configuration.</param>
[ConsulStruct]
public sealed record MeshGatewayConfig([property: Field(OmitEmpty = true, Number = 1)] string Mode)
{
    public static readonly MeshGatewayConfig None = new("");
}

/// <summary>Paths of a service that can be reached without the mesh.</summary>
/// <param name="Checks">Exposes the paths of the service's HTTP and gRPC checks.</param>
[ConsulStruct]
public sealed record ExposeConfig(
    [property: Field(OmitEmpty = true, Number = 1)] bool Checks,
    [property: Field(OmitEmpty = true, Number = 2)] IReadOnlyList<ExposePath>? Paths)
{
    public static readonly ExposeConfig None = new(false, null);
}

[ConsulStruct]
public sealed record ExposePath(
    [property: Field(OmitEmpty = true, Aliases = ["listener_port"], Number = 1)] long ListenerPort,
    [property: Field(OmitEmpty = true, Number = 2)] string Path,
    [property: Field(OmitEmpty = true, Aliases = ["local_path_port"], Number = 3)] long LocalPathPort,
    [property: Field(OmitEmpty = true, Number = 4)] string Protocol,
    [property: Field(OmitEmpty = true, Aliases = ["parsed_from_check"], NotInFiles = true, Number = 5)] bool ParsedFromCheck);

[ConsulStruct]
public sealed record TransparentProxyConfig(
    [property: Field(OmitEmpty = true, Aliases = ["outbound_listener_port"], Number = 1)] long OutboundListenerPort,
    [property: Field(OmitEmpty = true, Aliases = ["dialed_directly"], Number = 2)] bool DialedDirectly)
{
    public static readonly TransparentProxyConfig None = new(0, false);
}
