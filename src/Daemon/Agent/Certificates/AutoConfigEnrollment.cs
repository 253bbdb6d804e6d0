using System.Net;
using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>
/// Implements <c>auto_config</c>: the agent exchanges an intro token for its configuration, ACL token and certificate. These are persisted,
/// so the intro token is needed again only if the certificate expires.
/// </summary>
/// <param name="config">The local configuration, without the settings from the servers.</param>
/// <param name="load">Loads the configuration, merged with the settings from the servers.</param>
internal sealed class AutoConfigEnrollment(AgentConfig config, Func<ConfigObject, LoadedConfig> load, TimeProvider time, ILogger logger)
    : Enrollment("auto-config", config.AutoConfig.DnsSans, config.AutoConfig.IpSans, config, time, logger)
{
    private readonly WorkQueue _files = new("auto-config");
    private readonly AutoConfigFile? _file = config.Node.DevMode ? null : new(config.Node.DataDir);
    private volatile AutoConfigResponse _given = new();

    /// <summary>Called with the old and the new agent token after the agent has enrolled again.</summary>
    public Func<string, string, Task>? TokenReplaced { get; set; }

    /// <summary>The latest settings from the servers, as a configuration source.</summary>
    public ConfigObject Source => AutoConfigSource.Of(_given.Config);

    protected override string HostsKey => "auto_config.server_addresses";

    private string Token => _given.Config?.Acl?.Tokens?.Agent ?? "";

    /// <summary>
    /// Returns the agent's effective configuration, using the persisted settings if available and otherwise fetching them from the servers.
    /// </summary>
    /// <inheritdoc cref="Enrollment.FirstAsync" path="/exception"/>
    public async Task<LoadedConfig> ConfigureAsync(CancellationToken cancellation)
    {
        if (_file?.Read() is { } kept && IsOfThisNode(kept.Config!))
        {
            CertificateLog.SettingsRead(Logger, _file.Path);
            _given = kept;
        }
        else
        {
            CertificateLog.AskingForSettings(Logger);
            await base.FirstAsync(AgentTls.Load(Config, NullLogger.Instance).Cluster, cancellation);
        }

        LoadedConfig loaded = load(Source);
        Config = loaded.Config;
        return loaded;
    }

    /// <summary>Returns the certificate that was issued together with the settings.</summary>
    public override Task<SignedResponse> FirstAsync(TlsContext tls, CancellationToken cancellation) => Task.FromResult(SignedOf(_given));

    public override Task RenewedAsync(IssuedCert certificate, RpcResult<IndexedCARoots> roots) =>
        KeepAsync(_given with { Certificate = certificate, CaRoots = AutoConfigRoots.Of(roots.Value, roots.Meta.Index) });

    protected override IReadOnlyList<string> Hosts()
    {
        List<string> hosts = [];
        foreach (string text in Config.AutoConfig.ServerAddresses)
        {
            // A cloud auto-join string may contain credentials, which must not appear in a DNS lookup or in the log.
            if (RetryJoin.ProviderFault(text) is { } fault) CertificateLog.NotResolved(Logger, fault);
            else hosts.Add(text);
        }

        return hosts;
    }

    protected override async Task<SignedResponse?> AskAsync(
        RpcPool pool, IPEndPoint server, string csr, string key, CancellationToken cancellation)
    {
        if (await IntroTokenAsync(cancellation) is not { } intro) return null;
        var request = new AutoConfigRequest { Datacenter = Config.Node.Datacenter, Node = Config.Node.Name, Jwt = intro, Csr = csr };
        if (await CallAsync(pool, server, InsecureMethods.Configure, request, cancellation) is not { } given) return null;
        if (given is not { Config: not null, CaRoots: not null, Certificate: { } certificate })
            throw new ConfigException($"auto_config: the server {server} issued no certificate; set connect.enabled on the servers");
        string old = Token;
        await KeepAsync(given with { Certificate = certificate with { PrivateKeyPem = key } });
        if (TokenReplaced is { } replace) await replace(old, Token);
        return SignedOf(_given);
    }

    /// <summary>
    /// Returns whether the persisted data belongs to this node. The token and certificate are useless if the agent has been renamed.
    /// </summary>
    private bool IsOfThisNode(AutoConfigValues kept)
    {
        AgentConfig with = load(AutoConfigSource.Of(kept)).Config;
        return with.Node.Name == kept.NodeName && with.Node.Datacenter == kept.Datacenter;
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

    private async Task KeepAsync(AutoConfigResponse given)
    {
        _given = given;
        // Replies arrive on connection threads, which must not block on disk I/O.
        if (await _files.RunAsync(() => _file?.Write(given)) is { } fault) CertificateLog.SettingsNotKept(Logger, fault);
    }

    private static SignedResponse SignedOf(AutoConfigResponse given) => new()
    {
        IssuedCert = given.Certificate!,
        ConnectCaRoots = new IndexedCARoots(given.CaRoots!.ActiveRootId, given.CaRoots.TrustDomain, given.CaRoots.Roots),
        ManualCaRoots = given.ExtraCaCertificates,
        VerifyServerHostname = given.Config?.Tls?.VerifyServerHostname ?? false,
    };
}
