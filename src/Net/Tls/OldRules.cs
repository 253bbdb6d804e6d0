using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Net.Tls;

/// <summary>
/// Enables legacy TLS. The system's TLS library rejects RSA keys below 2048 bits and versions before 1.2 even if the operator configured
/// them; these options make it accept both. Encryption stays mandatory, because the cipher suite list contains no null ciphers.
/// </summary>
public static class OldRules
{
    private const int RsaBitsMin = 2048;

    /// <summary>Returns true if a local certificate can be presented only under the legacy rules.</summary>
    public static bool AreNeededFor(X509Certificate2 certificate) => RsaBits(certificate) is > 0 and < RsaBitsMin;

    /// <summary>Configures a client to present its certificate regardless of the key size.</summary>
    public static void Apply(SslClientAuthenticationOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.EncryptionPolicy = Policy(isOld: true);
        options.CipherSuitesPolicy ??= Tls.CipherSuites.ForOldRules();
    }

    internal static EncryptionPolicy Policy(bool isOld)
    {
        // Despite its name, AllowNoEncryption cannot disable encryption here, because the cipher suites are listed explicitly.
#pragma warning disable SYSLIB0040
        return isOld && PlatformTls.CanSelectCipherSuites ? EncryptionPolicy.AllowNoEncryption : EncryptionPolicy.RequireEncryption;
#pragma warning restore SYSLIB0040
    }

    /// <summary>Returns the RSA key size, or 0 for other key types.</summary>
    internal static int RsaBits(X509Certificate2 certificate)
    {
        using RSA? key = certificate.GetRSAPublicKey();
        return key?.KeySize ?? 0;
    }
}
