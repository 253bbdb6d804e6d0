using Consul.Fast.Net.GoCompat;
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
        ? EntryLists.FirstError("Services", entry.Services, Check)
        : $"Name must be \"{Default}\" in an exported-services entry, not {GoText.Quote(entry.Name)}";

    private static string? Check(ExportedService service) => service switch
    {
        { Name: "" } => ConfigEntryRules.NameRequired,
        { Namespace: not "" } => "Namespace is a Consul Enterprise feature",
        { Consumers: not { Count: > 0 } } => "Consumers needs at least one consumer",
        _ => EntryLists.FirstError("Consumers", service.Consumers, static consumer => consumer switch
        {
            { SamenessGroup: not "" } => "SamenessGroup is a Consul Enterprise feature",
            { Peer: ConfigEntryKinds.Wildcard } => ConfigEntryRules.WildcardPeer,
            _ => null,
        }),
    };
}
