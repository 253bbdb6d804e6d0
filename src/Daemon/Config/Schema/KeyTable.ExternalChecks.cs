namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>Settings for the checks of nodes that have no agent.</summary>
internal static partial class KeyTable
{
    private static readonly ConfigKey[] ExternalCheckKeys =
    [
        new("external_checks", KeyType.Block, Description: "Runs the checks that are registered in the catalog on nodes without an agent."),
        new("external_checks.allowed_networks", KeyType.StringList, Reloadable: true, IsWordList: true,
            Description: "The networks that the checks may connect to, in CIDR notation. Required. Loopback, link-local and the host's "
                + "own addresses need entries of their own."),
        new("external_checks.deregister", KeyType.Bool, Reloadable: true, Default: false,
            Description: "Deregisters a service once its check has been critical for its `DeregisterCriticalServiceAfter`."),
        new("external_checks.enabled", KeyType.Bool, Default: false, Description: "Lets this agent run the checks of its group."),
        new("external_checks.group", KeyType.String, Default: "default",
            Description: "One agent of each group runs the checks, and the others stand by. Groups must select different nodes."),
        new("external_checks.node_meta", KeyType.StringMap, Reloadable: true, ComputedDefault: "`external-node = \"true\"`",
            Description: "Selects the nodes that have all of these pairs. An empty map selects all nodes without an agent."),
        new("external_checks.token", KeyType.String, Reloadable: true, ComputedDefault: "the agent token",
            Description: "The token with which the agent holds its group's lock, and reads and updates the checks."),
    ];
}
