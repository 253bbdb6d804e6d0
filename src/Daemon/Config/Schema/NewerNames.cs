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

    private static readonly SchemaNode[] s_defaultVerifies = SchemaNode.Root.PathTo("tls.defaults.verify_incoming");
    private static readonly SchemaNode[] s_grpcVerifies = SchemaNode.Root.PathTo("tls.grpc.verify_incoming");

    public static void Translate(ConfigObject source)
    {
        // The gRPC listener has no older key that the default could move to.
        if (source.At(s_grpcVerifies) is null && source.At(s_defaultVerifies) is { } verifies) source.SetAt(s_grpcVerifies, verifies);
        foreach ((SchemaNode[] newer, SchemaNode[][] older) in Names)
        {
            if (source.At(newer) is not { } value) continue;
            source.SetAt(newer, null);
            if (value is "") continue;
            foreach (SchemaNode[] path in older) source.SetAt(path, value);
        }
    }
}
