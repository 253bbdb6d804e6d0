using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Config.Entries;

/// <summary>
/// Finds the JWT providers whose <c>https</c> key server Envoy does not verify. Only a write that creates or changes such a provider is
/// rejected, so stored, restored and replicated providers keep working.
/// </summary>
internal static class KeyServerTrust
{
    /// <returns>The problem and its fix, or null.</returns>
    public static string? Check(IConfigEntry? entry) =>
        entry is JwtProviderConfigEntry { KeySet.Remote: { Cluster: not { Trust.TrustedCa: not null } } keys }
        && Uri.TryCreate(keys.Uri, UriKind.Absolute, out Uri? url) && url.Scheme == Uri.UriSchemeHttps
            ? $"the https key server of the JWT provider {GoText.Quote(entry.Name)} has no TrustedCA, so Envoy would accept keys from any "
                + "server; in JSONWebKeySet.Remote, set "
                + "JWKSCluster { TLSCertificates { TrustedCA { Filename = \"/etc/ssl/certs/ca-certificates.crt\" } } }"
            : null;

    /// <summary>Checks an entry unless it equals the stored one.</summary>
    public static string? CheckChange(IConfigEntry entry, IConfigEntry? stored) =>
        Check(entry) is { } problem && (stored is null || !ConfigEntryRules.Same(stored, entry)) ? problem : null;
}
