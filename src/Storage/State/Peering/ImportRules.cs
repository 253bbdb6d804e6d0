using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Validates the names in a service that a cluster peer has sent, before they become table keys.</summary>
internal static class ImportRules
{
    /// <returns>The first error, or null.</returns>
    public static string? Check(string service, IReadOnlyList<CheckServiceNode> instances)
    {
        if (CheckName("service name", service) is { } invalid) return invalid;
        var seen = new HashSet<(string Node, string Id)>();
        for (int i = 0; i < instances.Count; i++)
        {
            CheckServiceNode instance = instances[i];
            string? error = Check(service, instance)
                ?? (seen.Add(GetKey(instance.Node.Name, instance.Service)) ? null : "its node and service ID are used twice");
            if (error is not null) return $"instance {i} of service {GoText.Quote(service)}: {error}";
        }

        return null;
    }

    /// <summary>Returns what identifies an instance, lowercased as in the tables.</summary>
    public static (string Node, string Id) GetKey(string node, NodeService service) =>
        (node.ToLowerInvariant(), service.Id.ToLowerInvariant());

    private static string? Check(string service, CheckServiceNode instance)
    {
        NodeService row = instance.Service;
        if ((CheckName("node name", instance.Node.Name) ?? CheckName("service ID", row.Id)) is { } error) return error;
        if (!RowKey.IsSameName(row.Service, service)) return $"it belongs to the service {GoText.Quote(row.Service)}";
        if (ServiceWriter.ConnectName(row) is { } destination && CheckName("destination service name", destination) is { } unnamed)
            return unnamed;
        foreach (HealthCheck check in instance.Checks)
        {
            if (CheckName("check ID", check.CheckId) is { } invalid) return invalid;
            if (check.ServiceId.Length > 0 && !RowKey.IsSameName(check.ServiceId, row.Id))
                return $"its check {GoText.Quote(check.CheckId)} belongs to the instance {GoText.Quote(check.ServiceId)}";
        }

        return null;
    }

    /// <summary>A follower that runs release 0.3.0 could not restore its snapshots if an imported name had a zero byte.</summary>
    private static string? CheckName(string noun, string name) => name.Length == 0 ? $"the {noun} is missing"
        : name.Contains('\0', StringComparison.Ordinal) ? $"the {noun} {GoText.Quote(name)} contains a zero byte" : null;
}
