using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Forwarding;

/// <summary>
/// Runs one round of Raft's read index: requests the leader's commit index, and waits until this server has applied it. Only one round
/// may run at a time, but any thread may read <see cref="MustForward"/>.
/// </summary>
/// <param name="nextApply">Returns a task that completes when the applied index is next updated.</param>
internal sealed class ReadIndexCaller(IServerContext server, LeaderRoute route, RpcPool pool, Func<Task> nextApply, ILogger logger)
{
    /// <summary>A follower that needs longer to apply the leader's commit index forwards its queries until it has applied it.</summary>
    private static readonly TimeSpan s_lagMax = TimeSpan.FromSeconds(1);

    private readonly string _aclSettings = ReadIndex.FormatAclSettings(server.Config);
    private readonly DcSpecificRequest _request = new() { Datacenter = server.Datacenter };
    private volatile Position? _forwardsUntil;

    /// <summary>Whether an earlier round has shown that queries must be forwarded to the current leader.</summary>
    public bool MustForward => _forwardsUntil is { } until && server.Consensus.Status is var status
        && status.Term == until.Term && !status.HasApplied(until.Term, until.Index);

    /// <param name="seen">The version of the route. A later change interrupts the round, because the leader may never reply.</param>
    /// <returns>Null if the round was interrupted.</returns>
    public async ValueTask<ReadVerdict?> RunAsync(ulong seen)
    {
        ulong term = server.Consensus.Status.Term;
        RouteStep step = await route.NextConfirmedAsync(isRead: true);
        if (step.IsHere) return ReadVerdict.Confirmed;
        if (step.IsFinal) return ReadVerdict.Forward;
        if (step.Leader is not { } leader) return ReadVerdict.Fail(step.Error!);
        if (MustForward) return ReadVerdict.Forward;
        if (route.IsLeaderConsul) return ForwardUntil(Position.EndOf(term));

        CancellationToken interruption = route.Changes.GetToken(seen);
        for (Position? missed = null; !interruption.IsCancellationRequested;)
        {
            RpcResponse<RpcResult<ReadIndex>> response = await pool.CallAsync(leader, StatusMethods.ReadIndex.Call, _request, interruption);
            if (response.Outcome == RpcOutcome.Canceled) break;
            // A Consul leader lacks the method, and the route cannot recognize it before it is in the gossip pool.
            if (response.Error is { } error)
                return RpcErrors.IsUnknownMethod(error) ? ForwardUntil(Position.EndOf(term)) : ReadVerdict.Fail(error);
            ReadIndex reply = response.Value.Value;
            if (reply.AclSettings != _aclSettings)
            {
                ForwardingLog.AclSettingsDiffer(logger, _aclSettings, reply.AclSettings);
                return ForwardUntil(Position.EndOf(term));
            }

            // This server lags only if the leader still replies. Otherwise the leader failed before it sent its commit index.
            if (missed is not null && !HasApplied(missed))
            {
                ForwardingLog.FollowerLags(logger, server.Consensus.Status.AppliedIndex, reply.Index);
                return ForwardUntil(new Position(reply.Term, reply.Index));
            }

            var position = new Position(reply.Term, reply.Index);
            // A restored state can still be lost with the leader until its marker is committed.
            if (await CatchUpAsync(position, interruption))
                return server.Store.Current.UnmarkedRestore is null ? ReadVerdict.Confirmed : ReadVerdict.Forward;
            missed = position;
        }

        return null;
    }

    private async ValueTask<bool> CatchUpAsync(Position position, CancellationToken interruption)
    {
        long start = server.Time.GetTimestamp();
        while (!HasApplied(position))
        {
            TimeSpan left = s_lagMax - server.Time.GetElapsedTime(start);
            if (left < TimeSpan.FromMilliseconds(1) || interruption.IsCancellationRequested) return false;
            Task applied = nextApply();
            if (!HasApplied(position)) await applied.WaitAtMostAsync(left, server.Time, interruption);
        }

        return true;
    }

    private bool HasApplied(Position position) => server.Consensus.Status.HasApplied(position.Term, position.Index);

    private ReadVerdict ForwardUntil(Position position)
    {
        _forwardsUntil = position;
        return ReadVerdict.Forward;
    }

    private sealed record Position(ulong Term, ulong Index)
    {
        public static Position EndOf(ulong term) => new(term, ulong.MaxValue);
    }
}

/// <summary>Whether a follower may serve a query from its own state, must forward it, or must fail it.</summary>
internal readonly record struct ReadVerdict(bool IsConfirmed, string? Error)
{
    public static ReadVerdict Confirmed => new(true, null);

    public static ReadVerdict Forward => new(false, null);

    public static ReadVerdict Fail(string error) => new(false, error);
}
