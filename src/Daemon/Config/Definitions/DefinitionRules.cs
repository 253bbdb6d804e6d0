using System.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Definitions;

/// <summary>Validation rules shared by configuration files and the HTTP API. Each rule returns the first error message, or null.</summary>
internal static class DefinitionRules
{
    public const int MaxDnsLabel = 63;

    public static string? FindWeightsError(ServiceWeights? weights)
    {
        if (weights is null) return null;
        if (weights.Passing < 1) return "Passing must be greater than 0";
        if (weights.Warning < 0) return "Warning must be greater or equal than 0";
        return weights.Passing > ushort.MaxValue || weights.Warning > ushort.MaxValue ? "DNS Weight must be between 0 and 65535" : null;
    }

    /// <summary>Returns a warning if a port cannot exist. Consul accepts such ports, so they are no error.</summary>
    public static string? FindPortWarning(NodeService service)
    {
        long[] ports =
        [
            service.Port, .. (service.Ports ?? []).Select(static port => port.Port),
            .. service.TaggedAddresses?.Select(static tagged => tagged.Value.Port) ?? [],
        ];
        return Array.Find(ports, static port => port is < 0 or > ushort.MaxValue) is not 0 and long invalid
            ? $"Service {GoText.Quote(service.Service)} has the port {invalid}, which is not from 0 to 65535. SRV records omit that port."
            : null;
    }

    /// <summary>Returns a warning if a service's name is no DNS label. Names with underscores resolve.</summary>
    public static string? FindNameWarning(string name)
    {
        string? problem = name.Contains('.') ? "a dot separates a tag from the name. Use dashes instead"
            : Encoding.UTF8.GetByteCount(name) > MaxDnsLabel ? $"it is longer than {MaxDnsLabel} bytes. Use a shorter name"
            : null;
        return problem is null ? null : $"Service name {GoText.Quote(name)} will not be discoverable via DNS, because {problem}.";
    }
}
