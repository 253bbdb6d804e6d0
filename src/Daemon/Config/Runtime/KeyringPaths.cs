namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>The paths of the files that persist the gossip keyrings.</summary>
internal static class KeyringPaths
{
    public static string Lan(AgentConfig config) => Path.Combine(config.Node.DataDir, "serf/local.keyring");

    public static string Wan(AgentConfig config) => Path.Combine(config.Node.DataDir, "serf/remote.keyring");

    /// <summary>Returns false if the keys are held only in memory.</summary>
    public static bool AreUsed(AgentConfig config) => !config.Gossip.DisableKeyringFile && config.Node.DataDir.Length > 0;

    /// <summary>Returns whether the agent has a LAN gossip key, either configured or persisted.</summary>
    public static bool HasKey(AgentConfig config) =>
        config.Gossip.EncryptKey.Length > 0 || (AreUsed(config) && Path.Exists(Lan(config)));
}
