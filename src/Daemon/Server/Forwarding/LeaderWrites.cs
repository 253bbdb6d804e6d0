using System.Runtime.CompilerServices;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Runs the writes that this server handles as the leader. Orders conflicting writes, assigns each write ID to its token, stops late
/// attempts, and adds the <see cref="WriteNotices"/> to the reply. Thread safe.
/// </summary>
internal sealed class LeaderWrites(IServerContext server, LeaderGate gate, WriteFences fences)
{
    /// <summary>A write that has waited this long for its turn fails.</summary>
    private static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The timeout if the caller has left. It is not zero, because a client that has only half-closed looks the same.</summary>
    private static readonly TimeSpan AbandonedTurnTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    /// <summary>For each idempotency key in flight, the completion of its latest attempt.</summary>
    private readonly Dictionary<UInt128, Task> _attempts = [];

    /// <param name="reroute">Receives a write without an ID that Raft rejected before logging it; null to return that error.</param>
    public Func<TRequest, ValueTask<RpcResult<TReply>>> Wrap<TRequest, TReply>(
        ServiceMethod<TRequest, TReply> method, Func<TRequest, ValueTask<RpcResult<TReply>>> write,
        Func<TRequest, ValueTask<RpcResult<TReply>>>? reroute = null)
    {
        if (!method.IsWrite) return write;
        Func<TRequest, ValueTask<RpcResult<TReply>>> ordered = server.WriteOrder is { } order && WriteConflicts.Covers<TRequest>()
            ? request => RunOrderedAsync(order, method.Access.IsOpen, request, write) : write;
        return request => request is IIdentifiedWrite { WriteId: { HasKey: true } id }
            ? RunInTurnAsync(request, id, ordered) : RunAsync(request, ordered, reroute);
    }

    /// <summary>Returns the 64-bit FNV-1a hash of an accessor ID, which is never zero.</summary>
    private static ulong HashAccessor(string accessor)
    {
        ulong hash = 14695981039346656037;
        foreach (char each in accessor) hash = (hash ^ each) * 1099511628211;
        return hash | 1;
    }

    /// <summary>Runs the attempts with one key one after another, so that each can tell whether it is the first.</summary>
    private async ValueTask<RpcResult<TReply>> RunInTurnAsync<TRequest, TReply>(
        TRequest request, WriteId id, Func<TRequest, ValueTask<RpcResult<TReply>>> write)
    {
        var key = new UInt128(id.High, id.Low);
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task? earlier;
        lock (_gate) (earlier, _attempts[key]) = (_attempts.GetValueOrDefault(key), done.Task);
        try
        {
            if (earlier is not null) await earlier;
            bool isReplayed = server.Store.WriteResults.Contains(id);
            RpcResult<TReply> result = await RunAsync(request, write, reroute: null);
            bool isKeyIgnored = server.Store.Current.Level < WriteId.Level;
            WriteNotices notices = result.Meta.Notices with { IsReplayed = isReplayed, IsKeyIgnored = isKeyIgnored };
            return result.Error is null ? result.With(notices) : result;
        }
        finally
        {
            lock (_gate)
            {
                if (_attempts[key] == done.Task) _attempts.Remove(key);
            }

            done.SetResult();
        }
    }

    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<RpcResult<TReply>> RunAsync<TRequest, TReply>(
        TRequest request, Func<TRequest, ValueTask<RpcResult<TReply>>> write, Func<TRequest, ValueTask<RpcResult<TReply>>>? reroute)
    {
        int before = server.Store.Current.Level;
        WriteId? retry = null;
        if (request is IIdentifiedWrite { WriteId: { } id } identified)
        {
            bool hasOwner = before >= WriteId.OwnerLevel && server.Tokens.IsEnabled;
            ulong owner = hasOwner ? HashAccessor(await server.Tokens.GetAccessorAsync(identified.Token)) : 0;
            if (fences.Stops(id)) return RpcResult<TReply>.Fail(RpcErrors.WriteFenced);
            if (owner != id.Owner || id.Nonce != 0) request = (TRequest)identified.WithWriteId(id with { Owner = owner, Nonce = 0 });
            if (id.MayBeApplied && before >= WriteId.Level) retry = id with { Owner = owner };
        }

        RpcResult<TReply> result = await (retry is null ? write(request) : fences.RunRetryAsync(retry, request, write));
        bool isRejected = result.Error is { } error && RetryRule.IsLeaderRejection(error);
        if (isRejected && reroute is not null && request is IIdentifiedWrite { WriteId: null }) return await reroute(request);
        int after = server.Store.Current.Level;
        if (server.Store.WriteResults.AreCrowded) result = result.With(result.Meta.Notices with { DeclinesIds = true });
        return after > before ? result.With(result.Meta.Notices with { RaisedLevel = after }) : result;
    }

    /// <summary>Authorizes and applies a write while no conflicting write is in flight.</summary>
    /// <param name="isOpen">Whether the method accepts a token that cannot be resolved.</param>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<RpcResult<TReply>> RunOrderedAsync<TRequest, TReply>(
        WriteOrder order, bool isOpen, TRequest request, Func<TRequest, ValueTask<RpcResult<TReply>>> write)
    {
        // A lookup in the primary datacenter must not delay other writes. The ACL check resolves the token again, after the wait.
        ResolvedToken? caller = isOpen ? null : await server.Tokens.ResolveAsync(((IDatacenterRequest)request!).Token);
        if (caller?.Error is { } unresolved) return RpcResult<TReply>.Fail(unresolved);
        long start = server.Time.GetTimestamp();
        using WriteOrder.Turn turn = await order.WaitAsync(request!, caller?.Authorizer ?? Authorizer.DenyAll);
        if (!gate.IsCurrent) return RpcResult<TReply>.Fail(RpcErrors.NoLeader);
        TimeSpan timeout = request is OrderedWrite { CallerLeft.IsCancellationRequested: true } ? AbandonedTurnTimeout : TurnTimeout;
        if (server.Time.GetElapsedTime(start) > timeout) return RpcResult<TReply>.Fail(RaftErrors.EnqueueTimeout);
        ValueTask<RpcResult<TReply>> running = write(request);
        turn.MarkStarted();
        return await running;
    }
}
