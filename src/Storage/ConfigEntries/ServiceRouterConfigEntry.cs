using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Routes HTTP requests for a service to other services. The first matching route wins.</summary>
[ConsulStruct]
[ConfigEntry(ConfigEntryKinds.ServiceRouter)]
public sealed partial record ServiceRouterConfigEntry : ConfigEntryBase, IConfigEntry
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    public IReadOnlyList<ServiceRoute>? Routes { get; init; }

    IConfigEntry IConfigEntry.Normalize() => ServiceRouterRules.Normalize(this);

    string? IConfigEntry.Check() => ServiceRouterRules.Check(this);
}

[ConsulStruct]
public sealed record ServiceRoute(
    [property: Field(OmitEmpty = true)] ServiceRouteMatch? Match, [property: Field(OmitEmpty = true)] ServiceRouteDestination? Destination);

[ConsulStruct]
public sealed record ServiceRouteMatch([property: Field("HTTP", OmitEmpty = true)] ServiceRouteHttpMatch? Http);

[ConsulStruct("ServiceRouteHTTPMatch")]
public sealed record ServiceRouteHttpMatch
{
    [Field(OmitEmpty = true)]
    public string PathExact { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string PathPrefix { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string PathRegex { get; init; } = "";

    [Field(OmitEmpty = true, Level = 1)]
    public bool CaseInsensitive { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<HttpHeaderMatch>? Header { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<HttpQueryMatch>? QueryParam { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<string>? Methods { get; init; }
}

/// <summary>Matches an HTTP header. Exactly one match type must be set.</summary>
[ConsulStruct("ServiceRouteHTTPMatchHeader")]
public sealed record HttpHeaderMatch(
    string Name,
    [property: Field(OmitEmpty = true)] bool Present,
    [property: Field(OmitEmpty = true)] string Exact,
    [property: Field(OmitEmpty = true)] string Prefix,
    [property: Field(OmitEmpty = true)] string Suffix,
    [property: Field(OmitEmpty = true)] string Regex,
    [property: Field(OmitEmpty = true)] bool Invert)
{
    /// <summary>Valid only in intentions, like <c>IgnoreCase</c>.</summary>
    [Field(OmitEmpty = true, Level = 1)]
    public string Contains { get; init; } = "";

    [Field(OmitEmpty = true, Level = 1)]
    public bool IgnoreCase { get; init; }
}

[ConsulStruct("ServiceRouteHTTPMatchQueryParam")]
public sealed record HttpQueryMatch(
    string Name,
    [property: Field(OmitEmpty = true)] bool Present,
    [property: Field(OmitEmpty = true)] string Exact,
    [property: Field(OmitEmpty = true)] string Regex);

[ConsulStruct]
public sealed record ServiceRouteDestination
{
    /// <summary>The values that <see cref="RetryOn"/> may contain.</summary>
    public static readonly IReadOnlyList<string> RetryConditions =
    [
        "5xx", "gateway-error", "reset", "connect-failure", "envoy-ratelimited", "retriable-4xx", "refused-stream", "cancelled",
        "deadline-exceeded", "internal", "resource-exhausted", "unavailable",
    ];

    [Field("RequestTimeout", OmitEmpty = true, DurationText = true)]
    public long RequestTimeoutNs { get; init; }

    [Field("IdleTimeout", OmitEmpty = true, Level = 1, DurationText = true)]
    public long IdleTimeoutNs { get; init; }

    /// <summary>Empty for the router's own service.</summary>
    [Field(OmitEmpty = true)]
    public string Service { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string ServiceSubset { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string Namespace { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string PrefixRewrite { get; init; } = "";

    [Field(OmitEmpty = true, GoType = "uint32")]
    public ulong NumRetries { get; init; }

    [Field(OmitEmpty = true)]
    public bool RetryOnConnectFailure { get; init; }

    [Field(OmitEmpty = true, GoType = "uint32")]
    public IReadOnlyList<ulong>? RetryOnStatusCodes { get; init; }

    [Field(OmitEmpty = true, Level = 1)]
    public IReadOnlyList<string>? RetryOn { get; init => field = OptionalBlock.OrNull(value); }

    [Field(OmitEmpty = true, Level = 1)]
    public HttpHeaderModifiers? RequestHeaders { get; init => field = OptionalBlock.OrNull(value); }

    [Field(OmitEmpty = true, Level = 1)]
    public HttpHeaderModifiers? ResponseHeaders { get; init => field = OptionalBlock.OrNull(value); }
}
