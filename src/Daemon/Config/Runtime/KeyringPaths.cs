namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>The paths of the files that persist the gossip keyrings.</summary>
internal static class KeyringPaths
{
    public static string GetDirectory(AgentConfig config) => Path.Combine(config.Node.DataDir, "serf");

    public static string Lan(AgentConfig config) => Path.Combine(GetDirectory(config), "local.keyring");

    public static string Wan(AgentConfig config) => Path.Combine(GetDirectory(config), "remote.keyring");

    /// <summary>Returns false if the keys are held only in memory.</summary>
    public static bool AreUsed(AgentConfig config) => !config.Gossip.DisableKeyringFile && config.Node.DataDir.Length > 0;

    /// <summary>Returns whether the agent has a LAN gossip key: configured, persisted, or through its join token.</summary>
    public static bool HasKey(AgentConfig config) =>
        config.Gossip.EncryptKey.Length > 0 || config.Acl.JoinToken is not null || (AreUsed(config) && Path.Exists(Lan(config)));
}
