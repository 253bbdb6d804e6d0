using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>Merges decoded configuration sources.</summary>
internal static class SourceMerger
{
    private const string LegacyDefaultToken = "acl_token";

    private static readonly SchemaNode[] s_defaultToken = SchemaNode.Root.PathTo("acl.tokens.default");

    /// <summary>
    /// Merges the layers in order: scalars replace, lists append, maps overlay, and blocks recurse.
    /// Empty strings and lists are ignored, because they are what a template renders for an unset variable.
    /// </summary>
    public static ConfigObject Merge(List<ConfigLayer> layers, List<string>? warnings = null)
    {
        var merged = new ConfigObject();
        foreach (ConfigLayer layer in layers)
        {
            Merge(merged, layer.Values, SchemaNode.Root);
            if (layer.Kind == ConfigLayerKind.File && ClearDefaultToken(merged, layer.Values))
                warnings?.Add($"the empty default token in {layer.Origin} clears the one that was set before");
        }

        foreach ((string name, _) in merged.Pairs.ToArray())
        {
            if (SchemaNode.Root.Find(name)!.Key.LegacyOf is not { } current) continue;
            SchemaNode[] path = SchemaNode.Root.PathTo(current);
            if (LegacyNameWins(layers, name, path)) merged.SetAt(path, null);
        }

        return merged;
    }

    /// <summary>
    /// Lets a file withdraw the default token with an empty value, as in Consul. Ignoring that value would leave the token's permissions to
    /// every request. An empty legacy name clears only itself, because the current name takes precedence.
    /// </summary>
    /// <returns>Whether the token that was in effect is cleared.</returns>
    private static bool ClearDefaultToken(ConfigObject merged, ConfigObject file)
    {
        bool clearsBoth = file.At(s_defaultToken) is "";
        bool hadToken = HasToken();
        if (clearsBoth && merged.At(s_defaultToken) is not null) merged.SetAt(s_defaultToken, null);
        if ((clearsBoth || file[LegacyDefaultToken] is "") && merged.Has(LegacyDefaultToken)) merged[LegacyDefaultToken] = null;
        return hadToken && !HasToken();

        bool HasToken() => (merged.At(s_defaultToken) ?? merged[LegacyDefaultToken]) is not null;
    }

    /// <summary>
    /// In Consul, a current name takes precedence over its legacy name in any source. That rule holds within a source, and among the
    /// sources that Consul has. Otherwise, the later source wins.
    /// </summary>
    private static bool LegacyNameWins(List<ConfigLayer> layers, string legacy, SchemaNode[] current)
    {
        int last = layers.FindLastIndex(layer => layer.Values.At(current) is not (null or ""));
        return last >= 0 && layers.Skip(last + 1)
            .Any(layer => layer.Values[legacy] is not (null or "") && !(layer.ExistsInConsul && layers[last].ExistsInConsul));
    }

    private static void Merge(ConfigObject target, ConfigObject source, SchemaNode node)
    {
        foreach ((string name, object? value) in source.Pairs)
        {
            if (value is null or "" or List<object?> { Count: 0 }) continue;
            SchemaNode child = node.Find(name) ?? throw new InvalidOperationException($"undecoded key {name}");
            switch (child.Key.Type)
            {
                case KeyType.Block:
                    Merge(ObjectAt(target, name), (ConfigObject)value, child);
                    break;
                case KeyType.StringMap or KeyType.StringListMap or KeyType.BlockMap or KeyType.FreeMap:
                    ConfigObject map = ObjectAt(target, name);
                    foreach ((string key, object? item) in ((ConfigObject)value).Pairs) map[key] = item;
                    break;
                case KeyType.StringList or KeyType.BlockList or KeyType.FreeMapList:
                    target[name] = new List<object?>([.. target[name] as List<object?> ?? [], .. (List<object?>)value]);
                    break;
                default:
                    target[name] = value;
                    break;
            }
        }
    }

    private static ConfigObject ObjectAt(ConfigObject target, string name)
    {
        if (target[name] is ConfigObject existing) return existing;
        var created = new ConfigObject();
        target[name] = created;
        return created;
    }
}
