namespace Consul.Fast.Storage.Records;

/// <summary>How a check registered in the catalog is to be run by external monitors. Durations in nanoseconds.</summary>
[ConsulStruct(Lenient = true)]
public sealed record HealthCheckDefinition
{
    public static readonly HealthCheckDefinition None = new();

    internal const string NewerFields = "check definitions with UDP, TCPUseTLS, OSService, H2PingUseTLS or SessionName";

    [Field("Interval", OmitEmpty = true, DurationText = true, Number = 6)]
    public long IntervalNs { get; init; }

    [Field(OmitEmpty = true, Number = 9)]
    public ulong OutputMaxSize { get; init; }

    [Field("Timeout", OmitEmpty = true, DurationText = true, Number = 7)]
    public long TimeoutNs { get; init; }

    [Field("DeregisterCriticalServiceAfter", OmitEmpty = true, DurationText = true, Number = 8)]
    public long DeregisterCriticalServiceAfterNs { get; init; }

    [Field("HTTP", OmitEmpty = true, Number = 1)]
    public string Http { get; init; } = "";

    [Field("TLSServerName", OmitEmpty = true, Number = 19)]
    public string TlsServerName { get; init; } = "";

    [Field("TLSSkipVerify", OmitEmpty = true, Number = 2)]
    public bool TlsSkipVerify { get; init; }

    [Field(OmitEmpty = true, Number = 3)]
    public SortedMap<IReadOnlyList<string>?>? Header { get; init; }

    [Field(OmitEmpty = true, Number = 4)]
    public string Method { get; init; } = "";

    [Field(OmitEmpty = true, Number = 18)]
    public string Body { get; init; } = "";

    [Field(OmitEmpty = true, Number = 22)]
    public bool DisableRedirects { get; init; }

    [Field("TCP", OmitEmpty = true, Number = 5)]
    public string Tcp { get; init; } = "";

    [Field("TCPUseTLS", OmitEmpty = true, Number = 25, Level = 1, Describes = true, Feature = NewerFields)]
    public bool TcpUseTls { get; init; }

    [Field("UDP", OmitEmpty = true, Number = 23, Level = 1, Describes = true, Feature = NewerFields)]
    public string Udp { get; init; } = "";

    [Field("H2PING", OmitEmpty = true, Number = 20)]
    public string H2Ping { get; init; } = "";

    [Field("OSService", OmitEmpty = true, Number = 24, Level = 1, Describes = true, Feature = NewerFields)]
    public string OsService { get; init; } = "";

    [Field("H2PingUseTLS", OmitEmpty = true, Number = 21, Level = 1, Describes = true, Feature = NewerFields)]
    public bool H2PingUseTls { get; init; }

    /// <summary>The name of the session that a check of the type <c>session</c> follows.</summary>
    [Field(OmitEmpty = true, Number = 26, Level = 1, Describes = true, Feature = NewerFields)]
    public string SessionName { get; init; } = "";

    [Field(OmitEmpty = true, Number = 10)]
    public IReadOnlyList<string>? ScriptArgs { get; init; }

    [Field("DockerContainerID", OmitEmpty = true, Number = 11)]
    public string DockerContainerId { get; init; } = "";

    [Field(OmitEmpty = true, Number = 12)]
    public string Shell { get; init; } = "";

    [Field("GRPC", OmitEmpty = true, Number = 13)]
    public string Grpc { get; init; } = "";

    [Field("GRPCUseTLS", OmitEmpty = true, Number = 14)]
    public bool GrpcUseTls { get; init; }

    [Field(OmitEmpty = true, Number = 15)]
    public string AliasNode { get; init; } = "";

    [Field(OmitEmpty = true, Number = 16)]
    public string AliasService { get; init; } = "";

    [Field("TTL", OmitEmpty = true, Number = 17)]
    public long TtlNs { get; init; }
}
