using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Finds keys that are set but have no effect.</summary>
internal static class KeysByEffect
{
    /// <summary>
    /// Returns the paths of the set keys with the given effect. A block whose keys all have that effect is reported as a single path.
    /// </summary>
    /// <param name="counts">Filters the keys; null includes all.</param>
    public static IReadOnlyList<string> Find(ConfigObject merged, KeyEffect effect, Func<ConfigKey, bool>? counts = null)
    {
        var found = new List<string>();
        Visit(merged, SchemaNode.Root, "", key => key.Effect == effect && (counts is null || counts(key)), effect, found);
        return found;
    }

    private static void Visit(
        ConfigObject block, SchemaNode node, string path, Func<ConfigKey, bool> counts, KeyEffect effect, List<string> found)
    {
        foreach ((string name, object? value) in block.Pairs)
        {
            if (value is null || node.Find(name) is not { } child) continue;
            string childPath = path.Length == 0 ? name : $"{path}.{name}";
            if (child.Key.Type != KeyType.Block || value is not ConfigObject inner)
            {
                if (counts(child.Key)) found.Add(childPath);
                continue;
            }

            int before = found.Count;
            Visit(inner, child, childPath, counts, effect, found);
            if (found.Count == before || !IsUniform(child, effect)) continue;
            found.RemoveRange(before, found.Count - before);
            found.Add(childPath);
        }
    }

    private static bool IsUniform(SchemaNode block, KeyEffect effect) =>
        block.Key.Effect == effect
            && block.Children.All(child => child.Key.Type == KeyType.Block ? IsUniform(child, effect) : child.Key.Effect == effect);
}
