namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Follows the references that <see cref="DiscoveryChainEntries.Collect"/> follows, but backward.</summary>
internal static class ChainDependents
{
    /// <summary>Returns whether a discovery chain reads entries of this kind for each of its services.</summary>
    public static bool IsServiceInput(string kind) =>
        kind == ConfigEntryKinds.ServiceDefaults || ConfigEntryGraph.ChainKinds.Contains(kind);

    /// <summary>
    /// Returns the services whose discovery chains may read the entries of a service: that service first, then its direct and indirect
    /// referrers. A change to the service's own entries adds no other service.
    /// </summary>
    public static List<string> Find(IIndexedEntries entries, string service)
    {
        List<string> dependents = [service];
        HashSet<string> found = [service];
        for (int i = 0; i < dependents.Count; i++)
        {
            foreach (IConfigEntry referrer in entries.GetReferrers(dependents[i]))
            {
                if (referrer is not IngressGatewayConfigEntry && found.Add(referrer.Name)) dependents.Add(referrer.Name);
            }
        }

        return dependents;
    }
}
