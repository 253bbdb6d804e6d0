using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Compatibility;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server.Admission;
using Consul.Fast.Daemon.Server.Import.Core;
using Consul.Fast.Daemon.Server.Restore;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Storage.Import;
using Consul.Fast.Storage.Import.Core;

namespace Consul.Fast.Daemon.Server.Import;

/// <summary>
/// Runs the <see cref="ImportAgreement"/> on a server that starts on Consul's data directory. The server is fenced, and Raft does not
/// start, until it has imported its own log or follows another server's import. The wait has no limit. Started once, disposed once.
/// </summary>
internal sealed class ClusterImport(ServerContext server) : IAsyncDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(100);

    private readonly BackgroundTask _task = new("import of Consul's data", server.Time, server.Logger);
    private readonly ConsulPosition? _recordedOrigin = ReadOrigin(server.Config);
    private Action<ImportTag> _announce = static _ => { };
    private ImportAgreement? _agreement;
    private volatile bool _hasJoined;
    private bool _isImporter;

    /// <summary>The local replay, while this server may still import it.</summary>
    private ConsulImport? _replay;

    /// <summary>Carries out the decision. It is final, so that after a failed write only this is repeated.</summary>
    private Func<Task<ConsulPosition>>? _commit;

    /// <summary>Whether this class starts Raft. Valid after <see cref="OpenAsync"/>.</summary>
    public bool StartsRaft => _agreement is not null;

    /// <summary>Whether this server is fenced, because it has neither imported nor followed yet.</summary>
    public bool IsWaiting => StartsRaft && !_hasJoined;

    private AgentConfig Config => server.Config;

    private ClusterIdentity Cluster => server.Agent.Cluster;

    /// <summary>Call before <see cref="OpenAsync"/>.</summary>
    public void AnnounceIn(GossipPools pools) => _announce = tag => pools.SetTag(ImportTag.Key, tag.ToString());

    /// <summary>Replays Consul's log if its import is pending. A sole voter imports immediately. Call before a port opens.</summary>
    /// <exception cref="ConfigException">The data cannot be imported.</exception>
    public async Task OpenAsync(CancellationToken cancellation)
    {
        _replay = await ConsulImport.OpenAsync(Config, server.Raft.Storage, server.Logger, cancellation);
        if (_replay is { } replay)
        {
            if (Config.Server.ReadReplica && replay.Servers.IsVoter(Config.Node.Id))
                throw ImportCheck.Reject(Config.Node.DataDir, "this server is one of Consul's voters", "Set read_replica after the import");
            if (replay.Servers.ListVoterIds() is [var voter] && voter == Config.Node.Id)
            {
                await replay.StoreAloneAsync();
                AnnounceMembership(replay.Position);
                return;
            }

            _agreement = new ImportAgreement(Config.Node.Id, replay.Position, replay.Servers);
        }
        else if (_recordedOrigin is { } origin)
        {
            if (server.Raft.Storage.HasData) AnnounceMembership(origin);
            else if (server.Raft.Storage.AwaitsImport) _agreement = new ImportAgreement(Config.Node.Id, origin, configuration: null);
        }

        if (_agreement is null) return;
        _announce(_agreement.GetTag([]));
        Fence("it has just started");
    }

    /// <summary>Call once the LAN pool has started.</summary>
    public void Start()
    {
        if (_agreement is { } agreement) _task.StartOnThreadPool(stop => RunAsync(agreement, stop));
    }

    public async ValueTask DisposeAsync()
    {
        await _task.StopAsync();
        _replay?.Dispose();
    }

    private static ConsulPosition? ReadOrigin(AgentConfig config) =>
        ServerStorage.IsOnDisk(config) && ImportRecord.Read(config.Node.DataDir) is { } record
            ? new ConsulPosition(record.OriginTerm, record.OriginIndex, SnapshotIndex: 0) : null;

    private async Task RunAsync(ImportAgreement agreement, CancellationToken stop)
    {
        _commit ??= await AgreeAsync(agreement, stop);
        ConsulPosition origin;
        try
        {
            origin = await _commit();
            _commit = () => Task.FromResult(origin);
            AnnounceMembership(origin);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            Fence($"it cannot write its data directory, and keeps trying: {ex.Message}");
            throw;
        }

        server.Raft.Fence.SetImportWait(null);
        // The cluster is down until the election, which only the importer can win.
        await server.Raft.Node.StartAsync(bootstrap: null, campaignsEarly: _isImporter, ConsulImport.GetInitialTerm(origin));
    }

    private async Task<Func<Task<ConsulPosition>>> AgreeAsync(ImportAgreement agreement, CancellationToken stop)
    {
        string logged = "";
        while (true)
        {
            (ServerTags Tags, ImportPeer Peer)[] others = [.. ListOthers()];
            ImportPeer[] peers = [.. others.Select(static other => other.Peer)];
            _announce(agreement.GetTag(peers));
            switch (agreement.Decide(peers))
            {
                case ImportStep.Import:
                    _isImporter = true;
                    ServerTags[] present = [.. others.Where(static other => other.Peer.IsWaiting).Select(static other => other.Tags)];
                    return () => ImportAsync(_replay!, present);
                case ImportStep.Follow follow:
                    return () => FollowAsync(follow);
                case ImportStep.Wait wait when wait.Reason != logged:
                    RestoreLog.Waiting(server.Logger, "import Consul's data", logged = wait.Reason);
                    Fence(wait.Reason);
                    break;
            }

            await Task.Delay(s_interval, server.Time, stop);
        }
    }

    /// <summary>Includes the servers of every cluster, because two imports may compete, but not those that a recovery abandoned.</summary>
    private IEnumerable<(ServerTags Tags, ImportPeer Peer)> ListOthers()
    {
        foreach (Member member in server.Agent.Lan.AllMembers.Servers)
        {
            if (!ServerTags.TryRead(member, out ServerTags tags) || tags.Id == Config.Node.Id) continue;
            bool isAlive = member.Status == MemberStatus.Alive && !Cluster.Known.IsSuperseded(tags.Cluster);
            bool isConsul = !tags.IsConsulFast;
            var peer = new ImportPeer(tags.Id, tags.Name, isAlive, isConsul, tags.Import, tags.Cluster);
            yield return (tags, peer with { IsCompatibleConsul = isConsul && NewerConsul.Check(tags) is null });
        }
    }

    /// <param name="present">
    /// The other waiting servers, with their current addresses. Those that Consul did not count as voters start as non-voters, because
    /// their votes would say nothing about Consul's log.
    /// </param>
    private async Task<ConsulPosition> ImportAsync(ConsulImport replay, ServerTags[] present)
    {
        _announce(new ImportTag(ImportRole.Importer, replay.Position));
        Fence("it is storing the state");
        RaftServer[] servers =
        [
            new(Suffrage.Voter, Config.Node.Id, Config.Addresses.RpcAdvertise.ToString()),
            .. present.DistinctBy(static other => other.Id)
                .Select(other => new RaftServer(
                    replay.Servers.IsVoter(other.Id) ? Suffrage.Voter : Suffrage.NonVoter, other.Id,
                    ServerLookup.AddressText(other.Address))),
        ];
        int level = present.Select(static other => Math.Min(other.Level, other.LevelCap ?? int.MaxValue)).Append(replay.HighestLevel).Min();
        // The ID is durable before the state, so that no follower can ever receive a state without it.
        await AdoptClusterAsync(Cluster.Id.Length > 0 ? Cluster.Id : ClusterId.Create());
        await replay.StoreAsync(new ClusterConfiguration(servers), level);
        return replay.Position;
    }

    private async Task<ConsulPosition> FollowAsync(ImportStep.Follow follow)
    {
        if (_replay is { } replay) await replay.FollowAsync(follow.Server.Id, follow.Origin);
        // With an ID, this empty server votes neither for another import nor for a Consul server that returns.
        await AdoptClusterAsync(follow.Server.Cluster);
        AgreementLog.Following(server.Logger, follow.Server.Name, follow.Origin.Term, follow.Origin.Index);
        return follow.Origin;
    }

    private async Task AdoptClusterAsync(string id)
    {
        if (await Cluster.ReplaceAsync(id) is { } error) throw new IOException(error);
    }

    private void AnnounceMembership(ConsulPosition origin)
    {
        _replay?.Dispose();
        (_replay, _hasJoined) = (null, true);
        _announce(new ImportTag(ImportRole.Member, origin with { SnapshotIndex = 0 }));
    }

    private void Fence(string reason) => server.Raft.Fence.SetImportWait($"{ImportTag.WaitingText}: {reason}");
}
