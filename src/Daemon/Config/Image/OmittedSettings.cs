using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Image;

/// <summary>
/// Finds the settings for security and stored data that only the files which <c>consul agent</c> omits have. Such a file may belong to
/// another container, as with HashiCorp's image, or to this one, because the images of 0.3.0 loaded it.
/// </summary>
/// <param name="layers">The sources of <paramref name="config"/>.</param>
internal sealed class OmittedSettings(ImageVariables variables, ImageSettings image, List<ConfigLayer> layers, AgentConfig config)
{
    private const string AclSwitch = "acl.enabled";

    private static readonly string[] s_identityKeys = ["node_name", "node_id"];

    /// <summary>The keys for TLS and ACLs whose names do not start with a security word.</summary>
    private static readonly string[] s_otherSecurityKeys =
        ["auto_config", "auto_encrypt", "auto_renew", "ca_file", "ca_path", "cert_file", "key_file", "server_name"];

    /// <summary>Returns why the agent must not start without the files, or null.</summary>
    public string? FindError(IReadOnlyList<string> files)
    {
        if (files.Count == 0) return null;
        if (FlagParsers.TryParseBool(variables.Find(EnvironmentSource.AllowOmittedFiles) ?? "", out bool allowed) && allowed) return null;
        string[] lost =
        [
            .. from file in files.SelectMany(Read)
               let keys = FindLostKeys(file)
               where keys.Count > 0 && !HasAnotherIdentity(file) && !HasAnotherRole(file, keys)
               select $"{string.Join(", ", keys)} in {file.Origin}",
        ];
        return lost.Length == 0 ? null
            : $"\"consul agent\" loads only the files that it names, so the agent would start without {string.Join("; ", lost)}. "
                + $"To load all files, name their directory instead: -config-dir={variables.ConfigDirectory}. "
                + $"To confirm the omission, set {EnvironmentSource.AllowOmittedFiles}=true";
    }

    private static ConfigLayer[] Read(string file)
    {
        try
        {
            return [.. FileSource.Read([file], "", static _ => { }).Select(static layer => layer with { IsImplicit = true })];
        }
        catch (ConfigException)
        {
            // No agent of this user can have run with an unreadable or invalid file. A warning names all omitted files.
            return [];
        }
    }

    private static IEnumerable<(ConfigKey Key, object Value)> Flatten(object? value, SchemaNode node) => value switch
    {
        null or "" or List<object?> { Count: 0 } => [],
        ConfigObject block when node.Key.Type == KeyType.Block => block.Pairs.SelectMany(pair => Flatten(pair.Value, node.Find(pair.Key)!)),
        _ => [(node.Key, value)],
    };

    /// <summary>The legacy <c>acl_datacenter</c> enables ACLs too.</summary>
    private static string GetCurrentPath(ConfigKey key) => key.Path == "acl_datacenter" ? AclSwitch : key.LegacyOf ?? key.Path;

    private static bool ConcernsSecurity(string path) =>
        VariableNames.HasSecurityWord(VariableNames.Format(path)) || s_otherSecurityKeys.Contains(ConfigKey.Segments(path)[0]);

    private bool HasAnotherIdentity(ConfigLayer file) => Array.Exists(s_identityKeys, key =>
        file.Sets(key) && layers.FindLast(layer => layer.Sets(key)) is { } loaded && !loaded.Values[key]!.Equals(file.Values[key]));

    /// <summary>Clients never have ACLs without their servers, so such a file holds the defaults for both roles.</summary>
    private bool HasAnotherRole(ConfigLayer file, List<string> lostKeys) =>
        file.Values["server"] is bool isServer && isServer != config.Server.Enabled && (isServer || !lostKeys.Contains(AclSwitch));

    private List<string> FindLostKeys(ConfigLayer file)
    {
        HashSet<string> loaded =
            [.. layers.SelectMany(static layer => Flatten(layer.Values, SchemaNode.Root)).Select(static each => GetCurrentPath(each.Key))];
        List<string> keys =
        [
            .. from setting in Flatten(file.Values, SchemaNode.Root)
               let path = GetCurrentPath(setting.Key)
               where ConcernsSecurity(path) && !loaded.Contains(path)
               where setting.Key.Effect is not (KeyEffect.Ignored or KeyEffect.Enterprise)
               where !setting.Value.Equals(SchemaNode.Root.KeyAt(path).Default)
               select path,
        ];
        if (image.WouldMoveDataDirectory(file)) keys.Add("data_dir");
        return keys;
    }
}
