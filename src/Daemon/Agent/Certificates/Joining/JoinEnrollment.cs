using System.Net;
using Consul.Fast.Daemon.Agent.Certificates.Renewal;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates.Joining;

/// <summary>
/// Implements <c>acl.join_token</c>. A client waits for its first join before it opens any port. A server issues its own certificate, so
/// it starts immediately, and <see cref="JoinLoop"/> fetches its tokens once there is a leader.
/// </summary>
/// <param name="config">The local configuration, without the settings from the servers.</param>
/// <param name="load">Loads the configuration, merged with the settings from the servers.</param>
internal sealed class JoinEnrollment(
    AgentConfig config, Func<ConfigObject, LoadedConfig> load, IServerDiscovery discovery, TimeProvider time, ILogger logger)
    : IServerSettings
{
    public const string LoggerName = "agent.join_token";

    /// <summary>With the jitter, a host retries within 30 seconds.</summary>
    public static readonly BackoffPolicy Backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20), Jitter: 0.5);

    private readonly EnrollmentServers _servers = new("join token", config.Ports.Server, discovery, logger);

    /// <summary>The last configuration that was read again, and had a token.</summary>
    private AgentConfig? _latest;

    public INetwork Network { get; init; } = SystemNetwork.Instance;

    /// <summary>Set by <see cref="ConfigureAsync"/>.</summary>
    public JoinStore Store { get; private set; } = null!;

    /// <summary>Until the leader has created a server's token, the server uses the secret that this token will have.</summary>
    public string AgentToken => Store.State is { AgentToken.Length: > 0 } state ? state.AgentToken : Store.State.NextToken;

    /// <inheritdoc/>
    public ConfigObject Source => new()
    {
        ["primary_datacenter"] = Store.State.PrimaryDatacenter,
        ["api_version"] = Store.State.ApiVersion,
        ["acl"] = new ConfigObject
        {
            ["tokens"] = new ConfigObject
            {
                ["agent"] = AgentToken,
                ["dns"] = Store.State.DnsToken,
                ["agent_master"] = Store.State.RecoveryToken,
            },
        },
    };

    /// <inheritdoc/>
    public async Task<LoadedConfig> ConfigureAsync(CancellationToken cancellation)
    {
        try
        {
            await ConfigFileQueue.Shared.RunAsync(OpenStore);
            if (Store.State.Node != config.Node.Name) await JoinFirstAsync(cancellation);
            await ConfigFileQueue.Shared.RunAsync(Store.CreateMissingKeyrings);
            return await ConfigFileQueue.Shared.RunAsync(() => load(Source));
        }
        catch (CertificateException ex)
        {
            throw new ConfigException($"{JoinTokenSettings.Key}: {ex.Message}", ex);
        }
    }

    /// <summary>Tries each server once, and stores the result.</summary>
    /// <param name="current">Null if the host has no certificate.</param>
    /// <param name="known">The servers to try before those of the join lists.</param>
    /// <exception cref="CertificateException">No server has accepted the host, or the result cannot be stored.</exception>
    public async Task JoinAsync(ActiveCredentials? current, IEnumerable<IPEndPoint> known, CancellationToken cancellation)
    {
        AgentConfig latest = await ConfigFileQueue.Shared.RunAsync(ReadLatest);
        var request = new HostJoinRequest
        {
            Node = config.Node.Name,
            Address = config.Addresses.AdvertiseLan.ToString(),
            IsServer = config.Server.Enabled,
            HostSecret = Store.State.AgentToken,
            NewSecret = Store.State.NextToken,
        };
        IEnumerable<IPEndPoint> listed = (await _servers.ResolveJoinListsAsync(latest.Join, cancellation)).Shuffle();
        var client = new HostJoinClient(latest.Acl.JoinToken!, current, tls => ServerDialers.Create(config, tls, Network), time);
        HostJoinResult result = await client.JoinAsync(known.Concat(listed), request, cancellation);
        await ConfigFileQueue.Shared.RunAsync(() => Store.SaveJoin(result));
        JoinTokenLog.Joined(logger, config.Node.Datacenter);
    }

    private void OpenStore()
    {
        JoinToken token = config.Acl.JoinToken!;
        Store = new JoinStore(config);
        Store.PrepareSecrets();
        if (!token.IsForServer) return;
        if (Store.State.AgentToken.Length == 0 && token.ManagementSecret.Length == 0 && config.Server.Restore.Length == 0)
            JoinTokenLog.OnlyJoins(logger);
        Store.CertifyServer(token, time.GetUtcNow(), logger);
        Store.AdoptIssuer(token);
    }

    private async Task JoinFirstAsync(CancellationToken cancellation)
    {
        // A renamed host stays in its cluster.
        ActiveCredentials? current = Store.State.Certificate.Length == 0 ? null
            : await ConfigFileQueue.Shared.RunAsync(() => Store.OpenCredentials(config, logger).Current);
        for (int failures = 1; ; failures++)
        {
            try
            {
                await JoinAsync(current, known: [], cancellation);
                return;
            }
            catch (CertificateException ex)
            {
                JoinTokenLog.NotJoined(logger, ex.Message);
            }

            await Task.Delay(Backoff.GetDelay(failures, Random.Shared.NextDouble()), time, cancellation);
        }
    }

    /// <summary>The operator may have replaced the token's file, and a host that waits for its first join cannot be reloaded.</summary>
    private AgentConfig ReadLatest()
    {
        try
        {
            if (load(Source).Config is { Acl.JoinToken: { } token } latest && token.Datacenter == config.Node.Datacenter) _latest = latest;
        }
        catch (ConfigException ex)
        {
            JoinTokenLog.ConfigUnreadable(logger, ex.Message);
        }

        return _latest ?? config;
    }
}
