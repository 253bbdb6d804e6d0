using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Server.Restore;

/// <summary>Decides from the live servers of the LAN pool what a <see cref="DeferredBootstrap"/> does next.</summary>
/// <param name="expect">The value of <c>bootstrap_expect</c>.</param>
/// <param name="checksum">The checksum of the local snapshot; empty if there is none.</param>
/// <param name="alone">The initial configuration of a server in bootstrap mode; otherwise null.</param>
internal sealed class BootstrapSurvey(int expect, string checksum, IMembership lan, PeersCall getPeers, ClusterConfiguration? alone)
{
    public async Task<BootstrapStep> RunAsync(CancellationToken cancellation)
    {
        ServerTags[] alive =
        [
            .. lan.Members.Servers.Where(static member => member.Status == MemberStatus.Alive)
                .Select(static member => ServerTags.TryRead(member, out ServerTags server) ? server : null).OfType<ServerTags>()
                .OrderBy(static server => server.Name, StringComparer.Ordinal),
        ];
        RaftServer[] voters =
        [
            .. alive.Where(server => server.RestoreChecksum == checksum)
                .Select(static server => new RaftServer(Suffrage.Voter, server.Id, ServerLookup.AddressText(server.Address))),
        ];
        // A restore replaces Consul servers, whereas a server without a snapshot joins them.
        ServerTags[] replaced = [.. alive.Where(server => checksum.Length > 0 && !server.IsConsulFast)];
        ServerTags[] others = [.. alive.Except(replaced).Where(server => server.Name != lan.Local.Name)];
        RpcResult<IReadOnlyList<string>>[] replies = await Task.WhenAll(others.Select(server => getPeers(server, cancellation).AsTask()));
        BootstrapStep? unreachable = null;
        foreach ((ServerTags server, RpcResult<IReadOnlyList<string>> peers) in others.Zip(replies))
        {
            if (peers.Error is { } error) unreachable = new BootstrapStep.Wait($"server {server.Name} does not respond: {error}");
            else if (peers.Value.Count > 0 && !IsRestoringWith(server, peers.Value, voters)) return new BootstrapStep.Join(server.Name);
        }

        // Clients cannot distinguish two clusters in one pool, and would write to both.
        if (replaced is [var old, ..])
            return new BootstrapStep.Wait($"Consul server {old.Name} is alive in the gossip pool; stop all old servers");
        return unreachable ?? (alone is null ? Count(voters, alive) : BreakTie(alone, alive));
    }

    /// <summary>Lets only the first of several empty servers in bootstrap mode proceed, in name order.</summary>
    private BootstrapStep BreakTie(ClusterConfiguration configuration, ServerTags[] alive) =>
        alive.FirstOrDefault(static server => server.Bootstrap) is { } first && first.Name != lan.Local.Name
            ? new BootstrapStep.Wait($"server {first.Name} is also in bootstrap mode; use that mode on one server only")
            : new BootstrapStep.Bootstrap(configuration);

    /// <summary>
    /// Returns whether a server has just restored the same state for the same voters. The local server then restores its own copy, so
    /// that the election does not depend on that server staying up.
    /// </summary>
    private bool IsRestoringWith(ServerTags server, IReadOnlyList<string> peers, RaftServer[] voters) =>
        server.RestoreChecksum == checksum && server.Cluster.Length == 0 && expect > 0 && voters.Length >= expect
        && peers.ToHashSet(StringComparer.Ordinal).SetEquals(voters.Select(static voter => voter.Address));

    private BootstrapStep Count(RaftServer[] voters, ServerTags[] alive)
    {
        if (expect == 0) return new BootstrapStep.Wait("bootstrap_expect is not set, so this server can only join a cluster");
        if (alive.FirstOrDefault(server => server.RestoreChecksum == checksum && server.Expect != expect) is { } conflicting)
            return new BootstrapStep.Wait($"server {conflicting.Name} has another bootstrap_expect");
        if (voters.Length >= expect) return new BootstrapStep.Bootstrap(new ClusterConfiguration(voters));
        string others = string.Join(", ", alive.Where(server => server.RestoreChecksum != checksum).Select(static server => server.Name));
        return new BootstrapStep.Wait(
            $"{voters.Length} of {expect} servers have this snapshot" + (others.Length > 0 ? $"; another snapshot or none: {others}" : ""));
    }
}

/// <summary>The result of a <see cref="BootstrapSurvey"/>.</summary>
internal abstract record BootstrapStep
{
    /// <summary>Check again later.</summary>
    public sealed record Wait(string Reason) : BootstrapStep;

    /// <summary>Start empty, because the named server belongs to a cluster whose leader sends the state.</summary>
    public sealed record Join(string Server) : BootstrapStep;

    /// <summary>Start with this configuration, and with the snapshot if there is one.</summary>
    public sealed record Bootstrap(ClusterConfiguration Configuration) : BootstrapStep;
}
