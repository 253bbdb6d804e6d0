namespace Consul.Fast.Storage.Records;

/// <summary>A stored query for service instances, executed by name or ID. Immutable.</summary>
[ConsulStruct]
public sealed record PreparedQuery
{
    [Field("ID")]
    public string Id { get; init; } = "";

    /// <summary>Unique (case-insensitive); empty for none.</summary>
    public string Name { get; init; } = "";

    /// <summary>The query is deleted when this session is invalidated; empty for none.</summary>
    public string Session { get; init; } = "";

    /// <summary>The token with which the query is executed.</summary>
    public string Token { get; init; } = "";

    public QueryTemplateOptions Template { get; init; } = new();

    public ServiceQuery Service { get; init; } = new();

    [Field("DNS")]
    public QueryDnsOptions Dns { get; init; } = new();

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    /// <summary>
    /// Whether the query is a template, which matches every name prefixed with its own and interpolates its strings from that name.
    /// </summary>
    public bool IsTemplate => Template.Type.Length > 0;
}

[ConsulStruct]
public sealed record QueryTemplateOptions
{
    public const string NamePrefixMatch = "name_prefix_match";

    public string Type { get; init; } = "";

    /// <summary>A regular expression that extracts parts of the requested name.</summary>
    public string Regexp { get; init; } = "";

    /// <summary>Removes tags that are empty after interpolation.</summary>
    public bool RemoveEmptyTags { get; init; }
}

[ConsulStruct]
public sealed record ServiceQuery
{
    public string Service { get; init; } = "";

    public QueryFailover Failover { get; init; } = new();

    /// <summary>Excludes instances in the warning state.</summary>
    public bool OnlyPassing { get; init; }

    [Field("IgnoreCheckIDs")]
    public IReadOnlyList<string>? IgnoreCheckIds { get; init; }

    /// <summary>The node to sort by distance from; <c>_agent</c> for the caller's agent.</summary>
    public string Near { get; init; } = "";

    /// <summary>Tags that instances must have, or must not have if prefixed with <c>!</c>.</summary>
    public IReadOnlyList<string>? Tags { get; init; }

    public SortedMap<string>? NodeMeta { get; init; }

    public SortedMap<string>? ServiceMeta { get; init; }

    /// <summary>Returns only Connect-capable instances.</summary>
    public bool Connect { get; init; }

    /// <summary>The cluster peer whose imported instances are queried; empty for the local service.</summary>
    [Field(OmitEmpty = true, Level = ClusterPeering.Level, Feature = ClusterPeering.FeatureName)]
    public string Peer { get; init; } = "";
}

/// <summary>The datacenters to query when there is no healthy local instance.</summary>
[ConsulStruct("QueryDatacenterOptions")]
public sealed record QueryFailover
{
    /// <summary>The number of nearest datacenters to try first.</summary>
    public long NearestN { get; init; }

    public IReadOnlyList<string>? Datacenters { get; init; }

    /// <summary>The datacenters to try, in order, as an alternative to the two fields above.</summary>
    [Field(OmitEmpty = true, Level = 1, Feature = "failover targets in prepared queries")]
    public IReadOnlyList<QueryFailoverTarget>? Targets { get; init; }

    /// <summary>Fails over even if there are healthy local instances.</summary>
    [Field(OmitEmpty = true, Level = 1, Feature = "prepared queries that skip the local datacenter")]
    public bool SkipLocalDatacenter { get; init; }

    /// <summary>The datacenters that the query lists in either field. Targets in cluster peers are left out.</summary>
    public IEnumerable<string> ListedDatacenters =>
        (Datacenters ?? []).Concat((Targets ?? []).Where(static each => each.Peer.Length == 0).Select(static each => each.Datacenter));
}

/// <param name="Peer">The cluster peer whose imported instances are tried; empty for a target in another datacenter.</param>
[ConsulStruct]
public sealed record QueryFailoverTarget([property: Field(Aliases = ["PeerName"])] string Peer, string Datacenter);

[ConsulStruct("QueryDNSOptions")]
public sealed record QueryDnsOptions
{
    /// <summary>A duration string; empty to use the agent's TTL.</summary>
    [Field("TTL")]
    public string Ttl { get; init; } = "";
}
