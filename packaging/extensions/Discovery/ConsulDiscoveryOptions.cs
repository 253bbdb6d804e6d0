namespace Consul.Fast.Extensions;

/// <summary>Selects the instances that service discovery returns. Instances with a critical check are always excluded.</summary>
public sealed class ConsulDiscoveryOptions
{
    /// <summary>Whether instances with a check in the warning state are excluded too. The default is false, as in DNS.</summary>
    public bool OnlyPassing { get; set; }

    /// <summary>The datacenter or datacenter group of the services; null for the agent's.</summary>
    public string? Datacenter { get; set; }

    /// <summary>A filter expression for the instances of every service, such as <c>Service.Meta.stage == "canary"</c>.</summary>
    public string? Filter { get; set; }

    /// <summary>How many services are followed at most. The default is 100.</summary>
    public int MaxServices { get; set; } = 100;

    /// <summary>
    /// How many services have a connection over which the agent pushes changes. The others are polled every two seconds. The default is 16,
    /// because all programs of a host share the agent's connection limit, which is 200 in Consul.
    /// </summary>
    public int MaxStreams { get; set; } = 16;

    /// <summary>Whether a name with a dot, such as <c>Catalog.API</c>, can be a service. The default is true.</summary>
    public bool ResolveDottedNames { get; set; } = true;
}
