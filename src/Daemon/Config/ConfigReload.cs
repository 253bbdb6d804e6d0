using Consul.Fast.Daemon.Config.Build;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config;

/// <summary>
/// Builds the configuration that a running agent reloads: reloadable keys come from the new sources, all other keys from the sources
/// at startup. No component can therefore see a value that is waiting for a restart.
/// </summary>
internal static class ConfigReload
{
    /// <param name="startup">The configuration that the agent started with, including its node ID.</param>
    /// <param name="next">The configuration that a restart would load now.</param>
    /// <exception cref="ConfigException">The reloadable keys conflict with the startup value of another key.</exception>
    public static AgentConfig Apply(LoadedConfig startup, LoadedConfig next)
    {
        if (startup.Config.Acl.JoinToken is null != next.Config.Acl.JoinToken is null)
            throw new ConfigException($"{JoinTokenSettings.Key} cannot be added to or removed from a running agent");
        List<string> waiting = [];
        ConfigObject source = Combine(startup.Source, next.Source, SchemaNode.Root, waiting) ?? new ConfigObject();
        AgentConfig config;
        try
        {
            config = new ConfigBuilder(source, startup.Config.Node.DevMode, startup.Environment).Build(definitionsOnly: false);
        }
        catch (ConfigException ex) when (waiting.Count > 0)
        {
            throw new ConfigException($"{ex.Message.TrimEnd('\n')} (changes that need a restart: {string.Join(", ", waiting)})", ex);
        }

        return config with
        {
            // The node ID may come from the data directory instead of a key.
            Node = config.Node with { Id = startup.Config.Node.Id },
            WithoutEffect = next.Config.WithoutEffect,
            IgnoredSources = next.Config.IgnoredSources,
            WaitForRestart = waiting,
        };
    }

    /// <summary>Combines two versions of a block; null when none of its keys is set.</summary>
    /// <param name="waiting">Receives the paths of the changed keys that need a restart.</param>
    private static ConfigObject? Combine(ConfigObject? startup, ConfigObject? next, SchemaNode block, List<string> waiting)
    {
        if (startup is null && next is null) return null;
        var result = new ConfigObject();
        foreach (SchemaNode child in block.Children)
        {
            ConfigKey key = child.Key;
            object? before = startup?[key.Name], after = next?[key.Name];
            object? value = key.Reloadable ? after : before;
            if (key.Type == KeyType.Block) value = Combine(before as ConfigObject, after as ConfigObject, child, waiting);
            else if (key.Effect == KeyEffect.Effective && GoValueText.Format(value) != GoValueText.Format(after)) waiting.Add(key.Path);
            if (value is not null) result[key.Name] = value;
        }

        return result.Pairs.Count > 0 ? result : null;
    }
}
