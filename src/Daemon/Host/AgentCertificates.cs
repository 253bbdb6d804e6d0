using System.Net;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Agent.Certificates.Joining;
using Consul.Fast.Daemon.Agent.Certificates.Renewal;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Timers;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>Wires an agent's TLS contexts to the components that reload, renew and report their certificates.</summary>
internal sealed class AgentCertificates : IAsyncDisposable
{
    private readonly AgentProcessContext _context;
    private readonly GossipPools _pools;
    private readonly ILogger _logger;
    private readonly RenewalLoop? _renewal;
    private CertificateWatch? _watch;

    /// <exception cref="ConfigException">The files or settings cannot be used.</exception>
    public AgentCertificates(AgentProcessContext context, GossipPools pools, Func<string> agentToken, TimerWheel timers)
    {
        (_context, _pools, _logger) = (context, pools, context.Logging.CreateLogger("agent.auto_renew"));
        AgentConfig config = context.Config;
        Store = config.AutoRenew is null ? null : Joined?.OpenCredentials(config, _logger) ?? new CredentialStore(config, _logger);
        Tls = AgentTls.Load(Redirect(config), context.Logging.CreateLogger("agent.tlsutil"), context.Time);
        if (Store is null) return;
        ICertificateSource source = config.Server.Enabled
            ? new LocalCertificateSource(Store, context.Time)
            : new RemoteCertificateSource(config, pools.Lan, Tls.Cluster, agentToken, context.Network, timers, _logger);
        _renewal = new RenewalLoop(Store, source, context.Metrics, context.Time, _logger);
    }

    public AgentTls Tls { get; }

    /// <summary>Null if <c>auto_renew</c> is disabled.</summary>
    public CredentialStore? Store { get; }

    /// <summary>Null if <c>auto_renew</c> is disabled. Only a server may call it.</summary>
    public Func<Issuance>? GetIssuance => Store is { } store ? () => new(store.Current.Issuer!, store.Config.AutoRenew!.Lifetime) : null;

    /// <summary>Null if the agent has no join token.</summary>
    private JoinStore? Joined => (_context.Enrollment as JoinEnrollment)?.Store;

    /// <inheritdoc cref="CredentialStore.Redirect"/>
    public AgentConfig Redirect(AgentConfig config) => Store?.Redirect(config) ?? config;

    /// <summary>Adds the RPC handlers through which a server renews client certificates, if <c>auto_renew</c> is enabled.</summary>
    public void AddRenewalMethods(MethodTable methods)
    {
        if (Store is not null) new ClientCertificateService(Store, _pools.Lan, _context.Time, _logger).AddTo(methods);
    }

    /// <summary>Must precede the start of the gossip pools, so that the agent joins with its certificate tags.</summary>
    /// <param name="onReloaded">Called after the TLS contexts have loaded new files.</param>
    public async Task StartAsync(Action onReloaded, CancellationToken cancellation)
    {
        var watch = new CertificateWatch(Tls, _context.Metrics, _context.Time, _context.Logging.CreateLogger("agent"), onReloaded)
        {
            GetRenewalDeadline = GetRenewalDeadline,
            Address = GetCertifiedAddress(_context.Config),
            Announce = tag => _pools.SetTag(CertificateTag.Key, tag.ToString()),
        };
        _watch = watch;
        Store?.Changed += () =>
        {
            watch.ReloadIfChanged();
            Announce();
        };
        if (_renewal is not null && _context.Config.Server.Enabled) await _renewal.RenewIfDueAsync(cancellation);
        await ConfigFileQueue.Shared.RunAsync(Announce);
        await watch.StartAsync();
        _renewal?.Start();
    }

    /// <summary>Reloads the settings and the files. On failure, keeps the old ones and returns the error.</summary>
    public Task<string?> ReloadAsync(AgentConfig config) => ConfigFileQueue.Shared.RunAsync(() =>
    {
        try
        {
            if (config.Acl.JoinToken is { IsForServer: true } token && config.Server.Enabled) Joined!.AdoptIssuer(token);
            Store?.Reload(config);
            return Tls.Reload(Redirect(config));
        }
        catch (CertificateException ex)
        {
            return ex.Message;
        }
    });

    public async ValueTask DisposeAsync()
    {
        _watch?.Dispose();
        if (_renewal is not null) await _renewal.DisposeAsync();
    }

    /// <summary>Returns the agent's address, if it serves HTTPS there with a certificate from <c>init</c>.</summary>
    private static IPAddress? GetCertifiedAddress(AgentConfig config)
    {
        IPAddress address = config.Addresses.SerfLanAdvertise.Address;
        return config.AutoRenew is not null && config.Tls.ForHttps().CertFile == config.Tls.CertFile
            && config.Addresses.Https.Any(listener => address.Equals(listener.EndPoint?.Address)) ? address : null;
    }

    /// <summary>Shows the CAs to local programs, and a server's issuer to the other agents.</summary>
    private void Announce()
    {
        if (Store is null) return;
        _context.Runtime.PublishCas(Store.Current.Trusted, Store.Config.Tls.CaFile);
        if (Store.Current.Issuer is { } issuer)
            _pools.SetTag(IssuerTag.Key, new IssuerTag(issuer.History.Version, Store.Config.AutoRenew!.Lifetime).ToString());
    }

    private DateTimeOffset? GetRenewalDeadline(X509Certificate2 certificate) =>
        Tls.IsFromServers(certificate) ? certificate.NotAfter.ToUniversalTime() : _renewal?.GetDeadline(certificate);
}
