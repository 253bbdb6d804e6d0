using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Role;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Dataplanes;

/// <inheritdoc/>
/// <param name="methods">The local handlers. Reads are never forwarded, because no other server would grant their permissions.</param>
internal sealed class ProxyCatalog(IServerContext server, LeaderGate gate, MethodTable methods, StreamBalancer streams) : IProxyCatalog
{
    /// <summary>A watch needs a timeout. When it expires, the instance is only read again.</summary>
    private static readonly TimeSpan s_watchTimeout = TimeSpan.FromHours(1);

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(1);

    private readonly MeshReadAccess _access = new(Authorizer.FromDefaultPolicy(server.Config.Acl.DefaultPolicy));

    public async ValueTask<RpcResult<TReply>> ReadAsync<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
        where TRequest : QueryRequest
    {
        request.AllowStale = true;
        return await gate.AwaitStaleAsync(request.Cancellation) is { } error
            ? RpcResult<TReply>.Fail(error) : await methods.Bind(method, _access)(request);
    }

    public async Task FollowInstanceAsync(string node, string serviceId, Action<RpcResult<NodeService?>> report, CancellationToken stop)
    {
        while (await gate.AwaitStaleAsync(stop) is not null)
        {
            if (!await server.Time.SleepAsync(s_retryInterval, stop)) return;
        }

        while (await ReportAndWaitAsync(node, serviceId, report, stop) != WakeReason.Cancelled) continue;
    }

    public IDisposable? TryAddStream(Action drain) => streams.TryAdd(drain);

    public TimeSpan ReserveUpdate() => streams.ReserveUpdate();

    private ValueTask<WakeReason> ReportAndWaitAsync(
        string node, string serviceId, Action<RpcResult<NodeService?>> report, CancellationToken stop)
    {
        var watches = new WatchSet();
        ClusterState state = server.Store.Current;
        if (state.NodeService(node, serviceId, watches) is { } instance) report(CentralConfigMerge.Apply(state, instance, watches));
        else if (!state.IsReleased) report(RpcResult<NodeService?>.Ok(null));
        return server.Store.Watches.WaitAsync(watches, state.Version, s_watchTimeout, stop);
    }

    /// <summary>Resolves every secret to the permissions of <see cref="ReadAsync"/>.</summary>
    /// <param name="defaultPolicy">Also decides about the connections that match no intention.</param>
    private sealed class MeshReadAccess(Authorizer defaultPolicy) : ITokenResolver
    {
        private readonly ResolvedToken _reader = new() { Authorizer = Authorizer.Create([IdentityRules.ForMeshReads()], defaultPolicy) };

        public bool IsEnabled => true;

        public ValueTask<ResolvedToken> ResolveAsync(string secret) => new(_reader);
    }
}
