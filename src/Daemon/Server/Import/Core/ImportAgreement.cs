using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Storage.Import.Core;

namespace Consul.Fast.Daemon.Server.Import.Core;

/// <summary>
/// Decides which server of a Consul cluster imports its log, and when the others may follow. Gossip only nominates the importer. The vote
/// is the first Raft election of the new cluster: it has exactly Consul's voters, and a server takes part only if the import has every
/// committed entry of its own log. An outdated gossip tag can therefore delay the move, but lose no write. Pure.
/// </summary>
/// <param name="id">The local node ID.</param>
/// <param name="position">The end of the local Consul log, or the position that a returning server has followed.</param>
/// <param name="configuration">The last Raft configuration of that log; null for a returning server, which never imports.</param>
internal sealed class ImportAgreement(string id, ConsulPosition position, ClusterConfiguration? configuration)
{
    private const string IfLost = "If a server is permanently lost, list the others in raft/peers.json on each of them, and restart them. "
        + "Unless they are a quorum, writes may be lost";

    private const string WithoutOutage =
        ". While Consul still has a quorum, you can instead follow \"Migrate without an outage\" in docs/operate/migrate-other-routes.md";

    private readonly RaftServer[] _voters = [.. configuration?.Servers.Where(static server => server.Suffrage == Suffrage.Voter) ?? []];

    private bool IsCandidate => configuration?.IsVoter(id) == true;

    /// <summary>Returns the tag to announce while this server waits.</summary>
    public ImportTag GetTag(IReadOnlyList<ImportPeer> peers)
    {
        if (configuration is null) return new ImportTag(ImportRole.Returning, position);
        if (IsCandidate) return new ImportTag(ImportRole.Candidate, position);
        // A leader that removed itself may have the longest log, but cannot import it. Entries that no voter has are not committed.
        ImportPeer?[] voters = [.. _voters.Select(voter => FindWaiting(peers, voter.Id))];
        ConsulPosition newest = voters.Length == 0 || voters.Contains(null) ? position : voters.Max(static peer => GetPosition(peer!));
        return new ImportTag(ImportRole.Observer, IsNewer(position, newest) ? newest : position);
    }

    /// <param name="peers">The other servers in the LAN pool.</param>
    public ImportStep Decide(IReadOnlyList<ImportPeer> peers)
    {
        ImportPeer[] alive = [.. peers.Where(static peer => peer.IsAlive).OrderBy(static peer => peer.Name, StringComparer.Ordinal)];
        ImportPeer[] members = [.. alive.Where(static peer => peer is { Tag.Role: ImportRole.Member, Cluster.Length: > 0 })];
        if (members.FirstOrDefault(member => MayFollow(member, alive)) is { } followed)
            return new ImportStep.Follow(followed, GetPosition(followed));
        ImportPeer? other = alive.FirstOrDefault(static peer => peer is { Tag: null, Cluster.Length: > 0 });
        // The servers of a returning server's cluster may all have been replaced since the import.
        if (configuration is null && other is not null) return new ImportStep.Follow(other, position);
        if (members.Length > 0) return DescribeOlderImport(members[0]);
        if (configuration is null)
        {
            return new ImportStep.Wait(
                WaitCause.ClusterMissing, "this server has joined an imported cluster, but has none of its data; start that cluster's "
                + "other servers. If none of them has the data, stop all servers, delete consul-import.json and raft-fast on each, and "
                + "start them to import again once the other agents show them as failed");
        }

        return other is null ? Nominate(alive, peers) : new ImportStep.Wait(
            WaitCause.OtherCluster, $"server {other.Name} belongs to a cluster that did not import this data. To join that cluster "
            + "without the data, move the raft directory out of this server's data directory; otherwise stop that cluster");
    }

    /// <summary>Compares two logs as a Raft election does.</summary>
    private static bool IsNewer(ConsulPosition first, ConsulPosition second) =>
        (first.Term, first.Index).CompareTo((second.Term, second.Index)) > 0;

    private static ConsulPosition GetPosition(ImportPeer peer) => peer.Tag!.Value.Position;

