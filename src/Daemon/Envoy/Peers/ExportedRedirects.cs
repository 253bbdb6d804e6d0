using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Peers;

/// <summary>Finds the names under which the TCP connections of peers arrive at a service. A redirect does not change their SNI.</summary>
internal static class ExportedRedirects
{
    /// <returns>The SNIs by the subset that they lead to, which is empty for the default. Null while the resolvers are loading.</returns>
    public static ILookup<string, string>? FindServerNames(IMeshSnapshot snapshot, string service, TrustedPeers peers)
    {
        IReadOnlyList<IConfigEntry>? entries = peers.IsEmpty ? [] : snapshot.Get(new ConfigEntriesQuery(ConfigEntryKinds.ServiceResolver));
        if (entries is null) return null;
        Dictionary<string, ServiceResolverRedirect> redirects = entries.OfType<ServiceResolverConfigEntry>()
            .Where(static entry => entry.Redirect is not null).DistinctBy(static entry => entry.Name, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(static entry => entry.Name, static entry => entry.Redirect!, StringComparer.OrdinalIgnoreCase);

        // Envoy rejects the listener for a repeated server name, or a partial wildcard.
        return (
            from source in redirects.Keys.Append(service).Distinct(StringComparer.OrdinalIgnoreCase)
            let target = Follow(source, redirects)
            where target.Service.Equals(service, StringComparison.OrdinalIgnoreCase) && !source.Contains('*', StringComparison.Ordinal)
            from name in peers.GetServerNames(source)
            select (target.Subset, Name: name)).ToLookup(static found => found.Subset, static found => found.Name);
    }

    /// <returns>An empty service if the redirects lead to a peer.</returns>
    private static (string Service, string Subset) Follow(string service, Dictionary<string, ServiceResolverRedirect> redirects)
    {
        string subset = "";
        HashSet<string> visited = [];
        while (visited.Add(service) && redirects.TryGetValue(service, out ServiceResolverRedirect? redirect))
        {
            if (redirect.Peer.Length > 0) return ("", "");
            (service, subset) = (redirect.Service.Length > 0 ? redirect.Service : service, redirect.ServiceSubset);
        }

        return (service, subset);
    }
}
