using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>How a service is resolved: subsets of its instances, a redirect to another service, and failover.</summary>
[ConsulStruct]
[ConfigEntry(ConfigEntryKinds.ServiceResolver, DependencyRank = 2)]
public sealed partial record ServiceResolverConfigEntry : ConfigEntryBase, IConfigEntry
{
    [Field("ConnectTimeout", OmitEmpty = true, DurationText = true)]
    public long ConnectTimeoutNs { get; init; }

    [Field("RequestTimeout", OmitEmpty = true, Level = 1, DurationText = true)]
    public long RequestTimeoutNs { get; init; }

    public string Kind { get; init; } = "";

    public string Name { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string DefaultSubset { get; init; } = "";

    [Field(OmitEmpty = true)]
    public SortedMap<ServiceResolverSubset>? Subsets { get; init; }

    [Field(OmitEmpty = true)]
    public ServiceResolverRedirect? Redirect { get; init; }

    /// <summary>Keyed by subset name, or <see cref="ConfigEntryKinds.Wildcard"/> for all other subsets.</summary>
    [Field(OmitEmpty = true)]
    public SortedMap<ServiceResolverFailover>? Failover { get; init; }

    [Field(OmitEmpty = true)]
    public LoadBalancer? LoadBalancer { get; init; }

    IConfigEntry IConfigEntry.Normalize() => this with { Kind = ConfigEntryKinds.ServiceResolver };

    string? IConfigEntry.Check() => ServiceResolverRules.Check(this);
}

[ConsulStruct]
public sealed record ServiceResolverSubset(
    [property: Field(OmitEmpty = true)] string Filter, [property: Field(OmitEmpty = true)] bool OnlyPassing)
{
    public static readonly ServiceResolverSubset None = new("", false);
}

/// <summary>A redirect target. Empty fields keep the original target's values.</summary>
[ConsulStruct]
public sealed record ServiceResolverRedirect(
    [property: Field(OmitEmpty = true)] string Service,
    [property: Field(OmitEmpty = true)] string ServiceSubset,
    [property: Field(OmitEmpty = true)] string Namespace,
    [property: Field(OmitEmpty = true)] string Datacenter)
{
    [Field(OmitEmpty = true, Level = 1)]
    public string Peer { get; init; } = "";
}

/// <summary>A failover target. Empty fields keep the original target's values.</summary>
[ConsulStruct]
public sealed record ServiceResolverFailover(
    [property: Field(OmitEmpty = true)] string Service,
    [property: Field(OmitEmpty = true)] string ServiceSubset,
    [property: Field(OmitEmpty = true)] string Namespace,
    [property: Field(OmitEmpty = true)] IReadOnlyList<string>? Datacenters)
{
    /// <summary>The targets in the order they are tried. Excludes the other fields, except the namespace.</summary>
    [Field(OmitEmpty = true, Level = 1)]
    public IReadOnlyList<ServiceResolverFailoverTarget>? Targets { get; init => field = OptionalBlock.OrNull(value); }
}

/// <summary>One of several failover targets. Empty fields keep the original target's values.</summary>
[ConsulStruct]
public sealed record ServiceResolverFailoverTarget
{
    [Field(OmitEmpty = true)]
    public string Service { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string ServiceSubset { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string Namespace { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string Datacenter { get; init; } = "";

    [Field(OmitEmpty = true)]
    public string Peer { get; init; } = "";
}

[ConsulStruct]
public sealed record LoadBalancer(
    [property: Field(OmitEmpty = true)] string Policy,
    [property: Field(OmitEmpty = true)] RingHashConfig? RingHashConfig,
    [property: Field(OmitEmpty = true)] LeastRequestConfig? LeastRequestConfig,
    [property: Field(OmitEmpty = true)] IReadOnlyList<HashPolicy>? HashPolicies);

[ConsulStruct]
public sealed record RingHashConfig(
    [property: Field(OmitEmpty = true)] ulong MinimumRingSize, [property: Field(OmitEmpty = true)] ulong MaximumRingSize);

[ConsulStruct]
public sealed record LeastRequestConfig([property: Field(OmitEmpty = true, GoType = "uint32")] ulong ChoiceCount);

[ConsulStruct]
public sealed record HashPolicy(
    [property: Field(OmitEmpty = true)] string Field,
    [property: Field(OmitEmpty = true)] string FieldValue,
    [property: Field(OmitEmpty = true)] CookieConfig? CookieConfig,
    [property: Field("SourceIP", OmitEmpty = true)] bool SourceIp,
    [property: Field(OmitEmpty = true)] bool Terminal);

[ConsulStruct]
public sealed record CookieConfig(
    [property: Field(OmitEmpty = true)] bool Session,
    [property: Field("TTL", OmitEmpty = true)] long TtlNs,
    [property: Field(OmitEmpty = true)] string Path);
