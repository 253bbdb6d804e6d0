using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent.Certificates.Renewal;

/// <summary>
/// The directory <c>DATA_DIR/tls</c>, from which an agent with <c>auto_renew</c> loads its TLS files, because the configuration directory
/// is usually read-only. After construction, only <see cref="ConfigFileQueue"/> may change the store. The methods that do throw
/// <see cref="CertificateException"/> if the input is unusable or a file cannot be written.
/// </summary>
internal sealed class CredentialStore
{
    private const string CaName = CredentialPaths.CaName;
    private const string CertificateName = CredentialPaths.CertificateName;
    private const string IssuerName = "issuer.pem";
    private const string HistoryName = "ca-history.pem";

    private readonly string _directory;
    private readonly ILogger _logger;
    private readonly Func<AgentConfig, ConfiguredTexts> _readConfigured;
    private volatile AgentConfig _config;
    private volatile ActiveCredentials _current;
    private ConfiguredTexts _configured;
    private ConfiguredTexts? _polled;

    /// <param name="readConfigured">Replaces the configured files, which an agent with a join token lacks.</param>
    /// <exception cref="ConfigException">The configured files are unusable, or the directory cannot be written.</exception>
    public CredentialStore(AgentConfig config, ILogger logger, Func<AgentConfig, ConfiguredTexts>? readConfigured = null)
    {
        (_config, _logger, _directory) = (config, logger, CredentialPaths.GetDirectory(config.Node.DataDir));
        _readConfigured = readConfigured ?? ReadConfigured;
        try
        {
            _configured = _readConfigured(config);
            _current = Activate(_configured);
        }
        catch (CertificateException ex)
        {
            throw new ConfigException($"auto_renew: {ex.Message}", ex);
        }
    }

    /// <summary>Raised after the files in the directory may have changed.</summary>
    public event Action? Changed;

    public ActiveCredentials Current => _current;

    public AgentConfig Config => _config;

    /// <summary>Checks the configured files without using the data directory. Returns the error, or null.</summary>
    public static string? Check(AgentConfig config)
    {
        try
        {
            if (config.AutoRenew is not null) _ = new PersistedTexts(null, null, null).Select(ReadConfigured(config), static _ => { });
            return null;
        }
        catch (CertificateException ex)
        {
            return $"auto_renew: {ex.Message}";
        }
    }

    /// <summary>Points the settings that name the configured files at the files in use. Other files are unaffected.</summary>
    public AgentConfig Redirect(AgentConfig config)
    {
        TlsConfig shared = config.Tls;
        return config with { Tls = RedirectFiles(shared) };

        TlsConfig RedirectFiles(TlsConfig tls) => tls with
        {
            CaFile = tls.CaFile == shared.CaFile ? GetPath(CaName) : tls.CaFile,
            CertFile = tls.CertFile == shared.CertFile ? GetPath(CertificateName) : tls.CertFile,
            KeyFile = tls.CertFile == shared.CertFile ? GetPath(CertificateName) : tls.KeyFile,
            OwnHttps = tls.OwnHttps is { } https ? RedirectFiles(https) : null,
            OwnGrpc = tls.OwnGrpc is { } grpc ? RedirectFiles(grpc) : null,
        };
    }

    /// <summary>Reads the files of a reloaded configuration.</summary>
    public void Reload(AgentConfig config)
    {
        ConfiguredTexts configured = _readConfigured(config);
        (_current, _configured, _config) = (Activate(configured), configured, config);
        Changed?.Invoke();
    }

    /// <summary>Adopts replaced files once they are the same in two consecutive polls, because they are not replaced together.</summary>
    public void Poll()
    {
        ConfiguredTexts? previous = _polled;
        _polled = null;
        _polled = _readConfigured(_config);
        if (_polled == previous && _polled != _configured) Reload(_config);
    }

    /// <param name="renewed">The credentials whose certificate is replaced.</param>
    public void SaveCertificate(ActiveCredentials renewed, string chain, SigningKey key)
    {
        // The operator has replaced the files meanwhile, perhaps to change the names.
        if (renewed.Origin != _current.Origin) return;
        var certificates = CertificateChains.Parse(chain, "the reply");
        if (!key.BelongsTo(certificates[0]) || CertificateChains.FindCa(certificates, [_current.NewestCa]) is null)
            throw new CertificateException("the new certificate is not for the requested key, or not from the newest CA");
        Save(CertificateName, PersistedTexts.FormatCertificate(renewed.Origin, CertificateChains.ToPem(certificates), key.Export()));
    }

    /// <summary>Adopts a later history on a client.</summary>
    public void SaveHistory(CaHistory history)
    {
        if (FindConflict(history) is { } conflict) throw new CertificateException(conflict);
        if (history.Version > _current.Version) Save(HistoryName, history.ToPem());
    }

    /// <summary>Adopts a later issuer on a server. Repeating a request has no effect.</summary>
    /// <returns>Null, or why the issuer's history does not continue the server's.</returns>
    public string? SaveIssuer(Issuer issuer)
    {
        string? conflict = FindConflict(issuer.History);
        if (conflict is null && issuer.Supersedes(_current.Issuer!)) Save(IssuerName, issuer.ToPem());
        return conflict;
    }

    private string? FindConflict(CaHistory history) =>
        !history.Contains(_current.NewestCa) ? $"the CA history lacks this agent's CA, {CertificateChains.GetKeyId(_current.NewestCa)}"
        : history.Version < _current.Version ? $"the CA history has version {history.Version}, but this agent has {_current.Version}"
        : null;

    private void Save(string name, string text)
    {
        WriteIfChanged(name, text);
        _current = Activate(_configured);
        Changed?.Invoke();
    }

    private ActiveCredentials Activate(ConfiguredTexts configured)
    {
        var persisted = new PersistedTexts(ReadPersisted(CertificateName), ReadPersisted(IssuerName), ReadPersisted(HistoryName));
        ActiveCredentials active = persisted.Select(configured, reason => RenewalLog.PersistedFileIgnored(_logger, _directory, reason));
        WriteIfChanged(CaName, CertificateChains.ToPem(active.Trusted));
        WriteIfChanged(CertificateName, PersistedTexts.FormatCertificate(active.Origin, CertificateChains.ToPem(active.Chain), active.Key));
        return active;
    }

    private string GetPath(string name) => Path.Combine(_directory, name);

    private string? ReadPersisted(string name) => File.Exists(GetPath(name)) ? Read(GetPath(name)) : null;

    private static ConfiguredTexts ReadConfigured(AgentConfig config) => new(
        Read(config.Tls.CaFile), Read(config.Tls.CertFile), Read(config.Tls.KeyFile),
        config.Server.Enabled ? Read(config.AutoRenew!.IssuerFile) : null);

    private static string Read(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex) || ex is ArgumentException)
        {
            throw new CertificateException(GoErrors.File("open", path, ex));
        }
    }

    /// <summary>A restart writes nothing, so it succeeds with a full disk.</summary>
    private void WriteIfChanged(string name, string text)
    {
        if (ReadPersisted(name) == text) return;
        try
        {
            if (!Directory.Exists(_directory))
            {
                PlatformFiles.CreateDirectory(_directory, PlatformFiles.PrivateDirectory);
                DiskSync.SyncParentDirectory(_directory);
            }

            AtomicFile.Write(GetPath(name), Encoding.UTF8.GetBytes(text), durable: true);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new CertificateException(GoErrors.File("write", GetPath(name), ex));
        }
    }
}
