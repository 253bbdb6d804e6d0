using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Storage.Records;

/// <summary>The upstreams and downstreams of a service. Immutable.</summary>
[ConsulStruct]
public sealed record ServiceTopology
{
    /// <summary>The instances of the upstream services and their proxies.</summary>
    [Field(EmptyAsNil = true)]
    public IReadOnlyList<CheckServiceNode> Upstreams { get; init; } = [];

    /// <summary>The instances of the downstream services and their proxies.</summary>
    [Field(EmptyAsNil = true)]
    public IReadOnlyList<CheckServiceNode> Downstreams { get; init; } = [];

    /// <summary>Intention decisions, keyed by upstream service name.</summary>
    public SortedMap<IntentionDecision> UpstreamDecisions { get; init; } = SortedMap<IntentionDecision>.Empty;

    public SortedMap<IntentionDecision> DownstreamDecisions { get; init; } = SortedMap<IntentionDecision>.Empty;

    /// <summary>The protocol under which the service's metrics are reported.</summary>
    public string MetricsProtocol { get; init; } = "";

    /// <summary>Whether all of the service's proxies are in transparent mode.</summary>
    public bool TransparentProxy { get; init; }

    /// <summary>How each upstream was discovered: one of <see cref="TopologySources"/>.</summary>
    public SortedMap<string> UpstreamSources { get; init; } = SortedMap<string>.Empty;

    public SortedMap<string> DownstreamSources { get; init; } = SortedMap<string>.Empty;
}

/// <summary>The ways an upstream or downstream relationship is discovered.</summary>
public static class TopologySources
{
    /// <summary>Declared by a proxy registration or a gateway's config entry.</summary>
    public const string Registration = "proxy-registration";

    /// <summary>
    /// Allowed by an exact intention and reached through a transparent proxy. The next two sources also require a transparent proxy.
    /// </summary>
    public const string ExactIntention = "specific-intention";
    public const string WildcardIntention = "wildcard-intention";
    public const string DefaultAllow = "default-allow";

    /// <summary>The upstream has no instances, but config entries route it to other services.</summary>
    public const string Routing = "routing-config";
}
