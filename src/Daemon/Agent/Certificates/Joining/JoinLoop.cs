using System.Net;
using Consul.Fast.Daemon.Agent.Certificates.Renewal;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Net;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates.Joining;

/// <summary>
/// Joins again whenever a running host lacks something that a join provides. While its host token exists, that needs no valid join token,
/// and the leader writes nothing.
/// </summary>
internal sealed class JoinLoop(
    JoinEnrollment enrollment, CredentialStore credentials, GossipPools pools, TokenStore tokens, TimeProvider time, ILogger logger)
    : IAsyncDisposable
{
    private readonly BackgroundTask _task = new("join token", time, logger);
    private readonly LogThrottle _failureLog = LogThrottle.OncePer(TimeSpan.FromMinutes(1), time);
    private volatile bool _isDnsTokenLost;

    /// <summary>Returns the error with which the servers rejected the last full sync, or null.</summary>
    public required Func<string?> GetSyncRejection { get; init; }

    /// <summary>Returns the Raft leader's address, or an empty string. Null on a client.</summary>
    public required Func<string>? GetLeader { get; init; }

    private AgentConfig Config => credentials.Config;

    private JoinState State => enrollment.Store.State;

    /// <summary>The gossip key may have been rotated while this host was away, together with the servers that it still sees.</summary>
    private bool IsCutOff => GetLeader?.Invoke() is { } leader
        ? ListLiveServers().All(server => server.Address.ToString() != leader)
        : ListLiveServers().ToArray() is var live && (live.Length == 0 || live.Length <= live.Min(static server => server.Expect) / 2);

    public void Start() => _task.Start([RunAsync]);

    /// <summary>Reports that the servers have not found the token of a DNS lookup. Does not block.</summary>
    public void OnDnsTokenNotFound() => _isDnsTokenLost = true;

    public ValueTask DisposeAsync() => _task.StopAsync();

    private async Task RunAsync(CancellationToken stopping)
    {
        // Gossip needs a moment to find the servers.
        if (State.AgentToken.Length > 0) await Task.Delay(CertificateWatch.Interval, time, stopping);
        int attempts = 0;
        while (true)
        {
            string? reason = FindReason();
            if (reason is not null) await TryJoinAsync(reason, stopping);

            // The backoff also follows a success, because the reason may take time to go away.
            attempts = reason is null ? 0 : attempts + 1;
            TimeSpan backoff = JoinEnrollment.Backoff.GetDelay(attempts + 1, Random.Shared.NextDouble());
            await Task.Delay(reason is null ? CertificateWatch.Interval : backoff, time, stopping);
        }
    }

    /// <summary>A token that the operator has set in place of an issued one is no reason.</summary>
    private string? FindReason() =>
        State.AgentToken.Length == 0 ? "it has no host token"
        : State.Address != Config.Addresses.AdvertiseLan.ToString() ? "its address has changed"
        : tokens.Agent == State.AgentToken && GetSyncRejection() is { } rejection && RpcErrors.IsTokenNotFound(rejection)
            ? "its host token no longer exists"
        : tokens.Dns == State.DnsToken && _isDnsTokenLost ? "the DNS token no longer exists"
        : IsCutOff ? "gossip finds too few servers" : null;

    private async Task TryJoinAsync(string reason, CancellationToken stopping)
    {
        try
        {
            (string agent, string dns) = (enrollment.AgentToken, State.DnsToken);
            await enrollment.JoinAsync(credentials.Current, ListKnownServers(), stopping);
            await tokens.ReplaceIssuedAsync(AgentTokenKind.Agent, agent, State.AgentToken);
            await tokens.ReplaceIssuedAsync(AgentTokenKind.Dns, dns, State.DnsToken);
            _isDnsTokenLost = false;

            // A member follows a rotation through gossip, and the reply may be older than its last step.
            if (IsCutOff) await pools.ReplaceKeysAsync(enrollment.Store.GetKeyring());
            await ConfigFileQueue.Shared.RunAsync(() => credentials.Reload(credentials.Config));
            _failureLog.Reset();
        }
        catch (CertificateException ex)
        {
            if (_failureLog.ShouldLog(ex.Message)) JoinTokenLog.NotRefreshed(logger, reason, ex.Message);
        }
    }

    /// <summary>A server starts with its own port, which holds the request until there is a leader.</summary>
    private IEnumerable<IPEndPoint> ListKnownServers()
    {
        if (Config is { Server.Enabled: true, Addresses.RpcBind: { Address: var bind, Port: var port } })
        {
            yield return new IPEndPoint(
                bind.Equals(IPAddress.Any) ? IPAddress.Loopback : bind.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback : bind, port);
        }

        foreach (ServerTags server in ListLiveServers().Shuffle()) yield return server.Address;
    }

    private IEnumerable<ServerTags> ListLiveServers()
    {
        foreach (Member member in pools.Lan.Members.Servers.Where(RememberedCluster.IsLiveServer))
        {
            if (ServerTags.TryRead(member, out ServerTags server)) yield return server;
        }
    }
}
