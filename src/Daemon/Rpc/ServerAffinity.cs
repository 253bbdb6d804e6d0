namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Ties a client agent's read to a server. The first attempt goes to <see cref="Server"/> if that server is known, and every attempt
/// records its server here. A server agent ignores the affinity.
/// </summary>
public sealed class ServerAffinity
{
    public RpcServerAddress? Server { get; set; }
}
