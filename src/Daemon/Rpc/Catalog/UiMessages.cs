using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>A row in the web UI's service list, which summarizes all instances of a service.</summary>
[ConsulStruct("ServiceListingSummary")]
public sealed record ServiceSummary
{
    /// <summary>The kind of the last instance processed.</summary>
    [Field(OmitEmpty = true)]
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    public string Datacenter { get; init; } = "";

    public IReadOnlyList<string>? Tags { get; init; }

    /// <summary>The node name of each instance.</summary>
    public IReadOnlyList<string>? Nodes { get; init; }

    /// <summary>The external systems that registered instances.</summary>
    public IReadOnlyList<string>? ExternalSources { get; init; }

    public int InstanceCount { get; init; }

    public int ChecksPassing { get; init; }

    public int ChecksWarning { get; init; }

    public int ChecksCritical { get; init; }

    public GatewaySummary GatewayConfig { get; init; } = GatewaySummary.None;

    /// <summary>Whether all of the service's proxies are in transparent mode.</summary>
    public bool TransparentProxy { get; init; }

    /// <summary>The cluster peer that the service is imported from.</summary>
    [Field(OmitEmpty = true)]
    public string PeerName { get; init; } = "";

    /// <summary>Like <c>ConnectedWithGateway</c>, set only in the list of all services.</summary>
    [Field(OmitEmpty = true)]
    public bool? ConnectedWithProxy { get; init; }

    [Field(OmitEmpty = true)]
    public bool? ConnectedWithGateway { get; init; }

    /// <summary>Set only in a topology: one of <see cref="TopologySources"/>.</summary>
    [Field(OmitEmpty = true)]
    public string Source { get; init; } = "";

    [Field(OmitEmpty = true)]
    public IntentionDecision? Intention { get; init; }
}

/// <summary>The upstreams and downstreams of a service, as the web UI shows them.</summary>
[ConsulStruct]
public sealed record TopologySummary(
    string Protocol,
    bool TransparentProxy,
    IReadOnlyList<ServiceSummary> Upstreams,
    IReadOnlyList<ServiceSummary> Downstreams,
    [property: Field("FilteredByACLs")] bool FilteredByAcls);

/// <summary>
/// The subset of <see cref="ServiceSummary"/> that a list of thousands of services displays. It is much cheaper than the full summary.
/// </summary>
/// <param name="Failing">Set if any of the checks is not passing.</param>
/// <param name="PeerName">The cluster peer that the service is imported from.</param>
[ConsulStruct]
public sealed record ServiceBrief(
    [property: Field(OmitEmpty = true)] string Kind,
    string Name,
    [property: Field(OmitEmpty = true)] IReadOnlyList<string>? Tags,
    int InstanceCount,
    int ChecksPassing,
    [property: Field(OmitEmpty = true)] int ChecksWarning,
    [property: Field(OmitEmpty = true)] int ChecksCritical,
    [property: Field(OmitEmpty = true)] FailingInstances? Failing,
    [property: Field(OmitEmpty = true)] string PeerName);

/// <summary>A service's instances that have a failing check. The checks of sidecar proxies are not considered.</summary>
/// <param name="Critical">The number of instances with a critical check, which service discovery omits.</param>
/// <param name="Warning">The number of instances whose worst check is a warning.</param>
/// <param name="Nodes">The nodes of the critical instances.</param>
/// <param name="FailedNodes">The subset of <paramref name="Nodes"/> that have a critical node check.</param>
[ConsulStruct]
public sealed record FailingInstances(
    int Critical,
    int Warning,
    [property: Field(OmitEmpty = true)] IReadOnlyList<string>? Nodes,
    [property: Field(OmitEmpty = true)] IReadOnlyList<string>? FailedNodes);

/// <summary>How long services and checks have been failing, as observed by one server.</summary>
[ConsulStruct]
public sealed record OutageReport(IReadOnlyList<Outage> Services, IReadOnlyList<Outage> Checks);

/// <summary>A failing service or check.</summary>
/// <param name="Node">Empty for a service.</param>
/// <param name="Name">The service name or check ID.</param>
/// <param name="Status"><c>down</c> or <c>degraded</c> for a service; <c>critical</c> or <c>warning</c> for a check.</param>
/// <param name="Age">Milliseconds since the server first observed this status.</param>
/// <param name="BeganEarlier">The status already applied when the server began observing, so its start is unknown.</param>
[ConsulStruct]
public sealed record Outage([property: Field(OmitEmpty = true)] string Node, string Name, string Status, long Age, bool BeganEarlier);

