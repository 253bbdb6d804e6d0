using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Server.Restore;

/// <summary>Decides from the live servers of the LAN pool what an empty server with <c>-restore</c> does next.</summary>
/// <param name="expect">The value of <c>bootstrap_expect</c>.</param>
/// <param name="checksum">The checksum of the local snapshot.</param>
internal sealed class RestoreSurvey(int expect, string checksum, IMembership lan, PeersCall getPeers)
{
    public async Task<RestoreStep> RunAsync(CancellationToken cancellation)
    {
        ServerTags[] alive =
        [
            .. lan.Members.Where(static member => member.Status == MemberStatus.Alive)
                .Select(static member => ServerTags.TryRead(member, out ServerTags server) ? server : null).OfType<ServerTags>()
                .OrderBy(static server => server.Name, StringComparer.Ordinal),
        ];
        RaftServer[] voters =
        [
            .. alive.Where(server => server.RestoreChecksum == checksum)
                .Select(static server => new RaftServer(Suffrage.Voter, server.Id, ServerLookup.AddressText(server.Address))),
        ];
        ServerTags[] others = [.. alive.Where(server => server.IsConsulFast && server.Name != lan.Local.Name)];
        RpcResult<IReadOnlyList<string>>[] replies = await Task.WhenAll(others.Select(server => getPeers(server, cancellation).AsTask()));
        RestoreStep? unreachable = null;
        foreach ((ServerTags server, RpcResult<IReadOnlyList<string>> peers) in others.Zip(replies))
        {
            if (peers.Error is { } error) unreachable = new RestoreStep.Wait($"server {server.Name} does not respond: {error}");
            else if (peers.Value.Count > 0 && !IsRestoringWith(server, peers.Value, voters)) return new RestoreStep.Join(server.Name);
        }

        // Clients cannot distinguish two clusters in one pool, and would write to both.
        if (alive.FirstOrDefault(static server => !server.IsConsulFast) is { } old)
            return new RestoreStep.Wait($"Consul server {old.Name} is alive in the gossip pool; stop all old servers");
        return unreachable ?? Count(voters, alive);
    }

    /// <summary>
    /// Returns whether a server has just restored the same state for the same voters. The local server then restores its own copy, so
    /// that the election does not depend on that server staying up.
    /// </summary>
    private bool IsRestoringWith(ServerTags server, IReadOnlyList<string> peers, RaftServer[] voters) =>
        server.RestoreChecksum == checksum && server.Cluster.Length == 0 && expect > 0 && voters.Length >= expect
        && peers.ToHashSet(StringComparer.Ordinal).SetEquals(voters.Select(static voter => voter.Address));

    private RestoreStep Count(RaftServer[] voters, ServerTags[] alive)
    {
        if (expect == 0) return new RestoreStep.Wait("bootstrap_expect is not set, so this server can only join a cluster");
        if (alive.FirstOrDefault(server => server.RestoreChecksum == checksum && server.Expect != expect) is { } conflicting)
            return new RestoreStep.Wait($"server {conflicting.Name} has another bootstrap_expect");
        if (voters.Length >= expect) return new RestoreStep.Bootstrap(new ClusterConfiguration(voters));
        string others = string.Join(", ", alive.Where(server => server.RestoreChecksum != checksum).Select(static server => server.Name));
        return new RestoreStep.Wait(
            $"{voters.Length} of {expect} servers have this snapshot" + (others.Length > 0 ? $"; another snapshot or none: {others}" : ""));
    }
}

/// <summary>The result of a <see cref="RestoreSurvey"/>.</summary>
internal abstract record RestoreStep
{
    /// <summary>Check again later.</summary>
    public sealed record Wait(string Reason) : RestoreStep;

    /// <summary>Start empty, because the named server belongs to a cluster whose leader sends the state.</summary>
    public sealed record Join(string Server) : RestoreStep;

    /// <summary>Start with the snapshot and this configuration.</summary>
    public sealed record Bootstrap(ClusterConfiguration Configuration) : RestoreStep;
}
