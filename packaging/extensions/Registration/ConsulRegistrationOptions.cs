using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Consul.Fast.Extensions;

/// <summary>A service instance and its TTL check. The name of these options is the service's name.</summary>
public sealed class ConsulRegistrationOptions
{
    /// <summary>
    /// The instance's ID, which must be unique on its agent. The default is <c>NAME-MACHINE-PORT</c>, with the address before the port if
    /// the instance has one other than 127.0.0.1.
    /// </summary>
    public string? Id { get; set; }

    /// <summary>
    /// The address at which clients reach the instance. The default is the address on which the web server listens. If it listens on all
    /// interfaces, the default is the node's address, or the application's own if the agent's host does not serve the port.
    /// </summary>
    public string? Address { get; set; }

    /// <summary>The instance's port. The default is the web server's first HTTP port, or else its first HTTPS port.</summary>
    public int? Port { get; set; }

    /// <summary>The instance's tags.</summary>
    public IList<string> Tags { get; } = [];

    /// <summary>The instance's metadata.</summary>
    public IDictionary<string, string> Meta { get; } = new Dictionary<string, string>();

    /// <summary>Selects the health checks that the TTL check follows; null for all.</summary>
    public Func<HealthCheckRegistration, bool>? HealthCheckFilter { get; set; }

    /// <summary>The time between two runs of the health checks. The default is 5 seconds.</summary>
    public TimeSpan CheckInterval { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The time without an update after which the agent marks the instance as critical. The default is 15 seconds.</summary>
    public TimeSpan Ttl { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>The time after which the agent removes a critical instance, or null for never. The default is 10 minutes.</summary>
    public TimeSpan? DeregisterCriticalServiceAfter { get; set; } = TimeSpan.FromMinutes(10);
}
