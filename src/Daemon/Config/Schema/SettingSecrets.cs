using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>
/// Finds the secrets in decoded settings: the values of secret keys, headers and free-form fields with the name of a credential, private
/// keys, and the credentials in URLs and cloud auto-join entries.
/// </summary>
internal static class SettingSecrets
{
    public static bool AreIn(ConfigObject source) => GoValueText.Format(Hide(source, SchemaNode.Root)) != GoValueText.Format(source);

    /// <summary>Returns a copy of a key's value, or of an item of its list, without secrets.</summary>
    public static object? Hide(object? value, SchemaNode node) => value switch
    {
        string { Length: > 0 } when node.IsSecret => Secrets.Hidden,
        string text when PemContent.MayHavePrivateKey(text) => Secrets.Hidden,
        string text => Secrets.Redact(node.Key.IsWordList ? Secrets.RedactJoinAddress(text) : text),
        List<object?> items => items.ConvertAll(item => Hide(item, node)),
        ConfigObject block when node.Key.Type is KeyType.Block or KeyType.BlockList => HideInBlock(block, node),
        ConfigObject map => Copy(map, (name, entry) => HideEntry(name, entry, node)),
        _ => value,
    };

    /// <summary>Returns a copy of a map's entry without secrets.</summary>
    public static object? HideEntry(string name, object? value, SchemaNode map) => map.Key.Type switch
    {
        KeyType.BlockMap => HideInBlock((ConfigObject)value!, map),
        KeyType.StringMap => Hide(value, map),
        // The "key" of a watch is a KV path.
        _ when value is not (null or "" or bool) && Secrets.IsSecretName(name) && (map.Name, name) is not ("watches", "key") =>
            Secrets.Hidden,
        _ => Hide(value, map),
    };

    private static ConfigObject HideInBlock(ConfigObject block, SchemaNode node) =>
        Copy(block, (name, value) => Hide(value, node.Find(name)!));

    private static ConfigObject Copy(ConfigObject source, Func<string, object?, object?> convert)
    {
        var copy = new ConfigObject();
        foreach ((string name, object? value) in source.Pairs) copy[name] = convert(name, value);
        return copy;
    }
}