/// <summary>The number of services behind a gateway, or the addresses at which a gateway exposes a service.</summary>
[ConsulStruct("GatewayConfig")]
public sealed record GatewaySummary(
    [property: Field(OmitEmpty = true)] int AssociatedServiceCount, [property: Field(OmitEmpty = true)] IReadOnlyList<string>? Addresses)
{
    public static readonly GatewaySummary None = new(0, null);
}

/// <summary>A node with counts in place of its services and checks.</summary>
[ConsulStruct]
public sealed record NodeSummary(
    [property: Inline("ID", "Node", "PeerName", "Address", "TaggedAddresses", "Meta")] Node Node,
    int ServiceCount,
    int ChecksPassing,
    int ChecksWarning,
    int ChecksCritical)
{
    internal static NodeSummary Create(NodeInfo info)
    {
        CheckCounts checks = CheckCounts.Create(info.Checks);
        return new NodeSummary(info.Node, info.Services.Count, checks.Passing, checks.Warning, checks.Critical);
    }
}

/// <summary>The agent settings exposed to the web UI. They contain no secrets and no backend details.</summary>
/// <param name="Version">The product version.</param>
/// <param name="Api">The relative path from the UI root to the API root.</param>
/// <param name="Acl">Whether ACLs are enabled, so that users must log in.</param>
/// <param name="Dashboards">Dashboard URL templates, keyed by subject.</param>
[ConsulStruct]
public sealed record PageSettings(
    [property: Field("datacenter")] string Datacenter,
    [property: Field("node")] string Node,
    [property: Field("version")] string Version,
    [property: Field("api")] string Api,
    [property: Field("acl")] bool Acl,
    [property: Field("dashboards")] SortedMap<string> Dashboards,
    [property: Field("metrics")] PageMetrics Metrics);

/// <summary>An HTTP API response body that the server has already encoded, so that the agent need not fetch the underlying data.</summary>
[ConsulStruct(IsReply = true)]
public sealed record PackedJson(ReadOnlyMemory<byte> Gzip);

/// <summary>Where the web UI gets service traffic metrics.</summary>
/// <param name="Provider">The metrics provider name; empty for none.</param>
/// <param name="Options">The provider's options, as JSON.</param>
/// <param name="HasFiles">Whether the provider is defined in the operator's script files.</param>
[ConsulStruct]
public sealed record PageMetrics(
    [property: Field("provider")] string Provider,
    [property: Field("options")] string Options,
    [property: Field("isProxied")] bool IsProxied,
    [property: Field("hasFiles")] bool HasFiles)
{
    public static readonly PageMetrics None = new("", "", false, false);
}

/// <summary>An agent's activity during one sampling interval.</summary>
[ConsulStruct]
public sealed record HistorySample
{
    /// <summary>The end of the interval, in milliseconds since the Unix epoch.</summary>
    public long Time { get; init; }

    /// <summary>Requests per second.</summary>
    public double Requests { get; init; }

    /// <summary>The median request latency in milliseconds; 0, and omitted, if there were no requests.</summary>
    [Field(OmitEmpty = true)]
    public double P50 { get; init; }

    /// <summary>The 99th percentile request latency in milliseconds; 0, and omitted, if there were no requests.</summary>
    [Field(OmitEmpty = true)]
    public double P99 { get; init; }

    /// <summary>The process's working set, in bytes.</summary>
    public long Memory { get; init; }

    /// <summary>The index of the last log entry that the server has applied.</summary>
    public ulong LogIndex { get; init; }

    public int ChecksPassing { get; init; }

    public int ChecksWarning { get; init; }

    public int ChecksCritical { get; init; }
}

/// <summary>Requests one page of the keys under a prefix, optionally narrowed by a search.</summary>
[ConsulStruct]
public sealed class KeyPageRequest : QueryRequest
{
    public ReadOnlyMemory<byte> Prefix { get; set; }

    /// <summary>Keys are truncated after the first separator that follows the prefix; empty to return whole keys.</summary>
    public ReadOnlyMemory<byte> Separator { get; set; }

    /// <summary>The key to continue after, as returned by the previous page.</summary>
    public ReadOnlyMemory<byte> After { get; set; }

    /// <summary>The maximum number of keys to return.</summary>
    public int Limit { get; set; }

    /// <summary>Returns only keys that contain this text, ignoring case; empty for all keys.</summary>
    public ReadOnlyMemory<byte> Contains { get; set; }

    /// <summary>Whether to search the values too.</summary>
    public bool InValues { get; set; }
}

/// <param name="Keys">The keys, in byte order.</param>
/// <param name="Next">The cursor for the next page; empty on the last page.</param>
[ConsulStruct(IsReply = true)]
public sealed record KeyPage(IReadOnlyList<ReadOnlyMemory<byte>>? Keys, ReadOnlyMemory<byte> Next);
