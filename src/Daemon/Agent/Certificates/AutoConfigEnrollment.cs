using System.Net;
using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Names;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>
/// Implements <c>auto_config</c>: the agent exchanges an intro token for its configuration, ACL token and certificate. These are persisted,
/// so the intro token is needed again only if the certificate expires, the ACL token is lost, or all server addresses are replaced.
/// </summary>
/// <param name="config">The local configuration, without the settings from the servers.</param>
/// <param name="load">Loads the configuration, merged with the settings from the servers.</param>
internal sealed class AutoConfigEnrollment(
    AgentConfig config, Func<ConfigObject, LoadedConfig> load, IServerDiscovery discovery, TimeProvider time, ILogger logger)
    : Enrollment("auto-config", config.AutoConfig.DnsSans, config.AutoConfig.IpSans, config, discovery, time, logger), IServerSettings
{
    /// <summary>The longest that unresponsive servers delay the start of an agent that has persisted settings.</summary>
    private static readonly TimeSpan s_refreshTimeout = TimeSpan.FromSeconds(30);

    private readonly WorkQueue _files = new("auto-config");
    private readonly AutoConfigFile? _file = config.Node.DevMode ? null : new(config.Node.DataDir);

    /// <summary>The <c>server_addresses</c> that the settings came from. A separate file, because Consul also reads the settings.</summary>
    private readonly LineFile _origin = OpenOrigin(config, logger);

    private volatile AutoConfigResponse _received = new();
    private IReadOnlyList<string> _moreJoinAddresses = [];

    /// <summary>Called with the old and the new agent token after the agent has enrolled again.</summary>
    public Func<string, string, Task>? TokenReplaced { get; set; }

    /// <inheritdoc/>
    public ConfigObject Source => AutoConfigSource.ToConfigObject(_received.Config, _moreJoinAddresses);

    /// <summary>The agent token from the servers; empty without ACLs.</summary>
    public string Token => _received.Config?.Acl?.Tokens?.Agent ?? "";

    protected override string HostsKey => "auto_config.server_addresses";

    /// <inheritdoc/>
    public async Task<LoadedConfig> ConfigureAsync(CancellationToken cancellation)
    {
        if (_file?.Read() is { } persisted && IsOfThisNode(persisted.Config!))
        {
            CertificateLog.SettingsRead(Logger, _file.Path);
            _received = persisted;
            if (!await RefreshIfServersChangedAsync(_file.Path, cancellation)) _moreJoinAddresses = FindJoinAddresses(persisted.Config!);
        }
        else
        {
            CertificateLog.RequestingSettings(Logger);
            await base.FirstAsync(LoadConfiguredTls(), cancellation);
        }

        if (_received.Config?.Gossip?.RetryJoinLan.All(AutoConfigSource.IsPlainAddress) == false) CertificateLog.JoinEntryIgnored(Logger);
        LoadedConfig loaded = load(Source);
        Config = loaded.Config;
        return loaded;
    }

    /// <summary>Returns the certificate that was issued together with the settings.</summary>
    public override Task<SignedResponse> FirstAsync(TlsSource tls, CancellationToken cancellation) =>
        Task.FromResult(ToSignedResponse(_received));

    public override Task RenewedAsync(IssuedCert certificate, RpcResult<IndexedCARoots> roots) =>
        KeepAsync(_received with { Certificate = certificate, CaRoots = AutoConfigRoots.From(roots.Value, roots.Meta.Index) });

    protected override Task<List<IPEndPoint>> FindServersAsync(EnrollmentServers servers, CancellationToken cancellation) =>
        servers.ResolveAsync(Config.AutoConfig.ServerAddresses, cancellation);

    protected override async Task<SignedResponse?> RequestAsync(
        RpcPool pool, IPEndPoint server, string csr, string key, CancellationToken cancellation)
    {
        if (await IntroTokenAsync(cancellation) is not { } intro) return null;
        var request = new AutoConfigRequest { Datacenter = Config.Node.Datacenter, Node = Config.Node.Name, Jwt = intro, Csr = csr };
        if (await CallAsync(pool, server, InsecureMethods.Configure, request, cancellation) is not { } received) return null;
        if (received is not { Config: not null, CaRoots: not null, Certificate: { } certificate })
            throw new ConfigException($"auto_config: the server {server} issued no certificate; set connect.enabled on the servers");
        string old = Token;
        await KeepAsync(received with { Certificate = certificate with { PrivateKeyPem = key } });
        await SaveOriginAsync();
        if (TokenReplaced is { } replace) await replace(old, Token);
        return ToSignedResponse(_received);
    }

    /// <summary>
    /// Requests the settings again if all server addresses were replaced, because the new servers may be another cluster. Adding or
    /// removing some addresses does not trigger this: each request creates an ACL token.
    /// </summary>
    /// <returns>Whether the settings were replaced.</returns>
    private async Task<bool> RefreshIfServersChangedAsync(string path, CancellationToken cancellation)
    {
        string[] origin = await _files.RunAsync(_origin.Read);
        string[] configured = PlainAddresses();
        if (origin.Length == 0 || origin.Intersect(configured).Any())
        {
            if (!origin.SequenceEqual(configured)) await SaveOriginAsync();
            return false;
        }

        CertificateLog.ServersChanged(Logger);
        using var timeout = new CancellationTokenSource(s_refreshTimeout, Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            if (await TryAsync(LoadConfiguredTls(), known: null, limit.Token) is not null) return true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // Reported below. The next start tries again.
        }

        CertificateLog.SettingsNotRefreshed(Logger, path);
        return false;
    }

    /// <summary>
    /// Returns the hosts of <c>server_addresses</c> with the servers' gossip ports. The persisted join addresses are outdated if the
    /// servers have moved, and the intro token, which could fetch new addresses, has usually expired.
    /// </summary>
    private string[] FindJoinAddresses(AutoConfigValues persisted) =>
    [
        .. from server in Split(PlainAddresses())
           from joined in Split(persisted.Gossip?.RetryJoinLan ?? [])
           select HostPort.WithPort(server.Host, joined.Port),
    ];

    private IEnumerable<(string Host, ushort Port)> Split(IEnumerable<string> addresses)
    {
        foreach (string address in addresses)
        {
            if (HostPort.Split(address, Config.Ports.Server, out string host, out ushort port) is null) yield return (host, port);
        }
    }

    private static LineFile OpenOrigin(AgentConfig config, ILogger logger) => new(
        config.Node.DevMode ? null : Path.Combine(config.Node.DataDir, "auto-config-servers"),
        (path, ex) => CertificateLog.SettingsNotPersisted(logger, GoErrors.File("open", path, ex)));

    /// <summary>The addresses without cloud auto-join strings, whose credentials must not be written to disk.</summary>
    private string[] PlainAddresses() => [.. Config.AutoConfig.ServerAddresses.Where(static text => !Secrets.HasJoinSettings(text))];

    private Task SaveOriginAsync()
    {
        _origin.Save(PlainAddresses());
        return _origin.Flushed;
    }

    private TlsSource LoadConfiguredTls() => AgentTls.Load(Config, NullLogger.Instance).Cluster;

    /// <summary>
    /// Returns whether the persisted data belongs to this node. The token and certificate are useless if the agent has been renamed.
    /// </summary>
    private bool IsOfThisNode(AutoConfigValues persisted)
    {
        AgentConfig with = load(AutoConfigSource.ToConfigObject(persisted)).Config;
        return with.Node.Name == persisted.NodeName && with.Node.Datacenter == persisted.Datacenter;
    }

    /// <summary>Returns the intro token, or logs the error and returns null. The token file may not have been provisioned yet.</summary>
    private async Task<string?> IntroTokenAsync(CancellationToken cancellation)
    {
        if (Config.AutoConfig.IntroToken.Length > 0) return Config.AutoConfig.IntroToken;
        RpcResult<string> read = await _files.RunAsync(() => IntroTokenFile.Read(Config.AutoConfig.IntroTokenFile))
            .WaitAsync(cancellation);
        if (read.Error is null) return read.Value;
        CertificateLog.NoIntroToken(Logger, read.Error);
        return null;
    }

    private async Task KeepAsync(AutoConfigResponse received)
    {
        _received = received;
        // Replies arrive on connection threads, which must not block on disk I/O.
        if (await _files.RunAsync(() => _file?.Write(received)) is { } error) CertificateLog.SettingsNotPersisted(Logger, error);
    }

    private static SignedResponse ToSignedResponse(AutoConfigResponse received) => new()
    {
        IssuedCert = received.Certificate!,
        ConnectCaRoots = new IndexedCARoots(received.CaRoots!.ActiveRootId, received.CaRoots.TrustDomain, received.CaRoots.Roots),
        ManualCaRoots = received.ExtraCaCertificates,
        VerifyServerHostname = received.Config?.Tls?.VerifyServerHostname ?? false,
    };
}
