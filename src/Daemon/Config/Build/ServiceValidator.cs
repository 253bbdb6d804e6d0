using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Validates the service definition rules that span several fields.</summary>
internal static class ServiceValidator
{
    /// <exception cref="ConfigException">A definition is invalid.</exception>
    public static void Check(IEnumerable<ServiceDefinition> services)
    {
        foreach (ServiceDefinition service in services)
        {
            List<string> errors = ServiceKindRules.FindErrors(ServiceConversion.ToServiceWithSidecar(service));
            if (errors.Count > 0) throw new ConfigException($"service \"{service.Name}\": {ErrorList.Format(errors)}");
        }
    }
}
