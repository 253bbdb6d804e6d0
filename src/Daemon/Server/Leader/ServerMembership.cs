using System.Threading.Channels;
using Consul.Fast.Consensus;
using Consul.Fast.Consensus.Autopilot;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>Force-leaves a failed server from the pool. Returns an error message, or null on success.</summary>
internal delegate Task<string?> ForceLeaveCall(string name);

/// <summary>
/// Makes all of this leader's changes to the Raft configuration. Changes are serialized, so each is based on the result of the previous
/// change. Thread safe.
/// </summary>
/// <param name="admit">Returns null if a server may be added, otherwise the reason for rejecting it.</param>
internal sealed class ServerMembership(
    IConsensus consensus, PoolServers pool, AutopilotPolicies policies, Func<ServerTags, ValueTask<string?>> admit,
    ForceLeaveCall forceLeave, ILogger logger, ILogger autopilotLogger, StateLevelGate? levels = null) : IServerMembership, IDisposable
{
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>The IDs of failed servers that were removed from Raft, but stay in the pool until their sessions have ended.</summary>
    private readonly HashSet<string> _withSessions = new(StringComparer.Ordinal);

    private readonly Channel<bool> _pruneRequests =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    /// <summary>Signals that a server was added, which may make it safe to remove dead servers.</summary>
    public ChannelReader<bool> PruneRequests => _pruneRequests.Reader;

    public bool IsPoolSplit => !PruningRules.KnowsQuorum(Configuration, pool.Read().Select(static server => server.Known.Id));

    private ClusterConfiguration Configuration => consensus.Configuration.Configuration;

    public void Dispose() => _turn.Dispose();

    public async ValueTask<string?> AddAsync(Member member, ServerTags server)
    {
        if (await admit(server) is { } rejection) return rejection;
        if (server.Bootstrap && pool.OtherBootstrapServer(member.Name) is { } other)
        {
            AutopilotLog.TwoBootstrapServers(logger, member.Name, other);
            return null;
        }

        string address = server.Address.ToString();
        await _turn.WaitAsync();
        try
        {
            foreach (RaftServer moved in AdditionRules.FindEarlierMoves(Configuration, server.Id, address, FindAddress))
            {
                AdditionPlan move = AdditionRules.Decide(Configuration, moved.Id, moved.Address);
                if ((move.Error ?? await ReplaceAsync(move.Removals, move.Change!)) is { } unmoved) return unmoved;
            }

            AdditionPlan plan = AdditionRules.Decide(Configuration, server.Id, address);
            if (plan.Error is not null || plan.Change is null) return plan.Error;
            ValueTask<string?> Add() => ReplaceAsync(plan.Removals, plan.Change);
            if (await (levels?.AdmitAsync(server, Add) ?? Add()) is { } error) return error;
        }
        finally
        {
            _turn.Release();
        }

        _pruneRequests.Writer.TryWrite(true);
        return null;
    }

    public ValueTask<string?> RemoveAsync(string name, ServerTags server) => RemoveServerAsync(server.Id);

    /// <summary>Removes a server from the Raft configuration. It is not an error if the server is absent.</summary>
    /// <returns>Null on success, otherwise the error.</returns>
    public async ValueTask<string?> RemoveServerAsync(string id)
    {
        await _turn.WaitAsync();
        try
        {
            return Configuration.Servers.Any(s => s.Id == id) ? await TakeOutAsync(id) : null;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Promotes eligible servers to voters.</summary>
    /// <param name="clock">The current time on the monotonic clock that the state's timestamps use.</param>
    /// <returns>Null on success, otherwise the error.</returns>
    public async ValueTask<string?> PromoteAsync(AutopilotState state, TimeSpan clock)
    {
        if (await policies.GetAsync() is not { } policy) return null;
        if (state.Leader.Length == 0) return "Cannote reconcile Raft server voting rights without a valid autopilot state";
        return await PromoteAsync(PromotionRules.Due(state, policy, clock));
    }

    /// <summary>Promotes the given servers to voters.</summary>
    /// <returns>Null on success, otherwise the error.</returns>
    public async ValueTask<string?> PromoteAsync(IReadOnlyList<ServerState> due)
    {
        if (due.Count == 0) return null;
        await _turn.WaitAsync();
        try
        {
            foreach (KnownServer server in due.Select(static s => s.Server))
            {
                // The server may have been promoted, removed or moved since the state was computed. A promotion would add it back.
                if (!Configuration.Servers.Any(s => s.Id == server.Id && s.Address == server.Address && s.Suffrage != Suffrage.Voter))
                    continue;
                AutopilotLog.Promoting(autopilotLogger, server.Id, server.Address, server.Name);
                if (await PutAsync(new ConfigurationChange(ConfigurationChangeKind.AddVoter, server.Id, server.Address)) is { } error)
                    return $"failed promoting server {server.Id}: {error}";
            }

            return null;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Demotes one voter that has restarted as a read replica, if that is safe.</summary>
    /// <returns>Null on success, otherwise the error.</returns>
    public async ValueTask<string?> DemoteAsync(AutopilotState state, AutopilotPolicy policy)
    {
        await _turn.WaitAsync();
        try
        {
            if (DemotionRules.Next(Configuration, state, policy) is not { } server) return null;
            AutopilotLog.Demoting(autopilotLogger, server.Id, server.Address, server.Name);
            var demotion = new ConfigurationChange(ConfigurationChangeKind.Demote, server.Id);
            return (await consensus.ChangeConfigurationAsync(demotion)).Error is { } error
                ? $"failed demoting server {server.Id}: {error}" : null;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Removes the dead servers that are safe to remove.</summary>
    /// <returns>Null on success, otherwise the error.</returns>
    public async ValueTask<string?> PruneAsync(CancellationToken cancellation)
    {
        if (await policies.GetAsync() is not { CleanupDeadServers: true } policy || IsPoolSplit) return null;
        List<Task> leaving = [];
        await _turn.WaitAsync(cancellation);
        try
        {
            Dictionary<string, KnownServer> known = pool.Read().ToDictionary(static s => s.Known.Id, static s => s.Known);
            leaving.AddRange(TakeServersWithoutSessions(known).Select(ForceLeaveAsync));
            foreach (PruningStep step in PruningRules.Plan(Configuration, known, policy))
            {
                if (await CarryOutAsync(step, policy, leaving) is { } error) return error;
            }
        }
        finally
        {
            _turn.Release();
        }

        // Wait outside the lock: once a server has left, removing it from the configuration takes the same lock.
        await Task.WhenAll(leaving).WaitAsync(cancellation);
        return null;
    }

    /// <summary>Returns the address at which a server is alive, or null.</summary>
    private string? FindAddress(string id) =>
        pool.Read().FirstOrDefault(server => server.Known.Id == id && server.Status == MemberStatus.Alive)?.Known.Address;

    /// <summary>Adds a server after removing the servers that have its address.</summary>
    private async ValueTask<string?> ReplaceAsync(IEnumerable<string> removals, ConfigurationChange change)
    {
        foreach (string id in removals)
        {
            if (await TakeOutAsync(id) is { } failed)
                return $"error removing server {GoText.Quote(id)} with duplicate address {GoText.Quote(change.Address)}: {failed}";
            AutopilotLog.DuplicateRemoved(autopilotLogger, change.Address);
        }

        return await PutAsync(change);
    }

    private async ValueTask<string?> CarryOutAsync(PruningStep step, AutopilotPolicy policy, List<Task> leaving)
    {
        switch (step.Action)
        {
            case PruningAction.ForceLeave when step.Failed is { Status: NodeStatus.Failed } failed && pool.HasSessions(failed.Name):
                AutopilotLog.RemovingFailed(autopilotLogger, failed.Id, failed.Name, failed.Address);
                _withSessions.Add(step.Id);
                return await TakeOutAsync(step.Id);
            case PruningAction.ForceLeave:
                leaving.Add(ForceLeaveAsync(step.Failed!));
                return null;
            case PruningAction.Remove:
                if (!step.HasVote) AutopilotLog.RemovingStale(autopilotLogger, step.Id);
                return await TakeOutAsync(step.Id);
            case PruningAction.KeepForMinQuorum:
                AutopilotLog.RetainedForMinQuorum(autopilotLogger, step.Id, policy.MinQuorum);
                return null;
            default:
                AutopilotLog.RetainedForQuorum(autopilotLogger, step.Id);
                return null;
        }
    }

    private KnownServer[] TakeServersWithoutSessions(Dictionary<string, KnownServer> known)
    {
        _withSessions.RemoveWhere(
            id => known.GetValueOrDefault(id)?.Status != NodeStatus.Failed || Configuration.Servers.Any(server => server.Id == id));
        KnownServer[] due = [.. _withSessions.Select(id => known[id]).Where(server => !pool.HasSessions(server.Name))];
        _withSessions.ExceptWith(due.Select(static server => server.Id));
        return due;
    }

    private async Task ForceLeaveAsync(KnownServer server)
    {
        AutopilotLog.RemovingFailed(autopilotLogger, server.Id, server.Name, server.Address);
        string? error;
        try
        {
            error = await forceLeave(server.Name);
        }
        catch (OperationCanceledException)
        {
            error = PoolErrors.Stopped;
        }

        if (error is not null) AutopilotLog.ForceLeaveFailed(logger, server.Name, server.Id, error);
    }

    private async ValueTask<string?> PutAsync(ConfigurationChange change)
    {
        string? error = (await consensus.ChangeConfigurationAsync(change)).Error;
        if (error is null) return null;
        if (change.Kind == ConfigurationChangeKind.AddVoter)
            AutopilotLog.VoterNotAdded(autopilotLogger, change.ServerId, change.Address, error);
        else
            AutopilotLog.NonVoterNotAdded(autopilotLogger, change.ServerId, change.Address, error);
        return error;
    }

    private async ValueTask<string?> TakeOutAsync(string id)
    {
        AutopilotLog.Removing(autopilotLogger, id);
        string? error = (await consensus.ChangeConfigurationAsync(new ConfigurationChange(ConfigurationChangeKind.Remove, id))).Error;
        if (error is null) AutopilotLog.Removed(autopilotLogger, id);
        else AutopilotLog.NotRemoved(autopilotLogger, id, error);
        return error;
    }
}
