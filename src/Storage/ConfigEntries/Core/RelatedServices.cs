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
                    if (route.Destination is { } destination) services.Add(OrOwn(destination.Service, router.Name));
                }

                break;
            case ServiceSplitterConfigEntry splitter:
                foreach (ServiceSplit split in splitter.Splits ?? []) services.Add(OrOwn(split.Service, splitter.Name));
                services.Remove(splitter.Name);
                break;
            case ServiceResolverConfigEntry resolver:
                if (resolver.Redirect is { Peer: "" } redirect) services.Add(OrOwn(redirect.Service, resolver.Name));
                foreach ((_, ServiceResolverFailover failover) in resolver.Failover ?? SortedMap<ServiceResolverFailover>.Empty)
                {
                    services.Add(OrOwn(failover.Service, resolver.Name));
                    foreach (ServiceResolverFailoverTarget target in failover.Targets ?? [])
                    {
                        if (target.Peer.Length == 0) services.Add(OrOwn(target.Service, resolver.Name));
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

    private static string OrOwn(string service, string own) => service.Length == 0 ? own : service;
}
