using System.Net.Security;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Net.Tls;

/// <summary>Maps the configuration's cipher suite names.</summary>
internal static class CipherSuites
{
    /// <summary>The TLS 1.3 suites, which are always enabled: Consul's cipher suite setting applies only to older versions.</summary>
    private static readonly TlsCipherSuite[] Always =
    [
        TlsCipherSuite.TLS_AES_128_GCM_SHA256, TlsCipherSuite.TLS_AES_256_GCM_SHA384, TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
    ];

    private static readonly Dictionary<string, TlsCipherSuite> Known = new(StringComparer.Ordinal)
    {
        ["TLS_RSA_WITH_3DES_EDE_CBC_SHA"] = TlsCipherSuite.TLS_RSA_WITH_3DES_EDE_CBC_SHA,
        ["TLS_RSA_WITH_RC4_128_SHA"] = TlsCipherSuite.TLS_RSA_WITH_RC4_128_SHA,
        ["TLS_RSA_WITH_AES_128_CBC_SHA"] = TlsCipherSuite.TLS_RSA_WITH_AES_128_CBC_SHA,
        ["TLS_RSA_WITH_AES_256_CBC_SHA"] = TlsCipherSuite.TLS_RSA_WITH_AES_256_CBC_SHA,
        ["TLS_RSA_WITH_AES_128_CBC_SHA256"] = TlsCipherSuite.TLS_RSA_WITH_AES_128_CBC_SHA256,
        ["TLS_RSA_WITH_AES_128_GCM_SHA256"] = TlsCipherSuite.TLS_RSA_WITH_AES_128_GCM_SHA256,
        ["TLS_RSA_WITH_AES_256_GCM_SHA384"] = TlsCipherSuite.TLS_RSA_WITH_AES_256_GCM_SHA384,
        ["TLS_ECDHE_ECDSA_WITH_RC4_128_SHA"] = TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_RC4_128_SHA,
        ["TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA"] = TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA,
        ["TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA"] = TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA,
        ["TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256"] = TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256,
        ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"] = TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
        ["TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"] = TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
        ["TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305"] = TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
        ["TLS_ECDHE_RSA_WITH_RC4_128_SHA"] = TlsCipherSuite.TLS_ECDHE_RSA_WITH_RC4_128_SHA,
        ["TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA"] = TlsCipherSuite.TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA,
        ["TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA"] = TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA,
        ["TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA"] = TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA,
        ["TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256"] = TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256,
        ["TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"] = TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        ["TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"] = TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        ["TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305"] = TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
    };

    /// <summary>
    /// Returns an explicit list of the default suites without the broken ciphers, or null on Windows, where the OS decides.
    /// </summary>
    public static CipherSuitesPolicy? ForOldRules() => !PlatformTls.CanSelectCipherSuites ? null : new CipherSuitesPolicy(
        Always.Concat(Known.Where(static pair => !IsBroken(pair.Key)).Select(static pair => pair.Value).Reverse()));

    /// <summary>
    /// Creates the policy for the named suites; a null policy means the library's defaults. Returns false with an error for an unknown
    /// name.
    /// </summary>
    /// <param name="isOld">Whether legacy TLS rules apply, which always require an explicit list.</param>
    public static bool TryCreate(IReadOnlyList<string> names, bool isOld, out CipherSuitesPolicy? policy, out string? error)
    {
        policy = isOld ? ForOldRules() : null;
        error = null;
        if (names.Count == 0) return true;
        var suites = new List<TlsCipherSuite>(names.Count + Always.Length);
        foreach (string name in names)
        {
            if (!Known.TryGetValue(name, out TlsCipherSuite suite)) error = $"unsupported cipher \"{name}\"";
            else suites.Add(suite);
        }

        if (error is not null) return false;
        if (!PlatformTls.CanSelectCipherSuites)
        {
            error = "tls_cipher_suites: cipher suites are controlled by the operating system on this platform";
            return false;
        }

        policy = new CipherSuitesPolicy(suites.Concat(Always));
        return true;
    }

    private static bool IsBroken(string name) =>
        name.Contains("_RC4_", StringComparison.Ordinal) || name.Contains("_3DES_", StringComparison.Ordinal);
}
