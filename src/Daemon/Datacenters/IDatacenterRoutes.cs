namespace Consul.Fast.Daemon.Datacenters;

/// <summary>The routes from this server to other datacenters. Thread safe; only <see cref="ByDistanceAsync"/> can wait.</summary>
internal interface IDatacenterRoutes
{
    /// <summary>Returns the server to use in another datacenter, or an error. Call it again for each attempt.</summary>
    RouteChoice Next(string datacenter);

    /// <summary>Returns a snapshot of a datacenter's servers, in order of preference.</summary>
    IReadOnlyList<RpcServerAddress> ListServers(string datacenter);

    /// <summary>
    /// Reports that an RPC to a server failed or the server is unreachable. Other servers are preferred from then on, and all servers are
    /// checked soon.
    /// </summary>
    void NotifyFailed(RpcServerAddress server);

    /// <summary>
    /// Reports that a server cannot serve RPCs because it has no leader or is silent. Other servers are preferred from then on.
    /// </summary>
    void NotifyUnable(RpcServerAddress server);

    /// <summary>
    /// Returns all datacenters with a server that has not left: the local datacenter first, then sorted by estimated RTT and by name.
    /// </summary>
    ValueTask<IReadOnlyList<string>> ByDistanceAsync();
}

/// <summary>The destination of an RPC to another datacenter.</summary>
/// <param name="Server">The selected server, or null if there is none.</param>
/// <param name="Servers">How many servers the datacenter has.</param>
/// <param name="Error">Consul's error message if there is no server; otherwise null.</param>
internal readonly record struct RouteChoice(RpcServerAddress? Server, int Servers, string? Error);
