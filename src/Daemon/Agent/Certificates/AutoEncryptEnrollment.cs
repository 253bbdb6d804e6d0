using System.Net;
using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>
/// Implements <c>auto_encrypt</c>: the agent uses its ACL token to request a certificate from its join addresses. The certificate is
/// persisted, so that the agent can restart while no server is reachable.
/// </summary>
internal sealed class AutoEncryptEnrollment(
    AgentConfig config, Func<string> token, IServerDiscovery discovery, TimeProvider time, ILogger logger)
    : Enrollment(Kind, config.AutoEncrypt.DnsSan, config.AutoEncrypt.IpSan, config, discovery, time, logger)
{
    private const string Kind = "auto-encrypt";

    private readonly WorkQueue _files = new(Kind);
    private readonly AutoConfigFile? _file = config.Node.DevMode ? null : new(config.Node.DataDir, Kind);
    private AutoConfigResponse _persisted = new();

    protected override string HostsKey => "retry_join";

    /// <summary>
    /// Restores the certificate even if it has expired, because local checks and the HTTP API don't need it. Does not restore trust: the
    /// operator may have replaced the CAs. Only an agent without configured CAs gets back the CAs that the servers sent.
    /// </summary>
    public override async Task<SignedResponse?> RestoreAsync()
    {
        if (_file is null || await _files.RunAsync(() => Read(_file)) is not { Config: { } issuedFor } persisted) return null;
        if (issuedFor.NodeName != Config.Node.Name || issuedFor.Datacenter != Config.Node.Datacenter)
        {
            CertificateLog.NotRestored(Logger, $"it was issued to node {issuedFor.NodeName} in datacenter {issuedFor.Datacenter}");
            return null;
        }

        bool hasConfiguredCas = Config.Tls.CaFile.Length + Config.Tls.CaPath.Length > 0;
        CertificateLog.Restored(Logger, _file.Path);
        if (!hasConfiguredCas) CertificateLog.TrustsPersistedCas(Logger, _file.Path);
        return new SignedResponse
        {
            IssuedCert = persisted.Certificate!,
            ManualCaRoots = hasConfiguredCas ? [] : persisted.ExtraCaCertificates,
            VerifyServerHostname = issuedFor.Tls?.VerifyServerHostname ?? false,
        };
    }

    public override Task RenewedAsync(IssuedCert certificate, RpcResult<IndexedCARoots> roots) =>
        PersistAsync(_persisted with { Certificate = certificate });

    protected override Task<List<IPEndPoint>> FindServersAsync(EnrollmentServers servers, CancellationToken cancellation) =>
        servers.ResolveJoinListsAsync(Config.Join, cancellation);

    protected override async Task<SignedResponse?> RequestAsync(
        RpcPool pool, IPEndPoint server, string csr, string key, CancellationToken cancellation)
    {
        var request = new CASignRequest { Datacenter = Config.Node.Datacenter, Csr = csr, Token = token() };
        if (await CallAsync(pool, server, InsecureMethods.Sign, request, cancellation) is not { } signed) return null;
        signed = signed with { IssuedCert = signed.IssuedCert with { PrivateKeyPem = key } };
        await PersistAsync(new AutoConfigResponse
        {
            Config = new AutoConfigValues
            {
                NodeName = Config.Node.Name,
                Datacenter = Config.Node.Datacenter,
                Tls = new AutoConfigTls { VerifyServerHostname = signed.VerifyServerHostname },
            },
            Certificate = signed.IssuedCert,
            CaRoots = AutoConfigRoots.From(IndexedCARoots.None, 0),
            ExtraCaCertificates = signed.ManualCaRoots ?? [],
        });
        return signed;
    }

    /// <summary>Treats an unreadable file as missing, because the agent token can always obtain a new certificate.</summary>
    private AutoConfigResponse? Read(AutoConfigFile file)
    {
        try
        {
            return file.Read();
        }
        catch (ConfigException ex)
        {
            CertificateLog.NotRestored(Logger, ex.Message);
            return null;
        }
    }

    private async Task PersistAsync(AutoConfigResponse content)
    {
        _persisted = content;
        if (await _files.RunAsync(() => _file?.Write(content)) is { } error) CertificateLog.NotPersisted(Logger, error);
    }
}
