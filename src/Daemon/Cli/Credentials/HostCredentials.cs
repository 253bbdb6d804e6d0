using System.Net;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Cli.Certificates;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Credentials;

/// <summary>The certificate in a host's directory. Its names are retained when it is replaced, including any that were added.</summary>
/// <param name="Addresses">The certificate's IP addresses.</param>
internal sealed record HostCredentials(string Directory, HostIdentity Identity, CertificateNaming Naming, IPAddress[] Addresses)
{
    /// <summary>Whether the names or addresses differ from those of the certificate on disk.</summary>
    public bool IsChanged { get; private init; }

    /// <summary>
    /// Reads every directory in <c>hosts</c>, and warns about those without a certificate from <c>init</c>. The address follows a
    /// <c>bind_addr</c> that the operator has changed.
    /// </summary>
    /// <exception cref="CertificateException">The directories cannot be listed.</exception>
    public static List<HostCredentials> ReadAll(string hostsDirectory, TextWriter errors)
    {
        List<HostCredentials> hosts = [];
        Dictionary<string, IPAddress> bound = HostDirectory.ReadAll(hostsDirectory, TextWriter.Null)
            .Where(static host => NewHost.IsUnicast(host.Address)).ToDictionary(static host => host.Location, static host => host.Address);
        foreach (string directory in List(hostsDirectory).Order(StringComparer.Ordinal))
        {
            try
            {
                HostCredentials host = Read(directory);
                bool hasMoved = bound.TryGetValue(directory, out IPAddress? address) && !host.Addresses.Contains(address);
                hosts.Add(hasMoved ? host.With(address, names: null, addresses: null) : host);
            }
            catch (CertificateException ex)
            {
                errors.WriteLine($"Warning: skipping {directory}: {ex.Message}");
            }
        }

        return hosts;
    }

    /// <summary>Changes the host's address, and its additional names and addresses. Null leaves a value unchanged.</summary>
    public HostCredentials With(IPAddress? address, IEnumerable<string>? names, IEnumerable<IPAddress>? addresses)
    {
        HostIdentity identity = Identity with { Address = address ?? Identity.Address };
        IPAddress[] all = [.. identity.Addresses.Union(addresses ?? Addresses.Except(Identity.Addresses))];
        var naming = CertificateNaming.CreateAgent(identity.RoleName, [.. identity.DnsNames.Union(names ?? Naming.DnsNames)], all);
        return new HostCredentials(Directory, identity, naming, all) { IsChanged = true };
    }

    /// <exception cref="CertificateException">The CA has expired, or a file cannot be written.</exception>
    public void Replace(ClusterCa ca, long days) => CredentialFile.ReplaceAll(ca.CreateHostFiles(Directory, Identity, Naming, days));

    private static HostCredentials Read(string directory)
    {
        string file = Path.Combine(directory, ClusterCa.HostCertificateFile);
        X509Certificate2 certificate = CertificateChains.Parse(CertificatePair.Read(file, "certificate", "-dir"), file)[0];
        HostIdentity identity = HostIdentity.Read(Path.GetFileName(directory), certificate)
            ?? throw new CertificateException($"{file} does not have the names that \"consul-fast init\" gives a host");
        return new HostCredentials(
            directory, identity, CertificateNaming.Create(certificate), CertificateNaming.ReadNames(certificate).Addresses);
    }

    private static string[] List(string hostsDirectory)
    {
        try
        {
            return Path.Exists(hostsDirectory) ? System.IO.Directory.GetDirectories(hostsDirectory) : [];
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new CertificateException(GoErrors.File("open", hostsDirectory, ex));
        }
    }
}
