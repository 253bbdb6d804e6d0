using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Proxyless;

/// <summary>
/// Builds cluster load assignments for gRPC clients. A client rejects a whole assignment that has a host name, a repeated address or a gap
/// in its priorities.
/// </summary>
internal static class ProxylessEndpoints
{
    /// <param name="node">Null if the destination has no such target.</param>
    /// <returns>Null while the instances of the primary target have not been loaded.</returns>
    public static ProxylessResource? Create(IMeshSnapshot snapshot, string cluster, Destination destination, DiscoveryGraphNode? node)
    {
        var addresses = new HashSet<IPEndPoint>();
        var localities = new List<JsonObject>();
        var pending = new List<string>();
        bool isAnyLoaded = false;
        foreach ((int priority, DiscoveryTarget target) in destination.GetTargets(node).Index())
        {
            ListenerName name = destination.Name!;
            IReadOnlyList<CheckServiceNode>? instances =
                snapshot.Get(new InstancesQuery(target.Service, target.Datacenter, name.Connect, target.Subset.Filter, name.Tag));
            if (instances is not null) isAnyLoaded = true;
            else if (!IsUnknown(snapshot, target.Datacenter)) pending.Add(target.Id);

            LbEndpoint[] endpoints = [.. SelectUsable(snapshot, target, instances ?? [], addresses)];
            localities.AddRange(CreateLocalities(target, priority, endpoints, Destination.UsesRingHash(node)));
        }

        // An unreachable failover datacenter must not hold back the instances of the other targets.
        if (pending.Count > 0 && pending[0] == destination.GetTargets(node).First().Id) return null;
        var assignment = new JsonObject { ["cluster_name"] = cluster, ["endpoints"] = localities.ToJsonArray() };

        // A datacenter is also unknown while a restarted server has not rejoined the WAN pool, so clients keep their endpoints.
        return new ProxylessResource(XdsResource.Create(ResourceType.Endpoints, assignment), IsPlaceholder: !isAnyLoaded)
        {
            IsEmpty = addresses.Count == 0,
            PendingTargets = new(pending),
        };
    }

    private static bool IsUnknown(IMeshSnapshot snapshot, string datacenter) =>
        datacenter != snapshot.Agent.Datacenter && snapshot.Get(new DatacentersQuery()) is { } known && !known.Contains(datacenter);

    /// <param name="addresses">The addresses that the assignment already has; receives the new ones.</param>
    private static IEnumerable<LbEndpoint> SelectUsable(
        IMeshSnapshot snapshot, DiscoveryTarget target, IReadOnlyList<CheckServiceNode> instances, HashSet<IPEndPoint> addresses)
    {
        foreach (CheckServiceNode instance in instances)
        {
            LbEndpoint endpoint = LbEndpoint.From(instance, wan: target.Datacenter != snapshot.Agent.Datacenter, target.Subset.OnlyPassing);
            if (!endpoint.IsHealthy) continue;
            if (!Addresses.IsIp(endpoint.Address) || endpoint.Port is < 1 or > IPEndPoint.MaxPort)
                snapshot.Warn($"service {target.Service}: proxyless gRPC clients do not get instances without an IP address or a port");
            else if (addresses.Add(new IPEndPoint(IPAddress.Parse(endpoint.Address), (int)endpoint.Port))) yield return endpoint;
        }
    }

    /// <summary>Round robin ignores the weights of endpoints, but not those of localities, so each weight becomes a locality.</summary>
    private static IEnumerable<JsonObject> CreateLocalities(DiscoveryTarget target, int priority, LbEndpoint[] endpoints, bool ringHash)
    {
        return ringHash || endpoints.Length == 0
            ? [CreateLocality("", 1, endpoints)]
            : endpoints.GroupBy(static endpoint => endpoint.Weight).OrderBy(static group => group.Key).Select(
                group => CreateLocality(group.Key.ToString(CultureInfo.InvariantCulture), group.Key * group.Count(), group));

        JsonObject CreateLocality(string subZone, int weight, IEnumerable<LbEndpoint> members) => new()
        {
            ["locality"] = new JsonObject { ["region"] = target.Datacenter, ["zone"] = target.Id, ["sub_zone"] = subZone },
            ["lb_endpoints"] = members.Select(static endpoint => endpoint.ToJson()).ToJsonArray(),
            ["load_balancing_weight"] = weight,
            ["priority"] = priority,
        };
    }
}
