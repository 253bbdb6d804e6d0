using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>
/// Moves values from newer key names to the equivalent older keys. Each source is translated separately, so a later source wins regardless
/// of which names it uses. If one source uses both names, the newer name takes precedence.
/// </summary>
internal static class NewerNames
{
    private static readonly (SchemaNode[] Newer, SchemaNode[][] Older)[] Names = [.. KeyTable.All()
        .Where(static key => key.Replaces is not null)
        .Select(static key => (SchemaNode.Root.PathTo(key.Path), key.Replaces!.Select(SchemaNode.Root.PathTo).ToArray()))];

    public static void Translate(ConfigObject source)
    {
        foreach ((SchemaNode[] newer, SchemaNode[][] older) in Names)
        {
            if (source.At(newer) is not { } value) continue;
            source.SetAt(newer, null);
            if (value is "") continue;
            foreach (SchemaNode[] path in older) source.SetAt(path, value);
        }
    }
}
