using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Builds cluster load assignments.</summary>
internal static class Assignments
{
    /// <summary>Keeps all traffic on a priority while at least one in a thousand of its endpoints is healthy.</summary>
    private const int OverprovisioningPercent = 100_000;

    /// <summary>Encodes an assignment for EDS, without the endpoints for which Envoy would reject all of it.</summary>
    /// <param name="priorities">The endpoints of each priority, highest first.</param>
    public static XdsResource Create(IMeshSnapshot snapshot, string cluster, params IReadOnlyList<IEnumerable<LbEndpoint>> priorities)
    {
        bool IsUsable(LbEndpoint endpoint)
        {
            if (Addresses.IsIp(endpoint.Address) && endpoint.Port is >= 0 and <= ushort.MaxValue) return true;
            snapshot.Warn($"cluster {cluster}: ignoring the instance at {endpoint.Address}:{endpoint.Port}; Envoy needs an IP and a port");
            return false;
        }

        // Envoy ignores every repetition of an address, even at another priority, so only the first healthy one is listed.
        ILookup<int, LbEndpoint> listed = priorities
            .SelectMany((endpoints, priority) => endpoints.Where(IsUsable).Select(endpoint => (Priority: priority, Endpoint: endpoint)))
            .GroupBy(static entry => (entry.Endpoint.Address, entry.Endpoint.Port))
            .Select(static repeated => repeated.FirstOrDefault(static entry => entry.Endpoint.IsHealthy, repeated.First()))
            .ToLookup(static entry => entry.Priority, static entry => entry.Endpoint);
        return XdsResource.Create(ResourceType.Endpoints, new JsonObject
        {
            ["cluster_name"] = cluster,
            ["endpoints"] = Enumerable.Range(0, priorities.Count).Select(priority => new JsonObject
            {
                ["lb_endpoints"] = listed[priority].Select(static endpoint => endpoint.ToJson()).ToJsonArray(),
                ["priority"] = priority,
            }).ToJsonArray(),
            ["policy"] = priorities.Count > 1 ? new JsonObject { ["overprovisioning_factor"] = OverprovisioningPercent } : null,
        });
    }

    /// <summary>Builds an <c>LbEndpoint</c> without health or weight.</summary>
    public static JsonObject Endpoint(JsonObject address) => new() { ["endpoint"] = new JsonObject { ["address"] = address } };

    /// <summary>Builds the <c>load_assignment</c> of a static or DNS cluster with one endpoint.</summary>
    public static JsonObject Inline(string cluster, JsonObject lbEndpoint) => new()
    {
        ["cluster_name"] = cluster,
        ["endpoints"] = new JsonArray(new JsonObject { ["lb_endpoints"] = new JsonArray(lbEndpoint) }),
    };
}