    private static ImportPeer? FindWaiting(IReadOnlyList<ImportPeer> peers, string id) =>
        peers.FirstOrDefault(peer => peer.IsWaiting && peer.Id == id);

    private static string ListNames(IEnumerable<ImportPeer> peers) => string.Join(", ", peers.Select(static peer => peer.Name));

    /// <summary>A log that is newer than the import has no further committed entry if a quorum of its voters has followed.</summary>
    private bool MayFollow(ImportPeer member, ImportPeer[] alive) => !IsNewer(position, GetPosition(member))
        || _voters.Count(voter => alive.Any(peer => peer.Id == voter.Id && peer.Cluster == member.Cluster)) > _voters.Length / 2;

    private ImportStep Nominate(ImportPeer[] alive, IReadOnlyList<ImportPeer> peers)
    {
        // Clients cannot distinguish two clusters in one pool, and a Consul server's log may still grow.
        if (Array.FindAll(alive, static peer => peer.IsConsul) is [_, ..] consul)
        {
            string other = consul.All(static peer => peer.IsCompatibleConsul) ? WithoutOutage : "";
            return new ImportStep.Wait(
                WaitCause.ConsulRunning,
                $"Consul is still running on {ListNames(consul)}; replace every server, with its data directory{other}");
        }

        if (alive.FirstOrDefault(static peer => peer.Tag?.Role == ImportRole.Importer) is { } importer)
            return new ImportStep.Wait(WaitCause.OtherImporter, $"server {importer.Name} is importing; if that fails, its log says why");
        if (alive.FirstOrDefault(static peer => peer.Tag?.Role is ImportRole.Member or ImportRole.Returning) is { } earlier)
        {
            return new ImportStep.Wait(
                WaitCause.ClusterMissing, $"server {earlier.Name} has taken part in an import, but no server announces that cluster yet; "
                + "start the other servers, and check that server's log");
        }

        string[] missing =
            [.. _voters.Where(voter => voter.Id != id && FindWaiting(alive, voter.Id) is null).Select(voter => Describe(voter, peers))];
        if (missing.Length > 0)
        {
            return new ImportStep.Wait(
                WaitCause.VoterMissing, $"every voter must start on its data directory; missing: {string.Join(", ", missing)}. {IfLost}");
        }

        ImportPeer? newest = alive.Where(Outranks).MaxBy(GetPosition);
        if (IsCandidate && newest is null) return new ImportStep.Import();
        return new ImportStep.Wait(
            WaitCause.OtherImporter,
            newest is not null ? $"server {newest.Name} has precedence; if no server imports, its log says why"
            : "this server is not a voter in its Consul log, so another server must import; if none does, their logs say why");
    }

    /// <summary>Among equal logs, the one with the newest snapshot has the fewest entries to replay. The ID breaks a tie.</summary>
    private bool Outranks(ImportPeer peer) => peer.Tag switch
    {
        { Role: ImportRole.Candidate, Position: var other } =>
            other == position ? string.CompareOrdinal(peer.Id, id) > 0 : other.CompareTo(position) > 0,
        { Role: ImportRole.Observer, Position: var other } => _voters.Any(voter => voter.Id == peer.Id) && IsNewer(other, position),
        _ => false,
    };

    private static string Describe(RaftServer voter, IReadOnlyList<ImportPeer> peers) =>
        peers.Where(peer => peer.Id == voter.Id).MaxBy(static peer => peer.IsAlive) switch
        {
            null => $"{voter.Id} (last at {voter.Address})",
            { IsAlive: true } peer => $"{peer.Name} (runs without Consul's data)",
            var peer => $"{peer.Name} (stopped)",
        };

    private ImportStep.Wait DescribeOlderImport(ImportPeer member) => new(
        WaitCause.OlderImport,
        $"the cluster of server {member.Name} imported term {GetPosition(member).Term}, index {GetPosition(member).Index}, but this "
        + $"server's log reaches term {position.Term}, index {position.Index}. Start all other servers. If the wait continues, there are "
        + "two histories: see \"Two histories\" in docs/operate/migrate.md");
}
