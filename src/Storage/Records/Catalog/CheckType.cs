namespace Consul.Fast.Storage.Records;

/// <summary>
/// A check definition from a config file or the HTTP API. The fields that are set determine the type of check. Durations are in
/// nanoseconds; 0 means unset.
/// </summary>
[ConsulStruct]
public sealed record CheckType
{
    public static readonly CheckType None = new();

    /// <summary>Unique on the agent; defaults to the name for node checks and to <c>service:&lt;id&gt;</c> for service checks.</summary>
    [Field("CheckID", GoType = "types.CheckID", FileKey = "id")]
    public string CheckId { get; init; } = "";

    public string Name { get; init; } = "";

    /// <summary>The initial status; empty means critical.</summary>
    public string Status { get; init; } = "";

    public string Notes { get; init; } = "";

    /// <summary>Program and arguments of a script check, or of the command in a container.</summary>
    [Field(Aliases = ["args", "script_args"], FileKey = "args", NameInFiles = true)]
    public IReadOnlyList<string>? ScriptArgs { get; init; }

    [Field("HTTP")]
    public string Http { get; init; } = "";

    [Field("H2PING")]
    public string H2Ping { get; init; } = "";

    /// <summary>False for HTTP/2 without TLS; null means true.</summary>
    [Field("H2PingUseTLS", Aliases = ["h2ping_use_tls"], FileKey = "h2ping_use_tls", OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public bool? H2PingUseTls { get; init; }

    public SortedMap<IReadOnlyList<string>?>? Header { get; init; }

    public string Method { get; init; } = "";

    public string Body { get; init; } = "";

    public bool DisableRedirects { get; init; }

    [Field("TCP")]
    public string Tcp { get; init; } = "";

    /// <summary>Added in later Consul versions, so it is omitted when unset, as are the other fields from those versions.</summary>
    [Field("TCPUseTLS", Aliases = ["tcp_use_tls"], OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public bool TcpUseTls { get; init; }

    [Field("UDP", OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public string Udp { get; init; } = "";

    [Field("Interval")]
    public long IntervalNs { get; init; }

    public string AliasNode { get; init; } = "";

    public string AliasService { get; init; } = "";

    [Field("DockerContainerID", Aliases = ["docker_container_id"], NameInFiles = true)]
    public string DockerContainerId { get; init; } = "";

    public string Shell { get; init; } = "";

    [Field("GRPC")]
    public string Grpc { get; init; } = "";

    [Field("GRPCUseTLS", Aliases = ["grpc_use_tls"])]
    public bool GrpcUseTls { get; init; }

    [Field("TLSServerName", Aliases = ["tls_server_name"])]
    public string TlsServerName { get; init; } = "";

    [Field("TLSSkipVerify", Aliases = ["tls_skip_verify"], NameInFiles = true)]
    public bool TlsSkipVerify { get; init; }

    [Field("Timeout")]
    public long TimeoutNs { get; init; }

    [Field("TTL")]
    public long TtlNs { get; init; }

    /// <summary>Consecutive successes needed before the check turns passing or warning.</summary>
    public long SuccessBeforePassing { get; init; }

    /// <summary>Consecutive failures needed before the check turns warning; 0 skips the warning state.</summary>
    [Field(OmitEmpty = true, OmitEmptyInMsgPack = true)]
    public long FailuresBeforeWarning { get; init; }

    /// <summary>Consecutive failures needed before the check turns critical.</summary>
    public long FailuresBeforeCritical { get; init; }

    /// <summary>The URL a proxy exposes for an HTTP check; set by the agent only.</summary>
    [Field("ProxyHTTP", NotInFiles = true)]
    public string ProxyHttp { get; init; } = "";

    /// <summary>The target a proxy exposes for a gRPC check; set by the agent only.</summary>
    [Field("ProxyGRPC", NotInFiles = true)]
    public string ProxyGrpc { get; init; } = "";

    /// <summary>How long the check may be critical before its service is deregistered; 0 for never.</summary>
    [Field("DeregisterCriticalServiceAfter", Aliases = ["deregister_critical_service_after"], NameInFiles = true)]
    public long DeregisterCriticalServiceAfterNs { get; init; }

    /// <summary>Maximum bytes of output to retain, capped by the agent's limit; 0 uses the agent's limit.</summary>
    public long OutputMaxSize { get; init; }

    /// <summary>The ID of the local service that the check belongs to; empty for a node check.</summary>
    [Field("ServiceID", InputOnly = true, Aliases = ["service_id"], NameInFiles = true)]
    public string ServiceId { get; init; } = "";

    /// <summary>The ACL token used to sync the registration to the catalog.</summary>
    [Field(InputOnly = true)]
    public string Token { get; init; } = "";
}
