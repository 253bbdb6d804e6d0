using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Origins;

/// <summary>
/// Traces the merged settings back to their sources. The values come from the merged source, so the rules of precedence are not repeated
/// here. A start does none of this work.
/// </summary>
internal static class SettingOrigins
{
    private const string IntroTokenKey = "auto_config.intro_token";

    /// <summary>Returns the settings in the order of their keys. A legacy name appears as the key that it stands for.</summary>
    public static IReadOnlyList<EffectiveSetting> Trace(LoadedConfig loaded) => Trace(loaded.Source, loaded.Layers, loaded.Environment);

    /// <inheritdoc cref="Trace(LoadedConfig)"/>
    public static IReadOnlyList<EffectiveSetting> Trace(
        ConfigObject merged, IReadOnlyList<ConfigLayer> layers, ConfigEnvironment environment)
    {
        ILookup<string, SourcedValue> candidates = layers.SelectMany(FindCandidates)
            .ToLookup(static each => each.Key, static each => each.Value);
        List<EffectiveSetting> settings = [];
        Leaf[] set = [.. Flatten(merged)];
        IEnumerable<Leaf> preset = layers.Where(static layer => layer.Kind == ConfigLayerKind.Preset)
            .SelectMany(static layer => Flatten(layer.Values)).ExceptBy(set.Select(static leaf => leaf.Key), static leaf => leaf.Key);
        foreach (IGrouping<string, Leaf> leaves in set.Concat(preset).GroupBy(static leaf => leaf.Key))
        {
            List<SourcedValue> values = [.. candidates[leaves.Key]];
            Leaf effective = leaves.MinBy(static leaf => leaf.Node.Key.LegacyOf is not null)!;
            if (effective.IsItem)
            {
                settings.AddRange(values.Select((item, index) => new EffectiveSetting($"{leaves.Key}[{index}]", item, [])));
                continue;
            }

            values.Reverse();
            SourcedValue implied = effective.From(ConfigLayerKind.File, "implied by another setting");
            SourcedValue winner = values.Find(implied.HasSameValue) ?? implied;
            values.Remove(winner);
            settings.Add(new(leaves.Key, winner, values));
        }

        if (environment.IntroToken is { Length: > 0 } token)
        {
            var leaf = new Leaf(IntroTokenKey, SchemaNode.Root.PathTo(IntroTokenKey)[^1], token);
            string origin = EnvironmentSource.Describe(ConfigEnvironment.IntroTokenVariable);
            settings.RemoveAll(static setting => setting.Key == IntroTokenKey);
            settings.Add(new(IntroTokenKey, leaf.From(ConfigLayerKind.Variables, origin), [.. candidates[IntroTokenKey].Reverse()]));
        }

        return [.. settings.OrderBy(static setting => setting.Key.Split('[')[0], StringComparer.Ordinal)];
    }

    /// <summary>Returns a warning for each value that was edited since the start, but that a variable or flag overrides.</summary>
    public static IEnumerable<string> DescribeOverriddenEdits(LoadedConfig startup, LoadedConfig next)
    {
        ILookup<string, SourcedValue>? before = null;
        foreach ((string key, SourcedValue winner, IReadOnlyList<SourcedValue> overridden) in Trace(next))
        {
            if (winner.Kind is ConfigLayerKind.File or ConfigLayerKind.Servers) continue;
            foreach (SourcedValue value in overridden.Where(value => value.Kind != ConfigLayerKind.Preset && !value.HasSameValue(winner)))
            {
                before ??= startup.Layers.SelectMany(FindCandidates).ToLookup(static each => each.Key, static each => each.Value);
                if (!before[key].Any(old => old.Origin == value.Origin && old.HasSameValue(value)))
                    yield return $"{key} has changed in {value.Origin}, but {winner.Origin} overrides it";
            }
        }
    }

    /// <summary>Returns what a layer sets, including the values that its own assignments override.</summary>
    private static IEnumerable<(string Key, SourcedValue Value)> FindCandidates(ConfigLayer layer)
    {
        List<(Leaf Leaf, SourcedValue Value)> assigned =
        [
            .. from assignment in layer.Assignments
               from leaf in Flatten(SettingAssignment.Combine([assignment], accumulates: false))
               select (leaf, leaf.From(layer.Kind, assignment.Origin)),
        ];
        foreach (IGrouping<string, Leaf> leaves in Flatten(layer.Values).GroupBy(static leaf => leaf.Key))
        {
            List<SourcedValue> parts = [.. assigned.Where(each => each.Leaf.Key == leaves.Key).Select(static each => each.Value)];
            IEnumerable<SourcedValue> values = parts.Count == 0 ? leaves.Select(leaf => leaf.From(layer.Kind, GetOrigin(layer, leaf)))
                : leaves.First().IsItem ? AttributeItems(layer, [.. leaves], parts)
                : parts;
            foreach (SourcedValue value in values) yield return (leaves.Key, value);
        }
    }

    /// <summary>An item that no single assignment has, such as a service, consists of all assignments that match no other item.</summary>
    private static IEnumerable<SourcedValue> AttributeItems(ConfigLayer layer, List<Leaf> items, List<SourcedValue> parts)
    {
        List<SourcedValue> whole = items.ConvertAll(item => item.From(layer.Kind, layer.Origin));
        string others = string.Join(", ", parts.Where(part => !whole.Exists(part.HasSameValue)).Select(static part => part.Origin));
        return items.Select((item, index) => parts.FindLast(whole[index].HasSameValue) ?? item.From(layer.Kind, others));
    }

    private static string GetOrigin(ConfigLayer layer, Leaf leaf) =>
        layer.Kind == ConfigLayerKind.Flags ? $"flag -{FlagTable.All.Last(flag => flag.Path == leaf.Node.Key.Path).Name}" : layer.Origin;

    private static IEnumerable<Leaf> Flatten(ConfigObject source) => Flatten(source, SchemaNode.Root);

    private static IEnumerable<Leaf> Flatten(object? value, SchemaNode node) => value switch
    {
        null or "" => [],
        ConfigObject block when node.Key.Type == KeyType.Block => block.Pairs.SelectMany(pair => Flatten(pair.Value, node.Find(pair.Key)!)),
        ConfigObject map => map.Pairs.Where(static pair => pair.Value is not null)
            .Select(pair => new Leaf($"{node.Key.Path}.{pair.Key}", node, pair.Value!, Entry: pair.Key)),
        List<object?> items => items.Select(item => new Leaf(node.Key.Path, node, item!, IsItem: true)),
        _ => [new Leaf(node.Key.LegacyOf ?? node.Key.Path, node, value)],
    };

    /// <summary>A unit of merging: a scalar, a map entry or a list item.</summary>
    private sealed record Leaf(string Key, SchemaNode Node, object Value, string? Entry = null, bool IsItem = false)
    {
        public SourcedValue From(ConfigLayerKind kind, string origin) => new(
            kind, Node.Key.LegacyOf is null || kind != ConfigLayerKind.File ? origin : $"{origin}, as {Node.Name}", Value,
            Entry is null ? SettingSecrets.Hide(Value, Node) : SettingSecrets.HideEntry(Entry, Value, Node));
    }
}
