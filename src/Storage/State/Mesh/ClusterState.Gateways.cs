using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>Queries for the links between gateways and services.</summary>
public sealed partial class ClusterState
{
    /// <summary>
    /// Returns the services linked to a gateway, ordered by name, then port. Services linked by a wildcard are omitted if their protocol
    /// does not match the listener's.
    /// </summary>
    public QueryResult<IReadOnlyList<GatewayService>> ServicesOfGateway(string gateway, WatchSet? watches) =>
        Carried(Rows(GatewayServices.Table, RowKey.GetScope(gateway), watches), watches);

    /// <summary>Returns the services linked to all gateways.</summary>
    public QueryResult<IReadOnlyList<GatewayService>> ServicesOfGateways(WatchSet? watches) =>
        Carried(Rows(GatewayServices.Table, [], watches), watches);

    /// <summary>Returns the instances of a service's ingress gateways, with their checks.</summary>
    public QueryResult<IReadOnlyList<CheckServiceNode>> CheckIngressServiceNodes(string service, WatchSet? watches)
    {
        var instances = new List<CheckServiceNode>();
        ulong index = 0;
        AddGateways(service, ServiceKinds.IngressGateway, instances, watches, ref index);
        return new QueryResult<IReadOnlyList<CheckServiceNode>>(index, instances);
    }

    private void AddGateways(string service, string kind, List<CheckServiceNode> instances, WatchSet? watches, ref ulong index)
    {
        foreach (string gateway in GatewaysTo(service, kind, watches, ref index))
        {
            QueryResult<IReadOnlyList<CheckServiceNode>> found = CheckServiceNodes(gateway, watches);
            index = Math.Max(index, found.Index);
            instances.AddRange(found.Value);
        }
    }

    /// <summary>Returns the names of the gateways of a kind that are linked to a service, regardless of protocol.</summary>
    /// <param name="index">Raised to the last change of a link, and to the last removal of a link or a proxy.</param>
    private List<string> GatewaysTo(string service, string kind, WatchSet? watches, ref ulong index)
    {
        var gateways = new List<string>();
        index = Math.Max(index, RemovalIndexes.Find(Tables, RemovalIndexes.GetScope(kind), service));
        foreach (GatewayService link in Rows(GatewayServices.ByService, RowKey.GetScope(service), watches))
        {
            if (link.GatewayKind != kind) continue;
            index = Math.Max(index, link.ModifyIndex);
            // Deduplicate, because there is one link per listener.
            if (!gateways.Contains(link.Gateway)) gateways.Add(link.Gateway);
        }

        return gateways;
    }

    private QueryResult<IReadOnlyList<GatewayService>> Carried(List<GatewayService> links, WatchSet? watches)
    {
        ulong index = IndexOf(IndexNames.GatewayServices);
        var carried = new List<GatewayService>(links.Count);
        foreach (GatewayService link in links)
        {
            if (link.Service == ConfigEntryKinds.Wildcard) continue;
            if (link.FromWildcard && link.GatewayKind == ServiceKinds.IngressGateway)
            {
                index = Math.Max(index, IndexOf(IndexNames.ConfigEntries));
                if (GetProtocol(link.Service, watches) != link.Protocol) continue;
            }

            carried.Add(link);
        }

        return new QueryResult<IReadOnlyList<GatewayService>>(index, carried);
    }

    private string GetProtocol(string service, WatchSet? watches)
    {
        var source = new ConfigEntrySource(this, watches);
        return Protocols.Get(
            source.Find<ServiceConfigEntry>(ConfigEntryKinds.ServiceDefaults, service),
            source.Find<ProxyConfigEntry>(ConfigEntryKinds.ProxyDefaults, ConfigEntryKinds.Global));
    }
}
