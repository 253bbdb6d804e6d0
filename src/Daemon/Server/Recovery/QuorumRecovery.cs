using System.Net;
using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Core;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Recovery;

/// <summary>
/// Recovers a cluster that has permanently lost quorum. The survivor with the newest log becomes a single-server cluster, then adds the
/// other survivors back. The cluster gets a new ID, so that abandoned servers cannot rejoin if they return. Thread safe.
/// </summary>
/// <param name="forceNewCluster">Makes this server the only member of the Raft configuration.</param>
internal sealed class QuorumRecovery(
    IServerContext server, ServerSurvey survey, Func<ValueTask<string?>> forceNewCluster, ClusterIdentity cluster, IGossipPool lan,
    ILogger logger)
{
    /// <summary>The timeout for each step. Allows for a slow disk and for gossip to propagate.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(50);

    private bool HasLeader => server.Consensus.Status.LeaderAddress.Length > 0;

    public void AddTo(MethodTable table) => table
        .Serve(OperatorMethods.RaftRecover, RecoverAsync)
        .Serve(OperatorMethods.RaftForceNewCluster, ForceNewClusterAsync);

    /// <summary>Returns null if the given servers can be abandoned, otherwise an error message.</summary>
    /// <param name="members">The servers in the Raft configuration.</param>
    /// <param name="abandoned">The IDs of the servers to abandon.</param>
    internal static string? FindError(IReadOnlyList<ServerCondition> members, IReadOnlyList<string> abandoned)
    {
        if (members.FirstOrDefault(static each => each.Report.Leader.Length > 0) is { } following)
            return $"nothing to recover: {GetName(following)} reports a leader at {following.Report.Leader}";
        // A server with a superseded cluster ID is fenced and does not vote. An interrupted recovery can leave survivors in that state.
        int voters = members.Count(static each => each.Voter);
        ServerCondition[] present = [.. members.Where(static each => each is { Voter: true, Answers: true, Report.GivenUp: false })];
        if (ElectionRule.IsWon(voters, present.Length, present.Count(static each => !each.Unproven)))
            return $"{present.Length} of {voters} servers are reachable and will elect a leader without recovery";
        if (members.Count == 0) return "this server has no Raft data, and reaches no server that has";
        // A server without data cannot resolve the token. It has nothing to contribute, and joins the recovered cluster as a new server.
        if (members.FirstOrDefault(static each => each is { Answers: true, Unproven: false, Error.Length: > 0 }) is { } strange)
            return $"{GetName(strange)} is reachable but cannot take part in the recovery: {strange.Error}";
        if (members.FirstOrDefault(static each => !each.Answers && each.Status == "alive") is { } silent)
        {
            return $"{GetName(silent)} is alive in the gossip pool but does not respond ({silent.Error}): "
                + "stop it, and wait until it is marked as failed";
        }

        string[] lost = [.. members.Where(static each => !each.Answers).Select(static each => each.Id)];
        return lost.ToHashSet(StringComparer.Ordinal).SetEquals(abandoned) ? null
            : "the servers to give up must be exactly the unreachable servers: "
                + string.Join(", ", members.Where(static each => !each.Answers).Select(static each => $"{GetName(each)} ({each.Id})"));
    }

    /// <summary>Returns the survivor with the newest log, which contains every entry that any survivor knows to be committed.</summary>
    internal static ServerCondition Newest(IEnumerable<ServerCondition> members) => members
        .Where(static each => each is { Answers: true, Error: "" })
        .OrderByDescending(static each => each.Report.LastTerm).ThenByDescending(static each => each.Report.LastIndex)
        .ThenBy(static each => each.ReadReplica).ThenBy(static each => each.Id, StringComparer.Ordinal).First();

    private async ValueTask<RpcResult<string>> RecoverAsync(RaftRecoverRequest request)
    {
        IReadOnlyList<ServerCondition> all = await survey.QueryAsync(request.Token, CancellationToken.None);
        ServerCondition[] members = [.. all.Where(static each => each.InRaft)];
        if (FindError(members, request.GivenUp) is { } rejection) return RpcResult<string>.Fail(rejection);
        if (FindSuccessor(members) is { } successor)
            return RpcResult<string>.Fail($"the cluster has already been recovered, and its server {successor.Name} is alive");
        ServerCondition first = Newest(members);
        if (first.ReadReplica)
        {
            return RpcResult<string>.Fail(
                $"the read replica {GetName(first)} has the newest log: restart it without read_replica, and run the recovery again");
        }

        RecoveryLog.Recovering(logger, string.Join(", ", members.Where(static each => !each.Answers).Select(GetName)));
        var force = new RaftForceNewClusterRequest { Cluster = cluster.CreateSuccessorId(), Token = request.Token };
        foreach (ServerCondition other in all.Where(each => each.Answers && each.Error.Length == 0 && each.Id != first.Id))
        {
            if (await SendRecoveryAsync(other, force) is { } problem)
                return RpcResult<string>.Fail($"{GetName(other)} failed to recover: {problem}");
        }

        return await SendRecoveryAsync(first, force with { Lead = true }) is { } error
            ? RpcResult<string>.Fail($"{GetName(first)} failed to recover: {error}") : RpcResult<string>.Ok(GetName(first));
    }

    /// <summary>Finds a live server that joined after an earlier recovery, and that this recovery would silently abandon.</summary>
    private ServerTags? FindSuccessor(ServerCondition[] members) => survey.LiveServers()
        .FirstOrDefault(other => ClusterId.Supersedes(other.Cluster, cluster.Id) && members.All(member => member.Id != other.Id));

    private async Task<string?> SendRecoveryAsync(ServerCondition target, RaftForceNewClusterRequest request)
    {
        if (target.Node == server.NodeName) return (await ForceNewClusterAsync(request)).Error;
        using var deadline = new CancellationTokenSource(s_timeout * 3, server.Time);
        return await survey.CallAsync(OperatorMethods.RaftForceNewCluster, target, request, deadline.Token);
    }

    private async ValueTask<RpcResult<bool>> ForceNewClusterAsync(RaftForceNewClusterRequest request)
    {
        if (!ClusterId.IsValid(request.Cluster)) return RpcResult<bool>.Fail("the cluster ID is not a UUID");
        if (request.Lead)
        {
            await SyncWithOtherServersAsync();
            await UntilAsync(() => HasLeader || !OtherServers().Any());
        }

        if (HasLeader) return RpcResult<bool>.Fail(RaftErrors.HasLeader);
        // The new ID cannot be rolled back, because other agents persist it as soon as they see it.
        if (await cluster.ReplaceAsync(request.Cluster) is { } writeError) return RpcResult<bool>.Fail(writeError);
        if (!request.Lead) return RpcResult<bool>.Ok(true);
        if (await forceNewCluster() is { } error) return RpcResult<bool>.Fail($"{error}; run the recovery again");
        if (!await UntilAsync(() => server.ConsistentReadReady)) return RpcResult<bool>.Fail("not the leader yet; check its log");
        await SyncWithOtherServersAsync();
        RecoveryLog.Recovered(logger, server.NodeName);
        return RpcResult<bool>.Ok(true);
    }

    /// <summary>
    /// Returns the other live servers that appear to have this server's cluster ID. The other survivors change their ID first. If this
    /// server became the leader before seeing that change, it would treat them as foreign and deregister them.
    /// </summary>
    private IEnumerable<Member> OtherServers() => lan.Members.Servers.Where(member =>
        member.Status == MemberStatus.Alive && member.Name != server.NodeName && member.Tag(ServerTags.ClusterTag).Length > 0);

    /// <summary>
    /// Exchanges the full gossip state with the other survivors. Most gossip goes to the lost servers, so the broadcast of a new cluster
    /// ID often misses a survivor. If this fails, the periodic exchange delivers the ID later.
    /// </summary>
    private async Task SyncWithOtherServersAsync()
    {
        JoinAddress[] others = [.. OtherServers().Select(static member => new JoinAddress(new IPEndPoint(member.Address, member.Port)))];
        if (others.Length > 0) await lan.JoinAsync(others);
    }

    private async Task<bool> UntilAsync(Func<bool> condition)
    {
        long start = server.Time.GetTimestamp();
        while (!condition())
        {
            if (server.Time.GetElapsedTime(start) > s_timeout) return false;
            await Task.Delay(s_retryInterval, server.Time);
        }

        return true;
    }

    private static string GetName(ServerCondition each) => each.Node.Length > 0 ? each.Node : each.Id;
}
