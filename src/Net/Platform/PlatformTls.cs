using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Platform.Linux;

namespace Consul.Fast.Net.Platform;

/// <summary>The differences between the TLS libraries of the operating systems.</summary>
public static class PlatformTls
{
    /// <summary>False if the operating system selects the cipher suites.</summary>
    public static bool CanSelectCipherSuites => !OperatingSystem.IsWindows();

    public static bool UsesOpenSsl => OperatingSystem.IsLinux();

    /// <summary>Returns whether the default cipher suites are .NET's short list, rather than the choice of the host. Slow.</summary>
    internal static bool UsesRuntimeCipherSuites() => OperatingSystem.IsLinux() && !OpenSslPolicy.MaySelectCipherSuites();

    /// <summary>Removes TLS 1.3 on macOS, where .NET cannot serve it, unless no other version remains.</summary>
    [SuppressMessage("Security", "CA5398", Justification = "Narrows the versions that the operator has configured.")]
    public static SslProtocols Restrict(SslProtocols versions)
    {
        SslProtocols newest = versions & SslProtocols.Tls13;
        return OperatingSystem.IsMacOS() && versions != newest ? versions ^ newest : versions;
    }

    /// <summary>Makes later connections free their record buffers while they are idle, if the TLS library allows that.</summary>
    public static void ReleaseIdleBuffers()
    {
        if (UsesOpenSsl) _ = OpenSslBuffers.TryReleaseWhenIdle();
    }

    /// <summary>Prepares a certificate with its private key for handshakes. Uses only the given issuers, and never downloads any.</summary>
    public static SslStreamCertificateContext CreateContext(X509Certificate2 certificate, X509Certificate2Collection issuers)
    {
        ReleaseIdleBuffers();
        return SslStreamCertificateContext.Create(
            OperatingSystem.IsWindows() ? WindowsKeyStore.Import(certificate) : certificate, issuers, offline: true);
    }
}
