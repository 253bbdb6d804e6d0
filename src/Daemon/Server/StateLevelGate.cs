using System.Globalization;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// Keeps content out of the Raft log while a server could not apply it. The leader raises the cluster's state level with the first write
/// that needs it, and from then on adds no server of a lower level. Thread safe.
/// </summary>
/// <param name="findServer">Finds a server of this datacenter, live or failed, by Raft ID.</param>
/// <param name="secondaryMembers">Returns the WAN members to which this datacenter's ACL objects and config entries replicate.</param>
internal sealed class StateLevelGate(
    IConsensus consensus, StateStore store, Func<string, ServerTags?> findServer, Func<IEnumerable<Member>> secondaryMembers,
    ILogger logger) : IDisposable
{
    /// <summary>Serializes raising the level with adding servers, so that each sees the result of the other.</summary>
    private readonly SemaphoreSlim _turn = new(1, 1);
    private int _hasWarned;

    public int Level => store.Current.Level;

    public void Dispose() => _turn.Dispose();

    /// <summary>Ensures that the cluster has the feature's level, and raises the level if necessary.</summary>
    /// <param name="isReplicated">Whether secondary datacenters replicate the content.</param>
    /// <returns>Null on success, otherwise the error. <see cref="RpcErrors.IsStateLevel"/> matches it if a server is too old.</returns>
    public async ValueTask<string?> RequireAsync(StateFeature feature, bool isReplicated)
    {
        string[] secondaries = isReplicated ? [.. FindOldSecondaries(feature.Level)] : [];
        if (feature.Level <= Level) return secondaries.Length == 0 ? null : OutdatedServers.FormatError(feature, secondaries);
        await _turn.WaitAsync();
        try
        {
            bool isRaised = feature.Level <= Level;
            string[] blocking = isRaised ? secondaries : [.. FindOldServers(feature.Level), .. secondaries];
            if (blocking.Length > 0) return OutdatedServers.FormatError(feature, blocking);
            return isRaised ? null : await RaiseAsync(feature);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Adds a server to Raft with the given function, unless the server's level is too low.</summary>
    /// <returns>Null on success, otherwise the error.</returns>
    public async ValueTask<string?> AdmitAsync(ServerTags server, Func<ValueTask<string?>> add)
    {
        await _turn.WaitAsync();
        try
        {
            int level = Level;
            return server.Level >= level ? await add()
                : $"not adding {server.NameAndVersion} to Raft, because it cannot apply the cluster's state level {level}; upgrade it";
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Logs, once, that describing fields are left out of writes.</summary>
    /// <param name="cause">The error of <see cref="RequireAsync"/>.</param>
    public void ReportTrimmed(string cause)
    {
        if (Interlocked.Exchange(ref _hasWarned, 1) == 0) ServerLog.FieldsTrimmed(logger, cause);
    }

    private async ValueTask<string?> RaiseAsync(StateFeature feature)
    {
        // A new leader may not have applied an earlier raise yet, and must not overwrite a higher level.
        if (feature.Level < StateFeature.SupportedLevel)
        {
            if ((await consensus.BarrierAsync()).Error is { } failed) return failed;
            if (feature.Level <= Level) return null;
        }

        var raise = new SystemMetadataRequest
        {
            Op = SystemMetadataRequest.Upsert,
            Entry = new SystemMetadataEntry(SystemMetadataEntry.StateLevel, feature.Level.ToString(CultureInfo.InvariantCulture)),
        };
        string? error = ProposalError.Of(await new CommandProposer(consensus).ProposeAsync(raise));
        if (error is null) ServerLog.StateLevelRaised(logger, feature.Level, feature.Name);
        return error;
    }

    /// <summary>Checks the whole Raft configuration: a non-voter or a failed server may apply the log later.</summary>
    private IEnumerable<string> FindOldServers(int level) =>
        from member in consensus.Configuration.Configuration.Servers
        let server = findServer(member.Id)
        where server is null || server.Level < level
        select server?.NameAndVersion ?? $"{member.Address} (unknown version)";

    private IEnumerable<string> FindOldSecondaries(int level)
    {
        foreach (Member member in secondaryMembers())
        {
            if (member.Status != MemberStatus.Left && ServerTags.TryRead(member, out ServerTags server) && !server.Accepts(level))
                yield return server.NameAndVersion;
        }
    }
}
