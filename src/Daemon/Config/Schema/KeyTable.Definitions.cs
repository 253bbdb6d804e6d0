using Consul.Fast.Daemon.Config.Definitions;

namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>Keys of service and check definitions. The nested keys are derived from the records they are decoded into.</summary>
internal static partial class KeyTable
{
    private static readonly ConfigKey[] DefinitionsKeys =
    [
        .. new[]
        {
            OfDefinition("check", KeyType.Block),
            OfDefinition("checks", KeyType.BlockList, like: "check"),
            OfDefinition("service", KeyType.Block),
            OfDefinition("services", KeyType.BlockList, like: "service"),

            // Consul accepts this key but never reads it.
            OfDefinition("service.proxy.expose.port", KeyType.Int),
        }
        .Concat(KeyCollector.Below("check", DefinitionReader.CheckType))
        .Concat(KeyCollector.Below("service", DefinitionReader.ServiceDefinition))
        .OrderBy(static key => key.Path, StringComparer.Ordinal),
    ];

    /// <summary>Creates a definition key. All definition keys are reloadable.</summary>
    public static ConfigKey OfDefinition(string path, KeyType type, string? alias = null, string? like = null) =>
        new(path, type, null, KeyEffect.Effective, Reloadable: true, like, alias);
}
