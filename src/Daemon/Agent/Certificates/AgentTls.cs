using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Agent.Certificates;

/// <summary>
/// An agent's TLS contexts: one for the server RPC port, outgoing RPCs and checks, and one each for HTTPS and gRPC, which may use
/// different certificates. All are reloaded atomically. Thread safe.
/// </summary>
internal sealed partial class AgentTls
{
    private readonly Lock _gate = new();

    private AutoConfigCertificates? _received;
    private bool _verifiesNames;

    private AgentTls(TlsSource cluster, TlsSource https, TlsSource? grpc)
    {
        Cluster = cluster;
        Https = https;
        Grpc = grpc;
    }

    /// <summary>The context for server-to-server traffic and this agent's outgoing connections.</summary>
    public TlsSource Cluster { get; }

    public TlsSource Https { get; }

    /// <summary>The context for the gRPC port that uses TLS; null if there is none, or if it stays closed.</summary>
    public TlsSource? Grpc { get; }

    /// <param name="time">The clock by which the certificates of peers must be valid; null for the system clock.</param>
    /// <exception cref="ConfigException">The files or settings cannot be used; the message has the cause.</exception>
    public static AgentTls Load(AgentConfig config, ILogger logger, TimeProvider? time = null)
    {
        TlsSource cluster = TlsSource.TryLoad(ClusterSettings(config), logger, out string? error, time)
            ?? throw new ConfigException(error!);
        // Without an HTTPS port, the settings are validated but not logged.
        ILogger httpsLogger = config.HasHttpsPort ? logger : NullLogger.Instance;
        TlsSource https = TlsSource.TryLoad(HttpsSettings(config), httpsLogger, out error, time) ?? throw new ConfigException(error!);
        return new AgentTls(cluster, https, LoadGrpc(config, logger, time));
    }

    /// <summary>Reloads the settings and the files. On failure, keeps the old configuration and returns the error.</summary>
    public string? Reload(AgentConfig config)
    {
        lock (_gate) return Reload(ClusterSettings(config), HttpsSettings(config), GrpcSettings(config));
    }

    /// <summary>Switches to certificates issued by the cluster. On failure, keeps the old configuration and returns the error.</summary>
    /// <param name="verifiesNames">Whether to verify server hostnames.</param>
    public string? Take(AutoConfigCertificates certificates, bool verifiesNames)
    {
        lock (_gate)
        {
            (AutoConfigCertificates?, bool) previous = (_received, _verifiesNames);
            (_received, _verifiesNames) = (certificates, verifiesNames);
            string? error = Reload(Cluster.Settings, Https.Settings);
            if (error is not null) (_received, _verifiesNames) = previous;
            return error;
        }
    }

    /// <summary>Runs <see cref="Take"/> off the thread pool, because it reads the configured certificate files again.</summary>
    public Task<string?> TakeAsync(AutoConfigCertificates certificates, bool verifiesNames) =>
        ConfigFileQueue.Shared.RunAsync(() => Take(certificates, verifiesNames));

    /// <summary>Returns whether the certificate is from <c>auto_encrypt</c> or <c>auto_config</c>, which renew it.</summary>
    public bool IsFromServers(X509Certificate2 certificate) =>
        Cluster.Settings.AutoConfigCertificates is { Certificate.Length: > 0 } && certificate.Thumbprint == Cluster.Certificate?.Thumbprint;

    /// <summary>
    /// Describes the trusted CAs that are not roots and are not valid now, except those whose key also has a valid certificate.
    /// </summary>
    public IEnumerable<string> DescribeInvalidIssuers(DateTimeOffset now) =>
        (from context in new[] { Cluster, Https, Grpc }.OfType<TlsSource>()
         let cas = context.CaCertificates
         from ca in cas
         where ca.Subject != ca.Issuer
         where !cas.Any(other => CertificateChains.HaveSameKey(ca, other) && ChainPolicies.IsValidAt(other, now))
         let source = context.Settings is { CaFile: "" } ? context.Settings.CaPath : context.Settings.CaFile
         select $"the CA \"{ca.Subject}\" in {source} is valid only from {Validity.GetStart(ca):u} to {Validity.GetExpiry(ca):u}, "
             + "so the certificates that it has issued are rejected; replace those that are in use, and remove the CA").Distinct();

    /// <summary>Reloads the files of the settings in use.</summary>
    public string? Reload()
    {
        lock (_gate) return Reload(Cluster.Settings, Https.Settings);
    }

    /// <summary>Reads the files and returns whether they differ from the loaded versions.</summary>
    /// <param name="fingerprint">A fingerprint of the contents of all files.</param>
    public bool HaveFilesChanged(out string fingerprint)
    {
        bool changed = Cluster.HaveFilesChanged(out string cluster) | Https.HaveFilesChanged(out string https);
        string grpc = "";
        changed |= Grpc is not null && Grpc.HaveFilesChanged(out grpc);
        fingerprint = cluster + https + grpc;
        return changed;
    }

