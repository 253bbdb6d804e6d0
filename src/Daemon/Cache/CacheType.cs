using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Cache;

/// <summary>A read RPC whose results the agent may cache.</summary>
/// <param name="getKey">Builds the cache key from the type name, the target datacenter and the request.</param>
internal sealed class CacheType<TRequest, TReply>(
    CacheRules rules, ServiceMethod<TRequest, TReply> method, Func<string, string, TRequest, CacheKey> getKey)
    where TRequest : QueryRequest
{
    public CacheRules Rules => rules;

    public ServiceMethod<TRequest, TReply> Method => method;

    /// <summary>Returns whether an error means that the requested object was deleted, so that its result must be evicted.</summary>
    public Func<string, bool> IsDeleted { get; init; } = static _ => false;

    /// <param name="ownDatacenter">The datacenter for requests that do not specify one.</param>
    public CacheKey GetKey(TRequest request, string ownDatacenter) =>
        getKey(rules.Name, request.Datacenter.Length == 0 ? ownDatacenter : request.Datacenter, request) with { Peer = request.PeerName };
}
