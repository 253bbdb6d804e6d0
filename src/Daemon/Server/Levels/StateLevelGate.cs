using System.Collections.Concurrent;
using System.Globalization;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Keeps content out of the Raft log while a server could not apply it. The leader raises the cluster's state level when
/// <see cref="StateLevelRules"/> allow it, and from then on adds no server of a lower level. Thread safe.
/// </summary>
/// <param name="findServer">Finds a server of this datacenter, live or failed, by Raft ID.</param>
/// <param name="secondaryMembers">Returns the WAN members to which this datacenter's ACL objects and config entries replicate.</param>
internal sealed class StateLevelGate(
    IConsensus consensus, StateStore store, Func<string, ServerTags?> findServer, Func<IEnumerable<Member>> secondaryMembers,
    TimeProvider time, ILogger logger) : IDisposable
{
    /// <summary>Serializes raising the level with adding servers, so that each sees the result of the other.</summary>
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>The names of the features whose omission has been logged.</summary>
    private readonly ConcurrentDictionary<string, bool> _reported = new(StringComparer.Ordinal);

    /// <summary>The last term in which this server has applied all entries of earlier leaders.</summary>
    private ulong _currentTerm;

    /// <summary>How a raise is logged. It is a warning unless the cluster is never upgraded or rolled back.</summary>
    public LogLevel RaiseSeverity { get; init; } = LogLevel.Warning;

    /// <summary>Tests the directory in which a raise is recorded, so that a full disk fails the raise and stalls nothing.</summary>
    public WriteProbe? Disk { get; init; }

    public int Level => store.Current.Level;

    /// <summary>Whether this server has ignored an idempotency key as the leader, and the level is still too low for such keys.</summary>
    public bool IgnoresKeys => Level < WriteId.Level && _reported.ContainsKey(WriteId.Feature.Name);

    public void Dispose() => _turn.Dispose();

    /// <summary>Decides at which level a write is applied. Changes nothing, and completes synchronously if the level suffices.</summary>
    /// <returns>The decision. <see cref="RpcErrors.IsStateLevel(string)"/> matches its error, unless that comes from Raft.</returns>
    public async ValueTask<LevelDecision> DecideAsync(LevelRequest request)
    {
        int level = Level;
        if (request.IsReplicated && FindOldSecondaries(request.Required).ToArray() is { Length: > 0 } secondaries)
            return new LevelDecision(level, Error: OutdatedServers.FormatError(request.Required, secondaries));
        if (request.Required.Max(request.Described).Level <= level && (!request.HasKey || WriteId.Level <= level))
            return new LevelDecision(level);
        return await CatchUpAsync() is { } error ? new LevelDecision(level, Error: error) : CreateRules().Decide(request, ReportOmitted);
    }

    /// <summary>Returns why the level is not raised for a feature that the cluster can do without, or null.</summary>
    public string? CheckOptional(StateFeature feature) => feature.Level <= Level ? null : CreateRules().CheckOptional(feature);

    /// <summary>
    /// Runs a command on a scratch copy of the state, because only a write that succeeds may raise the level. The state includes every
    /// earlier proposal, so a failure is as valid as one from the log. A success is no guarantee: a concurrent write can still make the
    /// command fail after the level was raised for it.
    /// </summary>
    /// <returns>The result if the command fails, otherwise null.</returns>
    public async ValueTask<ProposalResult?> FindFailureAsync(byte[] command, int level)
    {
        if ((await consensus.BarrierAsync()).Error is { } error) return new ProposalResult(0, null, error);
        ClusterState state = store.Current;
        // If another write has raised the level, an earlier attempt of this one may have been recorded.
        if (state.Level >= level) return null;
        return DryRun.Fails(state, command, level, out object? result) ? new ProposalResult(0, result, null) : null;
    }

    /// <summary>Raises the level to that of a feature, unless the cluster has reached it.</summary>
    /// <param name="isExpected">Whether the configuration requests the level, so that it deserves no warning.</param>
    /// <returns>The new level, which is 0 if this call has not raised it, and the error or null.</returns>
    public async ValueTask<(int Level, string? Error)> RaiseAsync(StateFeature feature, RaiseCause cause, bool isExpected = false)
    {
        await _turn.WaitAsync();
        try
        {
            if (feature.Level > Level && await CatchUpAsync() is { } behind) return (0, behind);
            if (feature.Level <= Level) return (0, null);
            StateLevelRules rules = CreateRules();
            int level = rules.ChooseLevel(feature, cause);
            string? error = rules.Check(feature, cause) ?? await CheckDiskAsync()
                ?? await StoreAsync(SystemMetadataEntry.StateLevel, level.ToString(CultureInfo.InvariantCulture));
            if (error is not null) return (0, error);
            ServerLog.StateLevelRaised(logger, isExpected ? LogLevel.Information : RaiseSeverity, level, feature.Name);
            return (level, null);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Adds a server to Raft with the given function, unless it could not apply the log.</summary>
    /// <returns>Null on success, otherwise the error.</returns>
    public async ValueTask<string?> AdmitAsync(ServerTags server, Func<ValueTask<string?>> add)
    {
        await _turn.WaitAsync();
        try
        {
            int level = Level;
            return server.Level >= level ? await StoreAsync(OlderServers.Read(store.Current).WithMembers([server.Level])) ?? await add()
                : $"not adding {server.NameAndVersion} to Raft, because it cannot apply the cluster's state level {level}; upgrade it";
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Records that this release has created the cluster, if it has, and which older servers are members.</summary>
    /// <returns>Null on success, otherwise the error.</returns>
    public async ValueTask<string?> RecordServersAsync()
    {
        await _turn.WaitAsync();
        try
        {
            ClusterState state = store.Current;
            bool isCreated = OlderServers.IsUninitialized(state) && state.SystemMetadata(SystemMetadataEntry.CreatedAtLevel, null) is null;
            string supported = StateFeature.SupportedLevel.ToString(CultureInfo.InvariantCulture);
            if (isCreated && await StoreAsync(SystemMetadataEntry.CreatedAtLevel, supported) is { } error) return error;
            return await StoreAsync(CreateRules().UpdateOlderServers());
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Waits until the state is current. A new leader may not have applied an earlier raise yet.</summary>
    private async ValueTask<string?> CatchUpAsync()
    {
        ulong term = consensus.Status.Term;
        if (Volatile.Read(ref _currentTerm) == term) return null;
        string? error = (await consensus.BarrierAsync()).Error;
        if (error is null) Volatile.Write(ref _currentTerm, term);
        return error;
    }

    private async ValueTask<string?> CheckDiskAsync() => Disk is not null && await Disk.FindErrorAsync() is { } error
        ? $"cannot raise the state level, because the leader's data directory cannot be written: {error}" : null;

    private StateLevelRules CreateRules() => new(
        store.Current, [.. consensus.Configuration.Configuration.Servers.Select(member => (member.Address, findServer(member.Id)))],
        time.GetUtcNow());

    private void ReportOmitted(StateFeature feature, string reason)
    {
        if (!_reported.TryAdd(feature.Name, true)) return;
        if (feature == WriteId.Feature) ServerLog.KeysIgnored(logger, reason);
        else ServerLog.FieldsTrimmed(logger, reason);
    }

    private ValueTask<string?> StoreAsync(OlderServers record) =>
        record.Format() is var text && text != (store.Current.SystemMetadata(SystemMetadataEntry.OlderServers, watches: null) ?? "")
            ? StoreAsync(SystemMetadataEntry.OlderServers, text) : default;

    private async ValueTask<string?> StoreAsync(string key, string value) => ProposalError.Describe(
        await new CommandProposer(consensus).ProposeAsync(
            new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = new SystemMetadataEntry(key, value) }));

    private IEnumerable<string> FindOldSecondaries(StateFeature feature)
    {
        foreach (Member member in secondaryMembers())
        {
            if (member.Status != MemberStatus.Left && ServerTags.TryRead(member, out ServerTags server) && !server.Accepts(feature))
                yield return server.NameAndVersion;
        }
    }
}
