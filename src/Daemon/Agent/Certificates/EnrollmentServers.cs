using System.Net;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Net.Names;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>Finds the servers' RPC addresses for an agent that cannot rely on gossip.</summary>
/// <param name="kind">The enrollment method's name in logs.</param>
/// <param name="port">The servers' RPC port, unless an address has its own.</param>
internal sealed class EnrollmentServers(string kind, int port, IServerDiscovery discovery, ILogger logger)
{
    /// <summary>Resolves RPC addresses and cloud auto-join entries. Logs and omits those that fail.</summary>
    public async Task<List<IPEndPoint>> ResolveAsync(IReadOnlyList<string> entries, CancellationToken cancellation) =>
        await ResolveHostsAsync(await discovery.ExpandAsync(kind, entries, logger, cancellation), cancellation);

    /// <summary>Resolves the LAN join addresses, and drops their ports, which are gossip ports.</summary>
    public async Task<List<IPEndPoint>> ResolveJoinListsAsync(JoinConfig join, CancellationToken cancellation)
    {
        List<string> hosts = [];
        foreach (string text in await discovery.ExpandAsync(kind, [.. join.StartLan, .. join.RetryLan], logger, cancellation))
        {
            string address = text[(text.IndexOf('/', StringComparison.Ordinal) + 1)..];
            if (HostPort.Split(address, port, out string host, out _) is null) hosts.Add(host);
        }

        return await ResolveHostsAsync(hosts, cancellation);
    }

    private async Task<List<IPEndPoint>> ResolveHostsAsync(IReadOnlyList<string> hosts, CancellationToken cancellation)
    {
        List<IPEndPoint> servers = [];
        foreach (ResolvedJoin found in await new JoinAddresses(() => port).ResolveAsync(hosts, cancellation))
        {
            if (found.Error is { } error) CertificateLog.NotResolved(logger, error);
            servers.AddRange(found.Addresses.Select(static one => one.Address));
        }

        return servers;
    }
}
