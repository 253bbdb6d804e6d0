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
/// <c>auto_config</c>: an intro token earns the agent its settings, its token and its certificate. They are kept in a file, so that the
/// intro token is needed again only when the certificate has ended.
/// </summary>
/// <param name="config">Without anything from the servers.</param>
/// <param name="load">Reads the configuration with what they gave.</param>
internal sealed class AutoConfigEnrollment(AgentConfig config, Func<ConfigObject, LoadedConfig> load, TimeProvider time, ILogger logger)
    : Enrollment("auto-config", config.AutoConfig.DnsSans, config.AutoConfig.IpSans, config, time, logger)
{
    private readonly WorkQueue _files = new("auto-config");
    private readonly AutoConfigFile? _file = config.Node.DevMode ? null : new(config.Node.DataDir);
    private volatile AutoConfigResponse _given = new();

    /// <summary>Raised with the old and the new agent token when the servers have been asked again.</summary>
    public Func<string, string, Task>? TokenReplaced { get; set; }

    /// <summary>What the servers gave last, as a source of the configuration.</summary>
    public ConfigObject Source => AutoConfigSource.Of(_given.Config);

    protected override string HostsKey => "auto_config.server_addresses";

    private string Token => _given.Config?.Acl?.Tokens?.Agent ?? "";

    /// <summary>The configuration that the agent is made from: with what the file has, or else with what the servers give.</summary>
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

    /// <summary>It came with the settings.</summary>
    public override Task<SignedResponse> FirstAsync(TlsContext tls, CancellationToken cancellation) => Task.FromResult(SignedOf(_given));

    public override Task RenewedAsync(IssuedCert certificate, RpcResult<IndexedCARoots> roots) =>
        KeepAsync(_given with { Certificate = certificate, CaRoots = AutoConfigRoots.Of(roots.Value, roots.Meta.Index) });

    protected override IReadOnlyList<string> Hosts()
    {
        List<string> hosts = [];
        foreach (string text in Config.AutoConfig.ServerAddresses)
        {
            // Such a text may have credentials in it, which belong neither in a look-up nor in the log.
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
            throw new ConfigException($"auto_config: the server {server} gave no certificate; set connect.enabled on the servers");
        string old = Token;
        await KeepAsync(given with { Certificate = certificate with { PrivateKeyPem = key } });
        if (TokenReplaced is { } replace) await replace(old, Token);
        return SignedOf(_given);
    }

    /// <summary>Token and certificate are of no use to an agent that has been given another name since.</summary>
    private bool IsOfThisNode(AutoConfigValues kept)
    {
        AgentConfig with = load(AutoConfigSource.Of(kept)).Config;
        return with.Node.Name == kept.NodeName && with.Node.Datacenter == kept.Datacenter;
    }

    /// <summary>Null after the reason is logged; whoever brings the file may still be on the way.</summary>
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
        // Answers arrive on the threads of connections, which must not wait for the disk.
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
