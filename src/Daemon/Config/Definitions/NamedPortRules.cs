using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Definitions;

/// <summary>Validates the named ports of a service.</summary>
internal static class NamedPortRules
{
    private const string NotInMesh = "Ports cannot be used in the service mesh: that is a Consul Enterprise feature";

    public static void AddErrors(NodeService service, List<string> errors)
    {
        ServiceConnect connect = service.Connect;
        bool isInMesh = ServiceKinds.IsProxy(service.Kind) || connect.Native || connect.SidecarService is not null;
        if ((service.Ports is not null && isInMesh) || connect.SidecarService?.Ports is not null) errors.Add(NotInMesh);
        if (service.Ports is not { } ports) return;
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (ServicePort port in ports)
        {
            if (string.IsNullOrWhiteSpace(port.Name)) errors.Add("Ports: a name cannot be empty");
            else if (!names.Add(port.Name)) errors.Add($"Ports: the name {GoText.Quote(port.Name)} is used twice");
            else if (port.Port <= 0) errors.Add($"Ports: the port {GoText.Quote(port.Name)} must be positive");
        }

        if (ports.Count(static port => port.Default) != 1) errors.Add("Ports: exactly one port must be the default");
        else if (service.Port != ServicePort.Resolve(0, ports)) errors.Add("Port cannot be set with Ports, except to the default port");
    }
}
