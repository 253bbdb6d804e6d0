using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Lists the local services that an entry references, deduplicated and in byte order. Names are case-sensitive.</summary>
internal static class RelatedServices
{
    public static IReadOnlyCollection<string> Find(IConfigEntry entry)
    {
        var services = new SortedSet<string>(StringComparer.Ordinal);
        switch (entry)
        {
            case ServiceRouterConfigEntry router:
                // Requests that match no route go to the router's own service.
                services.Add(router.Name);
                foreach (ServiceRoute route in router.Routes ?? [])
                {
                    if (route.Destination is { } destination) AddNamed(services, destination.Service);
                }

                break;
            case ServiceSplitterConfigEntry splitter:
                foreach (ServiceSplit split in splitter.Splits ?? []) AddNamed(services, split.Service);
                services.Remove(splitter.Name);
                break;
            case ServiceResolverConfigEntry resolver:
                if (resolver.Redirect is { Peer: "" } redirect) AddNamed(services, redirect.Service);
                foreach ((_, ServiceResolverFailover failover) in resolver.Failover ?? SortedMap<ServiceResolverFailover>.Empty)
                {
                    AddNamed(services, failover.Service);
                    foreach (ServiceResolverFailoverTarget target in failover.Targets ?? [])
                    {
                        if (target.Peer.Length == 0) AddNamed(services, target.Service);
                    }
                }

                services.Remove(resolver.Name);
                break;
            case IngressGatewayConfigEntry ingress:
                foreach (IngressListener listener in ingress.Listeners ?? [])
                {
                    foreach (IngressService service in listener.Services ?? []) services.Add(service.Name);
                }

                services.Remove(ConfigEntryKinds.Wildcard);
                break;
        }

        return services;
    }

    /// <summary>An empty name refers to the entry's own service.</summary>
    private static void AddNamed(SortedSet<string> services, string service)
    {
        if (service.Length > 0) services.Add(service);
    }
}
