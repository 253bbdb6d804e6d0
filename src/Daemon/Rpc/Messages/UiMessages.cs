using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc.Messages;

/// <summary>A service as the web interface lists it: all of its instances in one line.</summary>
[ConsulStruct("ServiceListingSummary")]
public sealed record ServiceSummary
{
    /// <summary>Of the instance that was met last.</summary>
    [Field(OmitEmpty = true)]
    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    public string Datacenter { get; init; } = "";

    public IReadOnlyList<string>? Tags { get; init; }

    /// <summary>One for each instance.</summary>
    public IReadOnlyList<string>? Nodes { get; init; }

    /// <summary>Systems that registered instances.</summary>
    public IReadOnlyList<string>? ExternalSources { get; init; }

    public int InstanceCount { get; init; }

    public int ChecksPassing { get; init; }

    public int ChecksWarning { get; init; }

    public int ChecksCritical { get; init; }

    public GatewaySummary GatewayConfig { get; init; } = GatewaySummary.None;

    /// <summary>All proxies of the service are in that mode.</summary>
    public bool TransparentProxy { get; init; }

    /// <summary>In the list of all services only. So is the next.</summary>
    [Field(OmitEmpty = true)]
    public bool? ConnectedWithProxy { get; init; }

    [Field(OmitEmpty = true)]
    public bool? ConnectedWithGateway { get; init; }

    /// <summary>In a topology only: one of <see cref="TopologySources"/>.</summary>
    [Field(OmitEmpty = true)]
    public string Source { get; init; } = "";

    [Field(OmitEmpty = true)]
    public IntentionDecision? Intention { get; init; }
}

/// <summary>Who calls a service, and whom it calls, as the web interface shows it.</summary>
[ConsulStruct]
public sealed record TopologySummary(
    string Protocol,
    bool TransparentProxy,
    IReadOnlyList<ServiceSummary> Upstreams,
    IReadOnlyList<ServiceSummary> Downstreams,
    [property: Field("FilteredByACLs")] bool FilteredByAcls);

/// <summary>As much of a <see cref="ServiceSummary"/> as a list of thousands shows: it costs a fraction of the whole.</summary>
[ConsulStruct]
public sealed record ServiceBrief(
    [property: Field(OmitEmpty = true)] string Kind,
    string Name,
    [property: Field(OmitEmpty = true)] IReadOnlyList<string>? Tags,
    int InstanceCount,
    int ChecksPassing,
    [property: Field(OmitEmpty = true)] int ChecksWarning,
    [property: Field(OmitEmpty = true)] int ChecksCritical);

/// <summary>What a gateway does for others, and where a service is reached through one.</summary>
[ConsulStruct("GatewayConfig")]
public sealed record GatewaySummary(
    [property: Field(OmitEmpty = true)] int AssociatedServiceCount, [property: Field(OmitEmpty = true)] IReadOnlyList<string>? Addresses)
{
    public static readonly GatewaySummary None = new(0, null);
}

/// <summary>A node with the number of what is on it instead of the things themselves.</summary>
[ConsulStruct]
public sealed record NodeSummary(
    [property: Inline("ID", "Node", "Address", "TaggedAddresses", "Meta")] Node Node,
    int ServiceCount,
    int ChecksPassing,
    int ChecksWarning,
    int ChecksCritical);

/// <summary>What the page may know of its agent: no secret, and nothing of what is behind it.</summary>
/// <param name="Api">The way from the root of the page to that of the API.</param>
/// <param name="Acl">People have to sign in.</param>
/// <param name="Dashboards">Addresses of pages about something, by what they are about.</param>
[ConsulStruct]
public sealed record PageSettings(
    [property: Field("datacenter")] string Datacenter,
    [property: Field("node")] string Node,
    [property: Field("api")] string Api,
    [property: Field("acl")] bool Acl,
    [property: Field("dashboards")] SortedMap<string> Dashboards,
    [property: Field("metrics")] PageMetrics Metrics);

/// <summary>An answer of the HTTP API that a server has written, so that the agent need not get all that it is made of.</summary>
[ConsulStruct(IsReply = true)]
public sealed record PackedJson(ReadOnlyMemory<byte> Gzip);

/// <summary>Where the page gets the figures of a service's traffic.</summary>
/// <param name="Provider">Empty for nowhere.</param>
/// <param name="Options">JSON for the provider.</param>
/// <param name="HasFiles">The provider is in the operator's scripts.</param>
[ConsulStruct]
public sealed record PageMetrics(
    [property: Field("provider")] string Provider,
    [property: Field("options")] string Options,
    [property: Field("isProxied")] bool IsProxied,
    [property: Field("hasFiles")] bool HasFiles)
{
    public static readonly PageMetrics None = new("", "", false, false);
}

/// <summary>What an agent did in some seconds.</summary>
[ConsulStruct]
public sealed record HistorySample
{
    /// <summary>The end of that time, in milliseconds since 1970.</summary>
    public long Time { get; init; }

    /// <summary>A second.</summary>
    public double Requests { get; init; }

    /// <summary>Milliseconds that half of the requests stayed below; 0 and left out without requests.</summary>
    [Field(OmitEmpty = true)]
    public double P50 { get; init; }

    /// <summary>The same of 99 in a hundred.</summary>
    [Field(OmitEmpty = true)]
    public double P99 { get; init; }

    /// <summary>Bytes that the process has.</summary>
    public long Memory { get; init; }

    /// <summary>Of the last entry that a server has applied.</summary>
    public ulong LogIndex { get; init; }

    public int ChecksPassing { get; init; }

    public int ChecksWarning { get; init; }

    public int ChecksCritical { get; init; }
}

/// <summary>A part of a folder of keys, or of what is found in it.</summary>
[ConsulStruct]
public sealed class KeyPageRequest : QueryRequest
{
    public ReadOnlyMemory<byte> Prefix { get; set; }

    /// <summary>Keys are cut after its first occurrence beyond the prefix; empty for whole keys.</summary>
    public ReadOnlyMemory<byte> Separator { get; set; }

    /// <summary>Go on behind this key, as the page before it said.</summary>
    public ReadOnlyMemory<byte> After { get; set; }

    /// <summary>The most keys to answer.</summary>
    public int Limit { get; set; }

    /// <summary>Only keys whose name has this in it, in whatever case; empty for all.</summary>
    public ReadOnlyMemory<byte> Contains { get; set; }

    /// <summary>Look for it in the values, too.</summary>
    public bool InValues { get; set; }
}

/// <param name="Keys">In byte order.</param>
/// <param name="Next">Where the next page goes on; empty at the end.</param>
[ConsulStruct(IsReply = true)]
public sealed record KeyPage(IReadOnlyList<ReadOnlyMemory<byte>>? Keys, ReadOnlyMemory<byte> Next);
