namespace Consul.Fast.Consensus.Core;

/// <summary>Recovery from quorum loss without a restart.</summary>
internal sealed partial class RaftCore
{
    /// <summary>
    /// Makes this server the only voter at an operator's request, keeping its whole log, committed or not. The caller must ensure that the
    /// other servers are gone or no longer accept entries from this server's history.
    /// </summary>
    /// <returns>Null if this server started an election, which it wins alone; otherwise the error message.</returns>
    public string? ForceNewCluster(TimeSpan now)
    {
        if (Role == RaftRole.Shutdown) return RaftErrors.Shutdown;
        if (Role == RaftRole.Leader || HearsLeader(now, "")) return RaftErrors.HasLeader;
        if (_settings.IsReadReplica) return "a read replica cannot become the leader";
        if (LastIndex == 0) return "there is no Raft data to recover from";
        if (_install is not null || _held) return "a snapshot is being restored";
        _isDiverged = false;
        // Use a new term, so that no other server can have a different entry with the same index and term.
        BecomeFollower(now, Term + 1);
        ClusterConfiguration alone = new([new RaftServer(Suffrage.Voter, _settings.ServerId, _settings.ServerAddress)]);
        AppendOwn(now, EntryType.Configuration, ConfigurationCodec.Encode(alone), default, new ConfigurationPoint(alone, LastIndex + 1));
        OnConfigurationChanged();
        Campaign(now, transfer: false);
        return null;
    }
}
