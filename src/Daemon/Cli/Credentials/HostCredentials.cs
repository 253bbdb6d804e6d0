using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Cli.Certificates;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Credentials;

/// <summary>The certificate in a host's directory. Its names are retained when it is replaced, including any that were added.</summary>
internal sealed record HostCredentials(string Directory, HostIdentity Identity, CertificateNaming Naming)
{
    /// <summary>Reads every directory in <c>hosts</c>, and warns about those without a certificate from <c>init</c>.</summary>
    /// <exception cref="CertificateException">The directories cannot be listed.</exception>
    public static List<HostCredentials> ReadAll(string hostsDirectory, TextWriter errors)
    {
        List<HostCredentials> hosts = [];
        foreach (string directory in List(hostsDirectory).Order(StringComparer.Ordinal))
        {
            try
            {
                hosts.Add(Read(directory));
            }
            catch (CertificateException ex)
            {
                errors.WriteLine($"Warning: skipping {directory}: {ex.Message}");
            }
        }

        return hosts;
    }

    /// <exception cref="CertificateException">The CA has expired, or a file cannot be written.</exception>
    public void Replace(ClusterCa ca, long days) => CredentialFile.ReplaceAll(ca.CreateHostFiles(Directory, Identity, Naming, days));

    private static HostCredentials Read(string directory)
    {
        string file = Path.Combine(directory, ClusterCa.HostCertificateFile);
        X509Certificate2 certificate = CertificateChains.Parse(CertificatePair.Read(file, "certificate", "-dir"), file)[0];
        HostIdentity identity = HostIdentity.Read(Path.GetFileName(directory), certificate)
            ?? throw new CertificateException($"{file} does not have the names that \"consul-fast init\" gives a host");
        return new HostCredentials(directory, identity, CertificateNaming.Create(certificate));
    }

    private static string[] List(string hostsDirectory)
    {
        try
        {
            return System.IO.Directory.GetDirectories(hostsDirectory);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new CertificateException(GoErrors.File("open", hostsDirectory, ex));
        }
    }
}
