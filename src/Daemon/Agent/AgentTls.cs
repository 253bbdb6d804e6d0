using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Net.Tls;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Agent;

/// <summary>
/// The certificates of an agent: those for the servers' port, calls and checks, and those of its HTTPS interface, which may be others.
/// Both change together or not at all. Thread safe.
/// </summary>
internal sealed class AgentTls
{
    private readonly Lock _gate = new();

    private AutoConfigCertificates? _given;
    private bool _verifiesNames;

    private AgentTls(TlsContext cluster, TlsContext https)
    {
        Cluster = cluster;
        Https = https;
    }

    /// <summary>For servers among themselves, and for what this agent dials.</summary>
    public TlsContext Cluster { get; }

    public TlsContext Https { get; }

    /// <exception cref="ConfigException">The files or settings cannot be used; the message has the cause.</exception>
    public static AgentTls Load(AgentConfig config, ILogger logger)
    {
        TlsContext cluster = TlsContext.TryLoad(ClusterSettings(config), logger, out string? error) ?? throw new ConfigException(error!);
        // Without a port the settings are checked, and nobody needs to hear of them.
        ILogger httpsLogger = config.HasHttpsPort ? logger : NullLogger.Instance;
        return new AgentTls(
            cluster, TlsContext.TryLoad(HttpsSettings(config), httpsLogger, out error) ?? throw new ConfigException(error!));
    }

    /// <summary>Takes over the settings and the files as they are now; gives the text of the fault when the old ones stay.</summary>
    public string? Reload(AgentConfig config)
    {
        lock (_gate) return Reload(ClusterSettings(config), HttpsSettings(config));
    }

    /// <summary>Uses what came from the cluster from now on; gives the text of the fault when the old stays.</summary>
    /// <param name="verifiesNames">The servers' names are to be checked.</param>
    public string? Take(AutoConfigCertificates given, bool verifiesNames)
    {
        lock (_gate)
        {
            (_given, _verifiesNames) = (given, verifiesNames);
            return Reload(Cluster.Settings, Https.Settings);
        }
    }

    /// <summary>Runs <see cref="Take"/> off the thread pool, because it reads the configured certificate files again.</summary>
    public Task<string?> TakeAsync(AutoConfigCertificates given, bool verifiesNames) =>
        ConfigFileQueue.Shared.RunAsync(() => Take(given, verifiesNames));

    /// <summary>Reloads the files of the settings in use.</summary>
    public string? Reload()
    {
        lock (_gate) return Reload(Cluster.Settings, Https.Settings);
    }

    /// <summary>Whether files are no longer those in use. Reads them.</summary>
    /// <param name="fingerprint">Stands for the content of all of them.</param>
    public bool HaveFilesChanged(out string fingerprint)
    {
        bool changed = Cluster.HaveFilesChanged(out string cluster) | Https.HaveFilesChanged(out string https);
        fingerprint = cluster + https;
        return changed;
    }

    /// <summary>Under the lock.</summary>
    private string? Reload(TlsSettings cluster, TlsSettings https)
    {
        if (_given is not null)
        {
            cluster = cluster with
            {
                Given = _given,
                VerifyOutgoing = cluster.VerifyOutgoing || _given.Certificate.Length > 0,
                VerifyServerHostname = cluster.VerifyServerHostname || _verifiesNames,
            };
            // Only the agent's own certificate: who may call the HTTPS interface is for its files to say.
            if (_given.Certificate.Length > 0 && https.CertFile.Length == 0) https = https with { Given = _given };
        }

        return TlsContext.TryReload([(Cluster, cluster), (Https, https)], out string? error) ? null : error;
    }

    private static TlsSettings ClusterSettings(AgentConfig config) => FilesOf(config.Tls) with
    {
        VerifyIncoming = config.Tls.VerifyIncoming,
        VerifyIncomingRpc = config.Tls.VerifyIncomingRpc,
        VerifyOutgoing = config.Tls.VerifyOutgoing || (config.AutoEncrypt.Tls && config.Tls.CaFile.Length + config.Tls.CaPath.Length > 0),
        AwaitsCertificate = config.GetsCertificateFromServers,
        VerifyServerHostname = config.Tls.VerifyServerHostname,
        Domain = config.Dns.Domain,
        Datacenter = config.Node.Datacenter,
    };

    private static TlsSettings HttpsSettings(AgentConfig config) => FilesOf(config.Tls.ForHttps()) with
    {
        VerifyIncomingHttps = config.Tls.VerifyIncoming || config.Tls.VerifyIncomingHttps,
        HttpsKeys = config.Tls.ForHttps().OwnFiles,
        AwaitsCertificate = config.GetsCertificateFromServers,
    };

    private static TlsSettings FilesOf(TlsConfig config) => new()
    {
        CaFile = config.CaFile,
        CaPath = config.CaPath,
        CertFile = config.CertFile,
        KeyFile = config.KeyFile,
        MinVersion = config.MinVersion,
        CipherSuites = config.CipherSuites,
    };
}
