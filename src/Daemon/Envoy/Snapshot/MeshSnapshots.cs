namespace Consul.Fast.Daemon.Envoy.Snapshot;

/// <summary>Extension methods for <see cref="IMeshSnapshot"/>.</summary>
internal static class MeshSnapshots
{
    /// <summary>Returns whether a source has no value yet, but may get one when the servers respond.</summary>
    public static bool IsLoading<T>(this IMeshSnapshot snapshot, MeshQuery<T> query)
        where T : class => snapshot.Get(query) is null && !snapshot.IsRejected(query);
}
