using Consul.Fast.Daemon.Config.Definitions;

namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>Keys of service and check definitions. The nested keys are derived from the records they are decoded into.</summary>
internal static partial class KeyTable
{
    private static readonly ConfigKey[] DefinitionsKeys =
    [
        .. new[]
        {
            ForDefinition("check", KeyType.Block) with { Description = "A check to register on this node." },
            ForDefinition("checks", KeyType.BlockList, like: "check") with { Description = "A list of checks to register." },
            ForDefinition("service", KeyType.Block) with { Description = "A service to register on this node." },
            ForDefinition("services", KeyType.BlockList, like: "service") with { Description = "A list of services to register." },

            // Consul accepts this key but never reads it.
            ForDefinition("service.proxy.expose.port", KeyType.Int),

            // SourceDecoder accepts only the default partition.
            ForDefinition("check.partition", KeyType.String) with { Effect = KeyEffect.Ignored },
            ForDefinition("service.partition", KeyType.String) with { Effect = KeyEffect.Ignored },
            ForDefinition("service.proxy.upstreams[].destination_partition", KeyType.String, alias: "destinationpartition")
                with { Effect = KeyEffect.Ignored },
        }
        .Concat(KeyCollector.Below("check", DefinitionReader.CheckType))
        .Concat(KeyCollector.Below("service", DefinitionReader.ServiceDefinition))
        .OrderBy(static key => key.Path, StringComparer.Ordinal),
    ];

    /// <summary>Creates a definition key. All definition keys are reloadable.</summary>
    public static ConfigKey ForDefinition(string path, KeyType type, string? alias = null, string? like = null) =>
        new(path, type, Reloadable: true, Like: like, Alias: alias);
}
