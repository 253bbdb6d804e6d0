using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Cache;

/// <summary>A read whose answers the agent may keep.</summary>
/// <param name="keyOf">From the type's name, the datacenter that is asked, and the request.</param>
internal sealed class CacheType<TRequest, TReply>(
    CacheRules rules, ServiceMethod<TRequest, TReply> method, Func<string, string, TRequest, CacheKey> keyOf)
    where TRequest : QueryRequest
{
    public CacheRules Rules => rules;

    public ServiceMethod<TRequest, TReply> Method => method;

    /// <param name="ownDatacenter">Meant by requests that name none.</param>
    public CacheKey KeyOf(TRequest request, string ownDatacenter) =>
        keyOf(rules.Name, request.Datacenter.Length == 0 ? ownDatacenter : request.Datacenter, request);
}
