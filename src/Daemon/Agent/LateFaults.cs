using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Daemon.Server.Connect;
using Consul.Fast.Daemon.Server.Enrollment;
using Consul.Fast.Net.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent;

/// <summary>Finds in a configuration that loads what the agent, the catalog or the certificate authority would refuse later.</summary>
internal static class LateFaults
{
    /// <exception cref="ConfigException">The cluster id of the authority is none.</exception>
    public static IReadOnlyList<string> Of(AgentConfig config)
    {
        List<string> faults = [];
        List<ServiceDefinition> services = WithSidecars(config, faults);
        faults.AddRange(ServiceRegistration.Faults(services, config.CheckDefinitions));
        if (config.Server.Enabled && InitialAuthority.Fault(config.Connect) is { } authority) faults.Add($"connect.ca_config: {authority}");
        if (IntroTokens.Check(config.AutoConfig) is { } intro) faults.Add(intro);
        return faults;
    }

    /// <summary>The services, each followed by the sidecar that the agent would make for it.</summary>
    private static List<ServiceDefinition> WithSidecars(AgentConfig config, List<string> faults)
    {
        var ports = new AgentSettings { SidecarPortMin = config.Ports.SidecarMin, SidecarPortMax = config.Ports.SidecarMax };
        List<ServiceDefinition> services = [];
        List<NodeService> registered = [];
        foreach (ServiceDefinition service in config.ServiceDefinitions)
        {
            string name = $"sidecar of service {GoText.Quote(service.Name)}";
            var sidecar = SidecarRegistration.Of(service, "", ports, registered, out string? unmade);
            if (unmade is not null) faults.Add($"{name}: {unmade}");
            services.Add(service);
            registered.Add(ServiceConversion.ToService(service));
            if (sidecar is null) continue;
            faults.AddRange(ServiceKindRules.Faults(sidecar.Service).Select(fault => $"{name}: {fault}"));
            services.Add(sidecar.Definition);
            registered.Add(sidecar.Service);
        }

        return services;
    }
}
