using System.Collections.Frozen;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Storage.Records;

/// <summary>
/// The first Consul version that stores cluster peerings and each feature of state level 1, by the feature's name. Consul's servers
/// advertise no level, so their version decides what they may receive. A name that several fields share has the latest of their versions.
/// Config entry kinds declare their own versions.
/// </summary>
public static class ConsulVersionTable
{
    private static readonly FrozenDictionary<string, Version> s_firstVersions = new (Version Version, string[] Features)[]
    {
        (new(1, 11, 0), ["conditional deletes", "virtual IPs", .. Fields("SDS", "RequestHeaders", "ResponseHeaders")]),
        (new(1, 11, 2), Fields("TLSMinVersion", "TLSMaxVersion", "CipherSuites")),
        (new(1, 12, 0), [AclAuthMethod.AwsIamFeature.Name, .. Fields("TLS")]),
        (new(1, 13, 0),
        [
            "intentions of cluster peers",
            .. Fields("HTTP", "SourcePeer", "DestinationPeer", "Destination", "MaxInboundConnections"),
        ]),
        (new(1, 14, 0),
        [
            "mesh and peering rules that grant less than write", "failover targets in prepared queries", ClusterPeering.FeatureName,
            .. Fields("Defaults", "MaxConnections", "MaxPendingRequests", "MaxConcurrentRequests", "EnforcingConsecutive5xx", "Peering"),
            .. Fields("LocalConnectTimeoutMs", "LocalRequestTimeoutMs", "BalanceInboundConnections", "BalanceOutboundConnections"),
            .. Fields("Targets", "RetryOn"),
        ]),
        (new(1, 15, 0),
        [
            "transactions that write and use get-or-empty",
            .. Fields("Peer", "PassiveHealthCheck", "AccessLogs", "IdleTimeout"),
        ]),
        (new(1, 16, 0),
        [
            Locality.Feature,
            .. Fields("JWT", "MutualTLSMode", "AllowEnablingPermissiveMutualTLS", "EnvoyExtensions", "RequestTimeout"),
            .. Fields("MaxEjectionPercent", "BaseEjectionTime"),
        ]),
        (new(1, 16, 3), ["prepared queries that skip the local datacenter", HealthCheckDefinition.NewerFields]),
        (new(1, 17, 0),
        [
            AclTemplatedPolicy.Feature, "binding rules of the type templated-policy", "retry and timeout filters in HTTP routes",
            "response filters in HTTP routes", "cluster settings of JWT key sets",
        ]),
        (new(1, 18, 0), ["binding rules of the type policy", .. Fields("CaseInsensitive")]),
        (new(1, 19, 0), Fields("DisableAutoHostRewrite")),
        (new(1, 20, 0), Fields("ValidateClusters")),
        (new(1, 20, 1), ["request normalization settings", .. Fields("Contains", "IgnoreCase")]),
        (new(1, 21, 0), ["session checks", "SNI settings of JWT key sets"]),
    }.Concat(Kinds()).SelectMany(static row => row.Features.Select(name => KeyValuePair.Create(name, row.Version)))
        .ToFrozenDictionary();

    /// <summary>Returns the first Consul version that stores a feature of level 1 or higher; null if none does.</summary>
    public static Version? Find(StateFeature feature) =>
        feature.Level == 1 || feature == ClusterPeering.Feature ? s_firstVersions.GetValueOrDefault(feature.Name) : null;

    /// <summary>Returns whether Consul introduced a feature of level 1 later than another one, or never.</summary>
    public static bool IsLater(StateFeature feature, StateFeature other) =>
        Find(other) is { } earlier && (Find(feature) is not { } version || version > earlier);

    private static IEnumerable<(Version Version, string[] Features)> Kinds() =>
        from kind in ConfigEntryKinds.Newer.Select(ConfigEntryKinds.Get)
        where kind.Declaration.ConsulVersion is not null
        select (Version.Parse(kind.Declaration.ConsulVersion!), new[] { kind.Feature.Name });

    /// <summary>Returns the names that generated codecs give to fields without a <see cref="FieldAttribute.Feature"/>.</summary>
    private static string[] Fields(params string[] keys) => [.. keys.Select(static key => $"records with the field {key}")];
}
