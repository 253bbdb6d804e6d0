using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>A route that binds to the listeners of API gateways.</summary>
public interface IGatewayRoute : IStatusEntry
{
    IReadOnlyList<ResourceReference>? Parents { get; }

    /// <summary>The protocol that the route's listeners and services must have.</summary>
    string Protocol { get; }

    /// <summary>The services that receive the route's traffic, each once.</summary>
    IEnumerable<string> ServiceNames { get; }
}

/// <summary>Routes the connections of API gateway listeners to a service.</summary>
[ConsulStruct("TCPRouteConfigEntry")]
[ConfigEntry(ConfigEntryKinds.TcpRoute, Level = 1, ConsulVersion = "1.15.0")]
public sealed partial record TcpRouteConfigEntry : ConfigEntryBase, IGatewayRoute
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    public IReadOnlyList<ResourceReference>? Parents { get; init; }

    public IReadOnlyList<TcpRouteService>? Services { get; init; }

    [Field(NotCompared = true)]
    public ConfigEntryStatus Status { get; init; } = new();

    string IGatewayRoute.Protocol => "tcp";

    IEnumerable<string> IGatewayRoute.ServiceNames => (Services ?? []).Select(static service => service.Name);

    IStatusEntry IStatusEntry.WithStatus(ConfigEntryStatus status) => this with { Status = status };

    IConfigEntry IConfigEntry.Normalize() => GatewayRouteRules.Normalize(this);

    string? IConfigEntry.Check() => GatewayRouteRules.Check(this);
}

[ConsulStruct("TCPService")]
public sealed record TcpRouteService
{
    public string Name { get; init; } = "";
}

/// <summary>Routes the requests of API gateway listeners to services.</summary>
[ConsulStruct("HTTPRouteConfigEntry")]
[ConfigEntry(ConfigEntryKinds.HttpRoute, Level = 1, ConsulVersion = "1.15.0")]
public sealed partial record HttpRouteConfigEntry : ConfigEntryBase, IGatewayRoute
{
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    public IReadOnlyList<ResourceReference>? Parents { get; init; }

    public IReadOnlyList<HttpRouteRule>? Rules { get; init; }

    public IReadOnlyList<string>? Hostnames { get; init; }

    [Field(NotCompared = true)]
    public ConfigEntryStatus Status { get; init; } = new();

    string IGatewayRoute.Protocol => "http";

    IEnumerable<string> IGatewayRoute.ServiceNames =>
        (Rules ?? []).SelectMany(static rule => rule.Services ?? []).Select(static service => service.Name).Distinct();

    IStatusEntry IStatusEntry.WithStatus(ConfigEntryStatus status) => this with { Status = status };

    IConfigEntry IConfigEntry.Normalize() => GatewayRouteRules.Normalize(this);

    string? IConfigEntry.Check() => GatewayRouteRules.Check(this);
}

[ConsulStruct("HTTPRouteRule")]
public sealed record HttpRouteRule
{
    public HttpRouteFilters Filters { get; init; } = new();

    public HttpRouteResponseFilters ResponseFilters { get; init; } = new();

    public IReadOnlyList<HttpRouteMatch>? Matches { get; init; }

    public IReadOnlyList<HttpRouteService>? Services { get; init; }

    /// <summary>Returns the services with their effective weights. Weight 0 drains a service, unless all of them have it.</summary>
    public IReadOnlyList<HttpRouteService>? ApplyWeights()
    {
        if (Services is null) return null;
        bool isWeighted = Services.Any(static each => each.Weight != 0);
        return [.. Services.Select(each => each with { Weight = isWeighted && each.Weight == 0 ? 0 : Math.Max(each.Weight, 1) })];
    }
}

[ConsulStruct("HTTPService")]
public sealed record HttpRouteService
{
    public string Name { get; init; } = "";

    [Field(Default = 1)]
    public long Weight { get; init; }

    public HttpRouteFilters Filters { get; init; } = new();

    public HttpRouteResponseFilters ResponseFilters { get; init; } = new();
}

[ConsulStruct("HTTPMatch")]
public sealed record HttpRouteMatch
{
    public IReadOnlyList<HttpRouteValueMatch>? Headers { get; init; }

    public string Method { get; init; } = "";

    public HttpRoutePathMatch Path { get; init; } = new();

    public IReadOnlyList<HttpRouteValueMatch>? Query { get; init; }
}

/// <summary>Matches a header or a query parameter.</summary>
[ConsulStruct]
public sealed record HttpRouteValueMatch
{
    public string Match { get; init; } = "";

    public string Name { get; init; } = "";

    public string Value { get; init; } = "";
}

[ConsulStruct("HTTPPathMatch")]
public sealed record HttpRoutePathMatch
{
    public string Match { get; init; } = "";

    public string Value { get; init; } = "";
}

[ConsulStruct("HTTPFilters")]
public sealed record HttpRouteFilters : ILeveled
{
    public IReadOnlyList<HttpRouteHeaderFilter>? Headers { get; init; }

    [Field("URLRewrite")]
    public HttpRouteRewrite? UrlRewrite { get; init; }

    public HttpRouteRetryFilter? RetryFilter { get; init; }

    public HttpRouteTimeoutFilter? TimeoutFilter { get; init; }

    [Field("JWT", InputOnly = true)]
    public GatewayJwtRequirement? Jwt { get; init; }

    StateFeature? ILeveled.RequiredFeature =>
        RetryFilter is null && TimeoutFilter is null ? null : new(1, "retry and timeout filters in HTTP routes");
}

[ConsulStruct("HTTPResponseFilters")]
public sealed record HttpRouteResponseFilters : ILeveled
{
    public IReadOnlyList<HttpRouteHeaderFilter>? Headers { get; init; }

    StateFeature? ILeveled.RequiredFeature => Headers is { Count: > 0 } ? new(1, "response filters in HTTP routes") : null;
}

[ConsulStruct("HTTPHeaderFilter")]
public sealed record HttpRouteHeaderFilter
{
    public SortedMap<string>? Add { get; init; }

    public IReadOnlyList<string>? Remove { get; init; }

    public SortedMap<string>? Set { get; init; }
}

[ConsulStruct("URLRewrite")]
public sealed record HttpRouteRewrite
{
    public string Path { get; init; } = "";
}

[ConsulStruct("RetryFilter")]
public sealed record HttpRouteRetryFilter
{
    [Field(GoType = "uint32")]
    public ulong NumRetries { get; init; }

    public IReadOnlyList<string>? RetryOn { get; init; }

    [Field(GoType = "uint32")]
    public IReadOnlyList<ulong>? RetryOnStatusCodes { get; init; }

    public bool RetryOnConnectFailure { get; init; }
}

[ConsulStruct("TimeoutFilter")]
public sealed record HttpRouteTimeoutFilter
{
    [Field("RequestTimeout")]
    public long RequestTimeoutNs { get; init; }

    [Field("IdleTimeout")]
    public long IdleTimeoutNs { get; init; }
}
