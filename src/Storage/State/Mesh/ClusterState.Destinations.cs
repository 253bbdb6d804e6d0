using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Queries for the links between terminating gateways and destinations, which are services that only a <c>service-defaults</c> entry
/// defines. These links are completed on read, so servers that do not know destinations keep the same tables.
/// </summary>
public sealed partial class ClusterState
{
    /// <summary>Like <see cref="ServicesOfGateway"/>, with the fields that are set on read, and the destinations of a wildcard.</summary>
    /// <param name="marksServices">Whether services with instances get their kind too, which Consul 1.10 does not report.</param>
    public QueryResult<IReadOnlyList<GatewayService>> BackendsOfGateway(string gateway, bool marksServices, WatchSet? watches)
    {
        List<GatewayService> rows = Rows(GatewayServices.Table, RowKey.GetScope(gateway), watches);
        (ulong index, IReadOnlyList<GatewayService> links) = Carried(rows, watches);
        HashSet<string> destinations = rows.Exists(IsTerminating) ? FindDestinationNames(watches, ref index) : [];
        if (destinations.Count > 0 && rows.Find(static row => row.Service == ConfigEntryKinds.Wildcard) is { } wildcard)
        {
            links =
            [
                .. destinations.Except(links.Select(static link => link.Service), StringComparer.OrdinalIgnoreCase)
                    .Select(name => wildcard with { Service = name, FromWildcard = true })
                    .Concat(links).OrderBy(static link => link.Service, StringComparer.OrdinalIgnoreCase),
            ];
        }

        if (rows.Exists(IsTerminating)) links = WithHostRewrite(gateway, links, watches, ref index);
        GatewayService[] marked = [.. links.Select(Mark)];
        return new(index, marked);

        GatewayService Mark(GatewayService link)
        {
            bool isDestination = destinations.Contains(link.Service);
            if (!isDestination && !marksServices) return link;

            // A wildcard links any other service only while it has instances.
            if (!isDestination && link.FromWildcard) return link with { ServiceKind = GatewayService.CatalogKind };
            QueryResult<IReadOnlyList<ServiceInstance>> instances = ServiceNodes(link.Service, watches);
            index = Math.Max(index, instances.Index);
            string kind = instances.Value.Count > 0 ? GatewayService.CatalogKind : isDestination ? GatewayService.DestinationKind : "";
            return link with { ServiceKind = kind };
        }
    }

    /// <summary>Returns the instances of the gateways of a kind that link a service or a destination, with their checks.</summary>
    public QueryResult<IReadOnlyList<CheckServiceNode>> GatewaysOfService(string service, string kind, WatchSet? watches)
    {
        // The table's index also covers the removal of a link.
        ulong index = IndexOf(IndexNames.GatewayServices);
        IEnumerable<string> gateways = GatewaysTo(service, kind, watches, ref index);
        if (kind == ServiceKinds.TerminatingGateway)
        {
            QueryResult<IConfigEntry?> defaults = ConfigEntry(ConfigEntryKinds.ServiceDefaults, service, watches);
            index = Math.Max(index, defaults.Index);
            if (defaults.Value is ServiceConfigEntry { Destination: not null })
                gateways = gateways.Union(GatewaysTo(ConfigEntryKinds.Wildcard, kind, watches, ref index));
        }

        List<CheckServiceNode> instances = [];
        foreach (string gateway in gateways)
        {
            QueryResult<IReadOnlyList<CheckServiceNode>> found = CheckServiceNodes(gateway, watches);
            index = Math.Max(index, found.Index);
            instances.AddRange(found.Value.Where(instance => instance.Service.Kind == kind));
        }

        return new(index, instances);
    }

    private IReadOnlyList<GatewayService> WithHostRewrite(
        string gateway, IReadOnlyList<GatewayService> links, WatchSet? watches, ref ulong index)
    {
        if (ConfigEntry(ConfigEntryKinds.TerminatingGateway, gateway, watches).Value is not TerminatingGatewayConfigEntry entry)
            return links;
        index = Math.Max(index, entry.ModifyIndex);
        var settings = new Dictionary<string, LinkedService>(StringComparer.OrdinalIgnoreCase);
        foreach (LinkedService service in entry.Services ?? []) settings.TryAdd(service.Name, service);
        LinkedService? wildcard = settings.GetValueOrDefault(ConfigEntryKinds.Wildcard);
        return
        [
            .. from link in links
               let linked = settings.GetValueOrDefault(link.Service) ?? wildcard
               select link with { AutoHostRewrite = IsTerminating(link) && linked is { DisableAutoHostRewrite: false } },
        ];
    }

    private static bool IsTerminating(GatewayService link) => link.GatewayKind == ServiceKinds.TerminatingGateway;

    /// <summary>A cluster at state level 0 has never stored a destination, so its config entries do not affect the index.</summary>
    private HashSet<string> FindDestinationNames(WatchSet? watches, ref ulong index)
    {
        QueryResult<IReadOnlyList<string>> found = FindDestinations(watches);
        if (Level > 0 || found.Value.Count > 0) index = Math.Max(index, found.Index);
        return new(found.Value, StringComparer.OrdinalIgnoreCase);
    }
}
