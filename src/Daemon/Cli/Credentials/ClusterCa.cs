using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Cli.Certificates;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Credentials;

/// <summary>
/// The CA in a cluster's <c>admin</c> directory, and the files that it issues to the hosts and the operator. All methods throw
/// <see cref="CertificateException"/> with a message for the user.
/// </summary>
internal sealed class ClusterCa : IDisposable
{
    public const string CaName = "consul-agent-ca.pem";
    public const string OperatorCertificateName = "cli.pem";
    public const string OperatorKeyName = "cli-key.pem";

    /// <summary>The common name of the operator's certificate.</summary>
    public const string OperatorName = "cli.consul";

    public const string HostCaFile = "tls/ca.pem";
    public const string HostCertificateFile = "tls/agent.pem";
    public const string HostKeyFile = "tls/agent-key.pem";
    public const string HostIssuerFile = "tls/issuer.pem";

    private const string HostConfigFile = "auto-renew.hcl";
    private const string KeyName = "consul-agent-ca-key.pem";
    private const string HistoryName = "ca-history.pem";

    /// <summary>Holds a new key and history while the other files are replaced, so that an interrupted change can be completed.</summary>
    private const string UpdateName = "ca-update.pem";
    private const long MinDays = 3650;

    private SigningCa _ca;

    /// <summary>The CA's certificate from its predecessor, for clients that have the previous CA file. May be empty.</summary>
    private string _crossCertificate = "";

    private ClusterCa(SigningCa ca, X509Certificate2[] trusted) => (_ca, Trusted) = (ca, trusted);

    public DateTime NotAfter => _ca.NotAfter;

    /// <summary>The contents of the CA file.</summary>
    public X509Certificate2[] Trusted { get; private set; }

    /// <summary>Null until the cluster has opted in to automatic renewal.</summary>
    public CaHistory? History { get; private set; }

    /// <summary>Creates a CA that lasts ten years, or the given number of days if that is longer.</summary>
    public static ClusterCa Create(long days)
    {
        SigningCa ca = CreateSigningCa(days);
        return new ClusterCa(ca, [ca.Certificate]) { History = CaHistory.Create(ca) };
    }

    public static ClusterCa Read(string adminDirectory)
    {
        (string caFile, string historyFile) = (Path.Combine(adminDirectory, CaName), Path.Combine(adminDirectory, HistoryName));
        CompleteUpdate(adminDirectory);
        string pem = CertificatePair.Read(caFile, "CA", "-dir");
        X509Certificate2[] trusted = CertificateChains.Parse(pem, caFile);
        var ca = new ClusterCa(ReadSigningCa(pem, caFile, Path.Combine(adminDirectory, KeyName)), trusted);
        if (!File.Exists(historyFile))
        {
            // Both files are created when a cluster opts in. A new history would conflict with the servers' history.
            return !File.Exists(Path.Combine(adminDirectory, OperatorCertificateName)) ? ca
                : throw new CertificateException($"{historyFile} is missing. Restore it from a backup of the cluster directory.");
        }

        string history = CertificatePair.Read(historyFile, "CA history", "-dir");
        (ca.History, ca._crossCertificate) = ParseHistory(history, historyFile);
        return CertificateChains.HaveSameKey(ca.History.Newest, ca._ca.Certificate) ? ca : throw new CertificateException(
            $"{historyFile} does not end with the CA in {caFile}. Restore both files from the same backup.");
    }

    /// <summary>Returns the current and earlier CAs, and the history's version. Does not need the CA's key.</summary>
    public static (X509Certificate2[] Cas, int Version) ReadKnownCas(string adminDirectory)
    {
        (string caFile, string historyFile) = (Path.Combine(adminDirectory, CaName), Path.Combine(adminDirectory, HistoryName));
        CompleteUpdate(adminDirectory);
        X509Certificate2[] trusted = CertificateChains.Parse(CertificatePair.Read(caFile, "CA", "-dir"), caFile);
        if (!File.Exists(historyFile)) return (trusted, CaHistory.FirstVersion);
        var history = CaHistory.Parse(CertificatePair.Read(historyFile, "CA history", "-dir"), historyFile);
        return ([.. trusted, .. history.Cas], history.Version);
    }

    public void AddAdminFiles(NewFiles files, string adminDirectory, long days) => CredentialFile.AddAll(files,
    [
        new(Path.Combine(adminDirectory, CaName), CertificateChains.ToPem(Trusted), IsPublic: true),
        new(Path.Combine(adminDirectory, KeyName), _ca.Key.Export()),
        new(Path.Combine(adminDirectory, HistoryName), History!.ToPem(), IsPublic: true),
        .. CreateOperatorFiles(adminDirectory, days),
    ]);

    public void AddHostFiles(NewFiles files, string hostDirectory, HostIdentity host, long days) =>
        CredentialFile.AddAll(files, CreateHostFiles(hostDirectory, host, host.CreateNaming(), days));

    /// <summary>Creates the operator's client certificate, for agents that require one for HTTPS.</summary>
    public CredentialFile[] CreateOperatorFiles(string adminDirectory, long days)
    {
        IssuedCertificate issued = Issue(CertificateNaming.Create(OperatorName, [OperatorName], [], [CertificateNaming.ClientUse]), days);
        return
        [
            new(Path.Combine(adminDirectory, OperatorCertificateName), issued.Certificate, IsPublic: true),
            new(Path.Combine(adminDirectory, OperatorKeyName), issued.Key),
        ];
    }

