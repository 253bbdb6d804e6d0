using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Pools;

namespace Consul.Fast.Daemon.Cli.Migrate;

/// <summary>How far a datacenter has moved from Consul, and what to do next.</summary>
/// <param name="raftRoles">The Raft role of each server by node ID; null if the Raft configuration is unavailable.</param>
internal sealed class MigrationProgress(IEnumerable<ClusterMember> members, IReadOnlyDictionary<string, string>? raftRoles)
{
    public const string Leader = "leader";
    public const string Voter = "voter";
    public const string NonVoter = "non-voter";

    private static readonly Version s_oldestSupported = new(1, 8, 0);
    private static readonly Version s_firstUnsupported = new(1, 11, 0);

    /// <summary>All members, servers first.</summary>
    public IReadOnlyList<ClusterMember> Members { get; } =
        [.. members.OrderByDescending(static member => member.IsServer).ThenBy(static member => member.Name, StringComparer.Ordinal)];

    /// <summary>Whether every agent that has not left runs Consul.Fast.</summary>
    public bool IsComplete => Current.All(static member => member.IsConsulFast);

    private IEnumerable<ClusterMember> Current => Members.Where(static member => !member.HasLeft);

    private IEnumerable<ClusterMember> Servers => Current.Where(static member => member.IsServer);

    /// <summary>Returns a server's Raft role. Returns an empty string for a client, or if the Raft configuration is unavailable.</summary>
    public string GetRaftRole(ClusterMember member) =>
        member.IsServer && raftRoles is not null ? raftRoles.GetValueOrDefault(member.Id, "none") : "";

    public string Summarize() =>
        $"{CountMoved(Servers)} servers, {CountMoved(Current.Where(static member => !member.IsServer))} clients";

    public string SuggestNextStep()
    {
        if (Servers.FirstOrDefault(IsUnsupported) is { } unsupported)
        {
            return $"{unsupported.Name} runs Consul {unsupported.Version}, but only servers of Consul 1.8 to 1.10 can be replaced one "
                + "by one. Move this cluster with a snapshot.";
        }

        if (Servers.FirstOrDefault(static server => !server.IsAlive) is { } down)
            return $"Wait: the server {down.Name} is {down.Status}. Bring it back before you stop another server.";
        if (Servers.FirstOrDefault(server => GetRaftRole(server) is not (Leader or Voter or "")) is { } joining)
            return $"Wait until {joining.Name} is a voter.";
        if (IsComplete) return "Nothing; every agent runs Consul.Fast.";
        if (Current.FirstOrDefault(static member => member is { IsServer: false, IsConsulFast: false }) is { } client)
            return $"Move the client {client.Name}. Run \"consul-fast migrate check\" on its host first.";
        return SuggestServer();
    }

    private string SuggestServer()
    {
        // A server that has left is probably the one being moved.
        if (Members.FirstOrDefault(static member => member is { IsServer: true, HasLeft: true }) is { } left)
            return $"Start the server {left.Name} again, or remove it permanently with \"force-leave -prune\", before you stop another.";
        if (Servers.Count() == 1) return "The only server moves with a snapshot: save one, replace the server, and restore it.";
        if (raftRoles is null || !raftRoles.Values.Contains(Leader))
            return "Make sure that there is a leader and all servers are voters, then move one server. Move the leader last.";
        ClusterMember next = Servers.Where(static server => !server.IsConsulFast).MinBy(server => GetRaftRole(server) == Leader)!;
        return $"Move the server {next.Name}. Run \"consul-fast migrate check\" on its host first.";
    }

    private static bool IsUnsupported(ClusterMember server) =>
        !server.IsConsulFast && BuildVersion.TryFind(server.Version, out string found)
        && (!BuildVersion.IsAtLeast(found, s_oldestSupported) || BuildVersion.IsAtLeast(found, s_firstUnsupported));

    private static string CountMoved(IEnumerable<ClusterMember> group) =>
        $"{group.Count(static member => member.IsConsulFast)} of {group.Count()}";
}
