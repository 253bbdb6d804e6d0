namespace Consul.Fast.Daemon.Client.Core;

/// <summary>The servers of a client agent in order of preference, as <see cref="LocalRoute"/> has computed it. Immutable.</summary>
/// <param name="All">The voters; the read replicas if no voter is known.</param>
/// <param name="ForStaleReads">The selected read replica, if there is one, followed by <paramref name="All"/>.</param>
/// <param name="Replica">The selected read replica, or null.</param>
/// <param name="Count">The number of voters and read replicas.</param>
/// <param name="HasReplicas">Whether there is a read replica, selected or not.</param>
internal sealed record ServerOrder(
    RpcServerAddress[] All, RpcServerAddress[] ForStaleReads, RpcServerAddress? Replica, int Count, bool HasReplicas)
{
    public static readonly ServerOrder Empty = new([], [], null, 0, false);
}
