using System.Buffers.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries.Core;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Normalizes and validates <c>jwt-provider</c> entries.</summary>
internal static class JwtProviderRules
{
    private const int DefaultClockSkewSeconds = 30;

    public static JwtProviderConfigEntry Normalize(JwtProviderConfigEntry entry) =>
        entry.ClockSkewSeconds == 0 ? entry with { ClockSkewSeconds = DefaultClockSkewSeconds } : entry;

    public static string? Check(JwtProviderConfigEntry entry) => entry.KeySet switch
    {
        { Local: { } local, Remote: null } => Check(local),
        { Local: null, Remote: { } remote } => Check(remote) is { } error ? "JSONWebKeySet.Remote." + error : null,
        _ => "JSONWebKeySet needs exactly one of Local and Remote",
    }
    ?? EntryLists.FirstError("Locations", entry.Locations, Check)
    ?? (entry.Forwarding is { HeaderName: "" } ? "Forwarding.HeaderName is required" : null);

    private static string? Check(JwtLocation location)
    {
        string[] names = [.. new[] { location.Header?.Name, location.QueryParam?.Name, location.Cookie?.Name }.OfType<string>()];
        if (names.Length != 1) return "a location needs exactly one of Header, QueryParam and Cookie";
        return names[0].Length == 0 ? ConfigEntryRules.NameRequired : null;
    }

    private static string? Check(LocalJwks keys)
    {
        if (!IsExactlyOne(keys.Jwks.Length > 0, keys.Filename.Length > 0))
            return "JSONWebKeySet.Local needs exactly one of JWKS and Filename";
        return Base64.IsValid(keys.Jwks) ? null : "JSONWebKeySet.Local.JWKS must be encoded in base64";
    }

    private static string? Check(RemoteJwks keys)
    {
        if (!Uri.TryCreate(keys.Uri, UriKind.Absolute, out _)) return $"URI must be an absolute URL, not {GoText.Quote(keys.Uri)}";
        if (keys.RetryPolicy?.RetryPolicyBackOff is { MaxIntervalNs: not 0 } backoff && backoff.BaseIntervalNs > backoff.MaxIntervalNs)
            return "RetryPolicy.RetryPolicyBackOff.MaxInterval must be at least BaseInterval";
        if (keys.Cluster is not { } cluster) return null;
        if (cluster.DiscoveryType is not ("" or "STATIC" or "STRICT_DNS" or "LOGICAL_DNS" or "EDS" or "ORIGINAL_DST"))
            return "JWKSCluster.DiscoveryType must be STATIC, STRICT_DNS, LOGICAL_DNS, EDS or ORIGINAL_DST";
        if (cluster.Trust is not { } trust) return null;
        if (!IsExactlyOne(trust.CaCertificateProviderInstance is not null, trust.TrustedCa is not null))
            return "JWKSCluster.TLSCertificates needs exactly one of CaCertificateProviderInstance and TrustedCA";
        return trust.TrustedCa is not { } ca || IsExactlyOne(
            ca.Filename.Length > 0, ca.EnvironmentVariable.Length > 0, ca.InlineString.Length > 0, ca.InlineBytes is { Length: > 0 })
            ? null
            : "JWKSCluster.TLSCertificates.TrustedCA needs exactly one of Filename, EnvironmentVariable, InlineString and InlineBytes";
    }

    private static bool IsExactlyOne(params bool[] conditions) => conditions.Count(static isTrue => isTrue) == 1;
}
