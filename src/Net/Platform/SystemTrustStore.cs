using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Platform.Linux;

namespace Consul.Fast.Net.Platform;

/// <summary>
/// Selects the files from which .NET reads the system's CAs on Linux. Child processes are not affected. Change the selection before the
/// process starts a thread or verifies a certificate.
/// </summary>
public static class SystemTrustStore
{
    private const string FileVariable = "SSL_CERT_FILE";
    private const string DirectoryVariable = "SSL_CERT_DIR";

    /// <summary>The CA bundles of the Debian, Red Hat, SUSE and Alpine families.</summary>
    private static readonly string[] s_bundles =
    [
        "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
        "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem",
    ];

    /// <summary>Empties the store for this process. .NET would parse all of it even for a chain that trusts only a custom CA.</summary>
    public static void Disable()
    {
        if (!OperatingSystem.IsLinux()) return;
        NativeEnvironment.Override(FileVariable, "");
        NativeEnvironment.Override(DirectoryVariable, "");
    }

    /// <summary>
    /// Returns whether the store has a certificate that is not a root. .NET uses those only to complete a chain. Always false on other
    /// systems, whose store of intermediates implies no trust.
    /// </summary>
    public static bool ContainsNonRoot(X509Certificate2 certificate)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        if (!OperatingSystem.IsLinux()) return false;
        using var store = new X509Store(StoreName.CertificateAuthority, StoreLocation.LocalMachine, OpenFlags.ReadOnly);
        bool isFound = false;
        foreach (X509Certificate2 stored in store.Certificates)
        {
            using (stored) isFound |= stored.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span);
        }

        return isFound;
    }

    /// <summary>Replaces the default paths of a linked OpenSSL, which are those of the build host, with this host's.</summary>
    internal static void UseHostPaths()
    {
        if (Environment.GetEnvironmentVariable(FileVariable) is null)
            NativeEnvironment.Override(FileVariable, Array.Find(s_bundles, File.Exists) ?? s_bundles[0]);
        if (Environment.GetEnvironmentVariable(DirectoryVariable) is null) NativeEnvironment.Override(DirectoryVariable, "/etc/ssl/certs");
    }
}
