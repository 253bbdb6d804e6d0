using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Role;

/// <summary>What a server provides for the xDS streams of proxies that are registered only in the catalog. Thread safe.</summary>
internal interface IProxyCatalog
{
    /// <summary>
    /// Runs a stale read on this server's state, with permission to read all nodes, services, intentions, trust bundles and mesh
    /// config entries. The request's token and datacenter are ignored, so the caller must authorize the result's recipient.
    /// </summary>
    ValueTask<RpcResult<TReply>> ReadAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest;

    /// <summary>Reports a service instance, merged with its central configuration, and its possible changes until cancelled.</summary>
    /// <param name="report">Receives null while the instance is not registered.</param>
    Task FollowInstanceAsync(string node, string serviceId, Action<RpcResult<NodeService?>> report, CancellationToken stop);

    /// <summary>Counts a stream against this server's limit, until the result is disposed. Null if it is full or stopping.</summary>
    /// <param name="drain">Called at most once, when the stream must move to another server. Must not block.</param>
    IDisposable? TryAddStream(Action drain);

    /// <summary>Reserves a turn for one update of a stream, and returns the time until that turn.</summary>
    TimeSpan ReserveUpdate();
}
