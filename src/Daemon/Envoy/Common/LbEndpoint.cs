using System.Text.Json.Nodes;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>A service instance as a load balancer sees it.</summary>
internal readonly record struct LbEndpoint(string Address, long Port, bool IsHealthy, int Weight)
{
    private const int WeightMax = 128;

    /// <summary>The failover target whose transport socket the endpoint selects; null for the cluster's own socket.</summary>
    public string? FailoverTarget { get; init; }

    /// <summary>Whether the endpoint has a port, and an IP address or a host name.</summary>
    public bool IsDialable => Port is > 0 and <= ushort.MaxValue && DestinationAddress.IsValid(Address);

    /// <param name="wan">Prefers the WAN addresses.</param>
    /// <param name="onlyPassing">Treats an instance with a warning as unhealthy.</param>
    public static LbEndpoint From(CheckServiceNode instance, bool wan, bool onlyPassing = false)
    {
        bool isHealthy = true, warns = false;
        foreach (HealthCheck check in instance.Checks)
        {
            isHealthy &= onlyPassing ? check.Status == CheckStatus.Passing : check.Status != CheckStatus.Critical;
            warns |= check.Status == CheckStatus.Warning;
        }

        ServiceWeights weights = instance.Service.Weights ?? ServiceWeights.Default;
        long weight = warns ? weights.Warning : weights.Passing;
        (string address, long port) = FindAddress(instance, wan);
        return new LbEndpoint(address, port, isHealthy && weight > 0, (int)Math.Clamp(weight, 1, WeightMax));
    }

    /// <summary>Converts instances, with WAN addresses for those outside the local datacenter.</summary>
    public static IEnumerable<LbEndpoint> From(IEnumerable<CheckServiceNode> instances, string localDatacenter, bool onlyPassing = false) =>
        instances.Select(instance => From(instance, instance.Node.Datacenter != localDatacenter, onlyPassing));

    public JsonObject ToJson() => new()
    {
        ["endpoint"] = new JsonObject { ["address"] = Addresses.Socket(Address, Port) },
        ["health_status"] = IsHealthy ? "HEALTHY" : "UNHEALTHY",
        ["load_balancing_weight"] = Weight,
        ["metadata"] = FailoverTarget is null ? null : new JsonObject
        {
            ["filter_metadata"] = new JsonObject { ["envoy.transport_socket_match"] = CreateSocketMatch(FailoverTarget) },
        },
    };

    /// <summary>Builds the labels that connect the endpoints of a failover target with its transport socket.</summary>
    public static JsonObject CreateSocketMatch(string failoverTarget) => new() { ["target"] = failoverTarget };

    private static ServiceAddress FindAddress(CheckServiceNode instance, bool wan)
    {
        (Node node, NodeService service, _) = instance;
        var address = new ServiceAddress(service.Address, service.Port);
        if (wan && service.TaggedAddresses is { } tagged && tagged.TryGetValue("wan", out ServiceAddress other))
            address = other.Port == 0 ? other with { Port = service.Port } : other;
        if (address.Address.Length > 0) return address;
        return address with
        {
            Address = wan && node.TaggedAddresses is { } ofNode && ofNode.TryGetValue("wan", out string host) ? host : node.Address,
        };
    }
}
