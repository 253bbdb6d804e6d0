using Consul.Fast.Storage.ConfigEntries.Core;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Normalizes and validates the <c>exported-services</c> entry.</summary>
internal static class ExportedServicesRules
{
    /// <summary>The name of the only partition and namespace. The entry is named after its partition.</summary>
    public const string Default = "default";

    public static ExportedServicesConfigEntry Normalize(ExportedServicesConfigEntry entry) => entry with
    {
        Kind = ConfigEntryKinds.ExportedServices,
        Services = EntryLists.Convert(entry.Services, static service =>
            service is { Namespace: Default } or { Namespace: ConfigEntryKinds.Wildcard, Name: ConfigEntryKinds.Wildcard }
                ? service with { Namespace = "" } : service),
    };

    public static string? Check(ExportedServicesConfigEntry entry) => entry.Name == Default
        ? entry.Services?.Select(Check).FirstOrDefault(static error => error is not null)
        : $"exported-services Name must be \"{Default}\"";

    private static string? Check(ExportedService service, int index) => service switch
    {
        { Name: "" } => $"Services[{index}]: service name cannot be empty",
        { Namespace: not "" } => $"Services[{index}]: Namespace is a Consul Enterprise feature",
        { Consumers: not { Count: > 0 } } => $"Services[{index}]: must have at least one consumer",
        _ => EntryLists.FirstError($"Services[{index}].Consumers", service.Consumers, static consumer => consumer switch
        {
            { SamenessGroup: not "" } => "sameness-groups are an enterprise-only feature",
            { Peer: ConfigEntryKinds.Wildcard } => "exporting to all peers (wildcard) is not supported",
            { Peer: "" } => "must define a Peer",
            _ => null,
        }),
    };
}
