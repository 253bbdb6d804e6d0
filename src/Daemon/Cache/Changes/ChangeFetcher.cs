using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Cache.Changes;

/// <summary>Requests the next part of a change stream from the servers.</summary>
internal static class ChangeFetcher
{
    /// <summary><c>Consul.Fast.Extensions</c> recognizes the start of this text, and then sends blocking queries.</summary>
    public const string NotSupported = "Change streams are not supported by a server that runs Consul or an earlier release; upgrade it";

    /// <summary>Returns whether a retry may succeed without an operator's intervention.</summary>
    public static bool IsTransient(string error) => !RpcErrors.IsAclDenied(error) && error != NotSupported;

    /// <summary>Makes one RPC, and repeats it on the leader if the server is too stale or cannot validate the index.</summary>
    public static async ValueTask<RpcResult<TSet>> FetchAsync<TRequest, TSet>(
        RpcServices services, ServiceMethod<TRequest, TSet> method, TRequest request)
        where TRequest : ChangesRequest
        where TSet : IChangeSet
    {
        request.TracksHistory = true;
        RpcResult<TSet> result = await services.CallAsync(method, request);
        if (result.Error is { } error) return RpcErrors.IsUnknownMethod(error) ? RpcResult<TSet>.Fail(NotSupported) : result;
        bool isTooStale = request.IsTooStale(result.Meta.LastContact);
        if (!isTooStale && !(request.AllowStale && result.Value.Behind)) return result;
        QueryRequest retry = request.CopyWithoutBlocking();
        retry.RequireLeader();
        RpcResult<TSet> confirmed = await FetchAsync(services, method, (TRequest)retry);
        // A stale stream outlasts the loss of the leader.
        return !isTooStale && RpcErrors.IsNoLeader(confirmed.Error ?? "") ? result : confirmed;
    }
}
