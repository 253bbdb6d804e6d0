using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Agent.Certificates.Joining;
using Consul.Fast.Daemon.Agent.Certificates.Renewal;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Daemon.Login;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Agent;

/// <summary>Problems in a loadable configuration that the agent, the catalog or the CA would reject later.</summary>
/// <param name="Errors">Problems that keep the agent from starting, or that Consul's validation rejects too.</param>
/// <param name="Warnings">Problems that Consul's validation accepts.</param>
internal sealed record ConfigPreflight(IReadOnlyList<string> Errors, IReadOnlyList<string> Warnings)
{
    /// <exception cref="ConfigException">The CA's cluster ID is invalid.</exception>
    public static ConfigPreflight Run(AgentConfig config)
    {
        List<string> errors = [], warnings = [];
        List<ServiceDefinition> services = WithSidecars(config, errors, warnings);
        errors.AddRange(ServiceRegistration.FindErrors(services, config.CheckDefinitions));
        warnings.AddRange(ServiceRegistration.FindWarnings(services, config.CheckDefinitions));
        bool isPrimary = config.Node.PrimaryDatacenter.Length == 0 || config.Node.PrimaryDatacenter == config.Node.Datacenter;
        if (config.Server.Enabled && InitialCaConfiguration.Validate(config.Connect, config.ApiVersion, isPrimary) is { } ca)
        {
            // Consul validates ca_config only when ca_provider is set.
            (config.Connect.CaProvider.Length > 0 ? errors : warnings).Add($"connect.ca_config: {ca}");
        }

        if (IntroTokens.Check(config.AutoConfig) is { } intro) errors.Add(intro);
        if (InitialTokenRules.Check(config.Acl) is { } initial) errors.Add(initial);
        if (FindTlsError(config, warnings) is { } tls)
            warnings.Add($"Warning: the agent cannot start on this host with these TLS settings: {tls}");
        return new ConfigPreflight(errors, warnings);
    }

    /// <summary>A TLS error is only a warning, because a configuration is often validated on a host without the certificates.</summary>
    private static string? FindTlsError(AgentConfig config, List<string> warnings)
    {
        if (config.Acl.JoinToken is not null) return JoinStore.Check(config);
        try
        {
            warnings.AddRange(AgentTls.Load(config, NullLogger.Instance).DescribeInvalidIssuers(DateTimeOffset.UtcNow));
            return CredentialStore.Check(config);
        }
        catch (ConfigException ex)
        {
            return ex.Message;
        }
    }

    /// <summary>Returns the services, each followed by the sidecar that the agent would create for it.</summary>
    private static List<ServiceDefinition> WithSidecars(AgentConfig config, List<string> errors, List<string> warnings)
    {
        var ports = new AgentSettings { SidecarPortMin = config.Ports.SidecarMin, SidecarPortMax = config.Ports.SidecarMax };
        List<ServiceDefinition> services = [];
        List<NodeService> registered = [];
        foreach (ServiceDefinition service in config.ServiceDefinitions)
        {
            string name = $"sidecar of service {GoText.Quote(service.Name)}";
            var sidecar = SidecarRegistration.Create(service, "", ports, registered, out string? sidecarError);
            if (sidecarError is not null) errors.Add($"{name}: {sidecarError}");
            services.Add(service);
            registered.Add(ServiceConversion.ToService(service));
            if (sidecar is null) continue;
            warnings.AddRange(ServiceKindRules.FindErrors(sidecar.Service).Select(error => $"{name}: {error}"));
            services.Add(sidecar.Definition);
            registered.Add(sidecar.Service);
        }

        return services;
    }
}
