using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Definitions;

/// <summary>Validation rules shared by configuration files and the HTTP API. Each rule returns the first error message, or null.</summary>
internal static class DefinitionRules
{
    public static string? FindWeightsError(ServiceWeights? weights)
    {
        if (weights is null) return null;
        if (weights.Passing < 1) return "Passing must be greater than 0";
        if (weights.Warning < 0) return "Warning must be greater or equal than 0";
        return weights.Passing > ushort.MaxValue || weights.Warning > ushort.MaxValue ? "DNS Weight must be between 0 and 65535" : null;
    }
}
