namespace Consul.Fast.Extensions;

/// <summary>Selects the instances that service discovery returns. Instances with a critical check are always excluded.</summary>
public sealed class ConsulDiscoveryOptions
{
    /// <summary>Whether instances with a check in the warning state are excluded too. The default is false, as in DNS.</summary>
    public bool OnlyPassing { get; set; }

    /// <summary>The datacenter of the services; null for the agent's.</summary>
    public string? Datacenter { get; set; }

    /// <summary>A filter expression for the instances of every service, such as <c>Service.Meta.stage == "canary"</c>.</summary>
    public string? Filter { get; set; }

    /// <summary>How many services are followed at most, each over its own connection to the agent. The default is 100.</summary>
    public int MaxServices { get; set; } = 100;
}
