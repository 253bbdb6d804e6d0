using System.Net;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>Takes one host out of the gossip pools and the Raft configuration. The leader then deregisters its node.</summary>
/// <param name="cluster">A connection to another server of the host's datacenter.</param>
/// <param name="directory">Null if the host has no readable directory.</param>
internal sealed class HostDeparture(RunningCluster cluster, string name, HostDirectory? directory, CommandContext context)
{
    /// <summary>Covers the time that gossip needs to detect an agent that has just been stopped.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(250);

    /// <param name="force">See <see cref="RaftPeer.CheckRemoval"/>.</param>
    /// <exception cref="CommandException">The removal is unsafe, the agent keeps running, or a request failed.</exception>
    public async Task RunAsync(bool force)
    {
        ClusterMember? member = cluster.Members.FirstOrDefault(each => each.Name == name);
        RaftPeer[] peers = await cluster.ReadPeersAsync();
        RaftPeer? peer = Array.Find(peers, each => each.Name == name);
        if (peer?.CheckRemoval(peers, force) is { } reason) throw new CommandException(reason);
        if (member is { Status: "alive" or "leaving" })
            member = await context.ShowAsync(StopAsync(member), () => $"Waiting for {name} to leave");
        if (peer is not null) await cluster.RemovePeerAsync(peer);
        if (member is not null) await cluster.PruneAsync(name);
    }

    /// <summary>Makes the agent leave, and waits until gossip reports it as left or failed. A live agent would rejoin.</summary>
    /// <returns>The member, or null if it is no longer listed.</returns>
    private async Task<ClusterMember?> StopAsync(ClusterMember member)
    {
        if (directory is not { RecoveryToken: { Length: > 0 } token })
            throw new CommandException($"{name} is running, and no directory holds its agent_recovery token. Stop the agent, and retry "
                + "once \"consul-fast members\" no longer lists it as alive.");
        using var timeout = new CancellationTokenSource(s_timeout);
        string url = DatacenterDescription.FormatUrl(IPAddress.Parse(member.Address));
        // The host's own token suffices, and discloses nothing to it.
        using ConsulClient agent =
            RunningCluster.CreateClient(cluster.Settings with { Address = url, TlsServerName = "", TokenFile = "", Token = token });
        string? error = "the agent does not respond";
        try
        {
            Reply reply = await agent.SendAsync(HttpMethod.Put, "/v1/agent/leave", query: null, cancellation: timeout.Token);
            error = reply.Error;
            if (reply.Status == 403)
                throw new CommandException($"{name} does not accept its agent_recovery token. Stop the agent, then retry.");
            while (true)
            {
                ClusterMember? current = Array.Find(await cluster.ReadMembersAsync(), each => each.Name == name);
                if (current is not { Status: "alive" or "leaving" }) return current;
                await Task.Delay(s_pollInterval, timeout.Token);
            }
        }
        catch (OperationCanceledException)
        {
            throw new CommandException($"{name} has not left the cluster: {error ?? "it is still a member"}. Stop the agent, then retry.");
        }
    }
}
