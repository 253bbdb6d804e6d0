namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>The table of all configuration keys, split into one file per area.</summary>
internal static partial class KeyTable
{
    public static IReadOnlyList<ConfigKey> All() =>
    [
        .. AgentKeys, .. NetworkKeys, .. InterfacesKeys, .. AclKeys, .. DefinitionsKeys, .. MeshKeys, .. FixedKeys, .. NewerKeys,
        .. LaterKeys, .. OwnKeys, .. ExternalCheckKeys,
    ];
}
