using System.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Validates subsets, redirects and failover. Each check returns the first error, or null.</summary>
internal static class ServiceResolverRules
{
    private const int SubsetLengthMax = 63;

    public static string? Check(ServiceResolverConfigEntry entry)
    {
        if (entry.Name.Length == 0) return ConfigEntryRules.NameRequired;
        if ((MetaRules.Check(entry.Meta) ?? CheckSubsets(entry)) is { } error) return error;
        if ((CheckRedirect(entry) ?? CheckFailover(entry)) is { } wrong) return wrong;
        if (entry.ConnectTimeoutNs < 0) return $"Bad ConnectTimeout '{GoDuration.Format(entry.ConnectTimeoutNs)}', must be >= 0";
        if (entry.RequestTimeoutNs < 0) return $"Bad RequestTimeout '{GoDuration.Format(entry.RequestTimeoutNs)}', must be >= 0";
        return entry.LoadBalancer is { } balancer ? LoadBalancerRules.Check(balancer) : null;
    }

    private static string? CheckSubsets(ServiceResolverConfigEntry entry)
    {
        for (int i = 0; i < entry.Subsets?.Count; i++)
        {
            string name = entry.Subsets[i].Key;
            if (name.Length == 0) return "Subset defined with empty name";
            if (Encoding.UTF8.GetByteCount(name) > SubsetLengthMax)
                return $"Subset {GoText.Quote(name)} is invalid: must be non-empty and {SubsetLengthMax} characters or fewer";
            // Subset names become part of the names in certificates.
            if (!GatewayRules.IsLabel(name))
            {
                return $"Subset {GoText.Quote(name)} is invalid: must be {SubsetLengthMax} characters or fewer, begin or end with "
                    + "lower case alphanumeric characters, and contain lower case alphanumeric characters or '-' in between";
            }
        }

        return entry.DefaultSubset.Length == 0 || IsSubset(entry, entry.DefaultSubset)
            ? null : $"DefaultSubset {GoText.Quote(entry.DefaultSubset)} is not a valid subset";
    }

    private static string? CheckRedirect(ServiceResolverConfigEntry entry)
    {
        if (entry.Redirect is not { } redirect) return null;
        if (entry.Failover is { Count: > 0 }) return "Redirect and Failover cannot both be set";
        if (CheckPeer(redirect.Peer, redirect.ServiceSubset, redirect.Datacenter) is { } error) return $"Redirect.{error}";
        if (redirect is { Peer.Length: > 0, Service: "" }) return "Redirect.Peer defined without Redirect.Service";
        if (HttpMatchRules.CountNonEmpty(redirect.Service, redirect.ServiceSubset, redirect.Namespace, redirect.Datacenter) == 0)
            return "Redirect is empty";
        if (redirect.Service.Length == 0 && redirect.ServiceSubset.Length > 0)
            return "Redirect.ServiceSubset defined without Redirect.Service";
        if (redirect.Service.Length == 0 && redirect.Namespace.Length > 0)
            return "Redirect.Namespace defined without Redirect.Service";
        return redirect.Service != entry.Name || redirect.ServiceSubset.Length == 0 || IsSubset(entry, redirect.ServiceSubset) ? null
            : $"Redirect.ServiceSubset {GoText.Quote(redirect.ServiceSubset)} is not a valid subset of {GoText.Quote(redirect.Service)}";
    }

    private static string? CheckFailover(ServiceResolverConfigEntry entry)
    {
        for (int i = 0; i < entry.Failover?.Count; i++)
        {
            (string subset, ServiceResolverFailover failover) = entry.Failover[i];
            string location = $"Bad Failover[{GoText.Quote(subset)}]";
            if (subset != ConfigEntryKinds.Wildcard && !IsSubset(entry, subset)) return $"{location}: not a valid subset";
            bool isEmpty = HttpMatchRules.CountNonEmpty(failover.Service, failover.ServiceSubset, failover.Namespace) == 0
                && failover.Datacenters is not { Count: > 0 } && failover.Targets is null;
            if (isEmpty) return $"{location} one of Service, ServiceSubset, Namespace, or Datacenters is required";
            bool isOwn = failover.Service.Length == 0 || failover.Service == entry.Name;
            if (failover.ServiceSubset.Length > 0 && isOwn && !IsSubset(entry, failover.ServiceSubset))
            {
                return $"{location}.ServiceSubset {GoText.Quote(failover.ServiceSubset)} "
                    + $"is not a valid subset of {GoText.Quote(failover.Service)}";
            }

            if (failover.Datacenters?.Contains("") == true) return $"{location}.Datacenters: found empty datacenter";
            if (CheckTargets(entry, failover) is { } error) return $"{location}.{error}";
        }

        return null;
    }

    private static string? CheckTargets(ServiceResolverConfigEntry entry, ServiceResolverFailover failover)
    {
        if (failover.Targets is not { } targets) return null;
        if (failover.Datacenters is { Count: > 0 } || HttpMatchRules.CountNonEmpty(failover.Service, failover.ServiceSubset) > 0)
            return "Targets cannot be set with Datacenters, Service or ServiceSubset";
        for (int i = 0; i < targets.Count; i++)
        {
            ServiceResolverFailoverTarget target = targets[i];
            if (CheckPeer(target.Peer, target.ServiceSubset, target.Datacenter) is { } error) return $"Targets[{i}].{error}";
            bool isOwn = target.Service.Length == 0 || target.Service == entry.Name;
            if (isOwn && target.ServiceSubset.Length > 0 && !IsSubset(entry, target.ServiceSubset))
                return $"Targets[{i}].ServiceSubset {GoText.Quote(target.ServiceSubset)} is not a subset of {GoText.Quote(entry.Name)}";
        }

        return null;
    }

    private static string? CheckPeer(string peer, string subset, string datacenter) => peer switch
    {
        "" => null,
        ConfigEntryKinds.Wildcard => ConfigEntryRules.WildcardPeer,
        _ => HttpMatchRules.CountNonEmpty(subset, datacenter) > 0 ? "Peer cannot be set with ServiceSubset or Datacenter" : null,
    };

    private static bool IsSubset(ServiceResolverConfigEntry entry, string name) => entry.Subsets?.TryGetValue(name, out _) == true;
}
