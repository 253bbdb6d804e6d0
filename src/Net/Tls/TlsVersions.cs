using System.Security.Authentication;

namespace Consul.Fast.Net.Tls;

/// <summary>Maps the configuration's TLS version names.</summary>
internal static class TlsVersions
{
    public const string Names = "tls10, tls11, tls12, tls13";

    /// <summary>Returns whether the minimum version enables versions that the system's TLS library rejects by default.</summary>
    public static bool HasOld(string minimum) => minimum is "tls10" or "tls11" or "";

    /// <summary>Returns all versions from the named minimum upward, or none if the name is unknown.</summary>
    public static SslProtocols From(string minimum)
    {
        // Old versions are obsolete; configuring one means that a peer supports nothing newer.
#pragma warning disable SYSLIB0039, CA5397, CA5398
        const SslProtocols Tls10 = SslProtocols.Tls;
        const SslProtocols Tls11 = SslProtocols.Tls11;
        const SslProtocols Tls13 = SslProtocols.Tls13;
        const SslProtocols Tls12 = SslProtocols.Tls12 | Tls13;
        return minimum switch
        {
            "tls10" or "" => Tls10 | Tls11 | Tls12,
            "tls11" => Tls11 | Tls12,
            "tls12" => Tls12,
            "tls13" => Tls13,
            _ => SslProtocols.None,
        };
#pragma warning restore SYSLIB0039, CA5397, CA5398
    }
}