    /// <summary>Requires the lock.</summary>
    private string? Reload(TlsSettings cluster, TlsSettings https, TlsSettings? grpc = null)
    {
        grpc ??= Grpc?.Settings;
        if (_received is not null)
        {
            cluster = cluster with
            {
                AutoConfigCertificates = _received,
                VerifyOutgoing = cluster.VerifyOutgoing || _received.Certificate.Length > 0,
                VerifyServerHostname = cluster.VerifyServerHostname || _verifiesNames,
            };
            // Use only the agent's certificate. The HTTPS CA files alone determine which clients are trusted.
            if (_received.Certificate.Length > 0 && https.CertFile.Length == 0) https = https with { AutoConfigCertificates = _received };
            if (_received.Certificate.Length > 0 && grpc is { AwaitsCertificate: true })
                grpc = grpc with { AutoConfigCertificates = _received };
        }

        List<(TlsSource, TlsSettings)> changes = [(Cluster, cluster), (Https, https)];
        if (Grpc is not null) changes.Add((Grpc, grpc!));
        return TlsSource.TryReload(changes, out string? error) ? null : error;
    }

    /// <summary>Unusable settings only keep the port closed. A port without a certificate is fine by default, and for peers.</summary>
    private static TlsSource? LoadGrpc(AgentConfig config, ILogger logger, TimeProvider? time)
    {
        TlsSettings settings = GrpcSettings(config);
        bool hasTlsPort = config.Ports.GrpcTls > 0 && (config.Ports.GrpcTlsIsConfigured || settings.CertFile.Length > 0);
        if (!hasTlsPort && !config.EncryptsGrpcPort) return null;
        TlsSource? context = TlsSource.TryLoad(settings, NullLogger.Instance, out string? error, time);
        if (context is not null && (context.HasCertificate || settings.AwaitsCertificate)) return context;
        if (config.AcceptsPeers && settings.CertFile.Length == 0) return null;
        LogGrpcClosed(
            logger, hasTlsPort ? "ports.grpc_tls" : "ports.grpc", config.AcceptsPeers ? " except to cluster peers" : "",
            error ?? "no certificate; set cert_file and key_file, or use_auto_cert, in tls.grpc, and restart the agent");
        return null;
    }

    [LoggerMessage(5487, LogLevel.Warning, "{Key} stays closed{Extent}: {Error}")]
    private static partial void LogGrpcClosed(ILogger logger, string key, string extent, string error);

    private static TlsSettings GrpcSettings(AgentConfig config)
    {
        TlsConfig files = config.EncryptsGrpcPort ? config.Tls.ForHttps() : config.Tls.OwnGrpc ?? config.Tls;
        bool mayUseIssued = config.EncryptsGrpcPort || config.Tls.GrpcUsesAutoCertificate;
        return GetFiles(files) with
        {
            VerifyIncomingHttps = config.Tls.VerifyIncomingGrpc,
            // A port that the operator has not opened must not give out the keys that the other ports protect.
            RequestsHttpsCertificate = config is
            {
                Tls.ImpliesVerifyIncomingGrpc: true, Ports: { GrpcTls: > 0, GrpcTlsIsDefault: true }, Acl.AppliedPolicy: "allow",
            },
            AwaitsCertificate = mayUseIssued && config.GetsCertificateFromServers && files.CertFile.Length == 0,
        };
    }

    private static TlsSettings ClusterSettings(AgentConfig config) => GetFiles(config.Tls) with
    {
        VerifyIncoming = config.Tls.VerifyIncoming,
        VerifyIncomingRpc = config.Tls.VerifyIncomingRpc,
        VerifyOutgoing = config.Tls.VerifyOutgoing || (config.AutoEncrypt.Tls && config.Tls.CaFile.Length + config.Tls.CaPath.Length > 0),
        AwaitsCertificate = config.GetsCertificateFromServers,
        VerifyServerHostname = config.Tls.VerifyServerHostname,
        Domain = config.Dns.Domain,
        Datacenter = config.Node.Datacenter,
    };

    private static TlsSettings HttpsSettings(AgentConfig config) => GetFiles(config.Tls.ForHttps()) with
    {
        VerifyIncomingHttps = config.Tls.VerifyIncoming || config.Tls.VerifyIncomingHttps,
        HttpsKeys = config.Tls.ForHttps().OwnFiles,
        AwaitsCertificate = config.GetsCertificateFromServers,
    };

    private static TlsSettings GetFiles(TlsConfig config) => new()
    {
        CaFile = config.CaFile,
        CaPath = config.CaPath,
        CertFile = config.CertFile,
        KeyFile = config.KeyFile,
        MinVersion = config.MinVersion,
        CipherSuites = config.CipherSuites,
    };
}