    public List<CredentialFile> CreateHostFiles(string hostDirectory, HostIdentity host, CertificateNaming naming, long days)
    {
        IssuedCertificate issued = Issue(naming, days);
        List<CredentialFile> files =
        [
            new(Path.Combine(hostDirectory, HostCaFile), CertificateChains.ToPem(Trusted), IsPublic: true),
            new(Path.Combine(hostDirectory, HostCertificateFile), issued.Certificate, IsPublic: true),
            new(Path.Combine(hostDirectory, HostKeyFile), issued.Key),
        ];
        if (History is null) return files;
        if (host.IsServer) files.Add(new(Path.Combine(hostDirectory, HostIssuerFile), CreateIssuer(host.Name).ToPem()));
        files.Add(new(Path.Combine(hostDirectory, HostConfigFile), FormatConfig(host), IsPublic: true));
        return files;
    }

    public Issuer CreateIssuer(string name) => Issuer.Create(_ca, _crossCertificate, History!, name, DateTimeOffset.UtcNow);

    public void CheckNotExpired()
    {
        if (NotAfter <= DateTime.UtcNow)
            throw new CertificateException($"The CA expired at {NotAfter:u}. Replace it with \"consul-fast init rotate-ca\".");
    }

    /// <summary>Makes all further host files enable automatic renewal.</summary>
    public void EnableRenewal(string adminDirectory) => Save(adminDirectory, _ca, CaHistory.Create(_ca), crossCertificate: "");

    /// <summary>Replaces the CA with a new one. Both are trusted until <see cref="FinishRotation"/>.</summary>
    public void StartRotation(string adminDirectory, long days)
    {
        CaHistory history = History ?? CaHistory.Create(_ca);
        SigningCa next = CreateSigningCa(days);
        CaHistory rotating = history.StartRotation(_ca, next);
        string cross = _ca.CrossSign(next, new Validity(DateTimeOffset.UtcNow, next.NotAfter).Backdate());
        string retiredKeyFile = Path.Combine(adminDirectory, $"retired-ca-{history.Cas.Count}-key.pem");
        CredentialFile.ReplaceAll(new CredentialFile(retiredKeyFile, _ca.Key.Export()));
        Save(adminDirectory, next, rotating, cross);
    }

    public void FinishRotation(string adminDirectory) => Save(adminDirectory, _ca, History!.FinishRotation(_ca), _crossCertificate);

    public void Dispose() => _ca.Dispose();

    private static SigningCa ReadSigningCa(string pem, string caFile, string keyFile)
    {
        string key = CertificatePair.Read(keyFile, "CA key", "-dir");
        try
        {
            return SigningCa.Read(pem, key);
        }
        catch (CertificateException ex)
        {
            throw new CertificateException($"Error reading the CA from {caFile} and {keyFile}: {ex.Message}");
        }
    }

    private static SigningCa CreateSigningCa(long days)
    {
        Validity validity = Validity.ForDays(DateTimeOffset.UtcNow, Math.Max(MinDays, days)).Backdate();
        IssuedCertificate ca = SigningCa.Create(name: "", validity, permitted: [], identity: "");
        return SigningCa.Read(ca.Certificate, ca.Key);
    }

    private IssuedCertificate Issue(CertificateNaming naming, long days)
    {
        CheckNotExpired();
        using var key = SigningKey.Create();
        IssuedCertificate issued = _ca.Issue(naming, key, Validity.ForDays(DateTimeOffset.UtcNow, days).Backdate());
        return issued with { Certificate = issued.Certificate + _crossCertificate };
    }

    private void Save(string adminDirectory, SigningCa ca, CaHistory history, string crossCertificate)
    {
        string update = ca.Key.Export() + history.ToPem() + crossCertificate;
        CredentialFile.ReplaceAll(new CredentialFile(Path.Combine(adminDirectory, UpdateName), update));
        CompleteUpdate(adminDirectory);
        // The previous CA is not disposed, because the history may refer to its certificate.
        (_ca, Trusted, History, _crossCertificate) = (ca, history.Apply(Trusted), history, crossCertificate);
    }

    private static void CompleteUpdate(string adminDirectory)
    {
        (string updateFile, string caFile) = (Path.Combine(adminDirectory, UpdateName), Path.Combine(adminDirectory, CaName));
        if (!File.Exists(updateFile)) return;
        string update = CertificatePair.Read(updateFile, "CA update", "-dir");
        (CaHistory history, string cross) = ParseHistory(update, updateFile);
        X509Certificate2[] trusted = history.Apply(CertificateChains.Parse(CertificatePair.Read(caFile, "CA", "-dir"), caFile));
        using SigningKey key = SigningKey.Read(update, updateFile);
        CredentialFile.ReplaceAll(
            new CredentialFile(caFile, CertificateChains.ToPem(trusted), IsPublic: true),
            new CredentialFile(Path.Combine(adminDirectory, KeyName), key.Export()),
            new CredentialFile(Path.Combine(adminDirectory, HistoryName), history.ToPem() + cross, IsPublic: true));
        try
        {
            File.Delete(updateFile);
            DiskSync.SyncParentDirectory(updateFile);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new CertificateException(GoErrors.File("remove", updateFile, ex));
        }
    }

    private static (CaHistory History, string CrossCertificate) ParseHistory(string pem, string file)
    {
        var history = CaHistory.Parse(pem, file);
        return (history, history.Cas.Count > 1 ? CertificateChains.ToPem(CertificateChains.Parse(pem, file)) : "");
    }

    private static string FormatConfig(HostIdentity host) => host.IsServer
        ? $$"""
            # Renews the certificates of this server and of the clients. The issuer file has a key that must stay on this server.
            auto_renew {
              enabled     = true
              issuer_file = "{{ConfigDirectoryPaths.Prefix}}{{HostIssuerFile}}"
            }

            """
        : """
            # Renews this agent's certificate through the servers.
            auto_renew {
              enabled = true
            }

            """;
}
