using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Storage.ConfigEntries.Core;

/// <summary>Validates the mesh entry, and the TLS versions that gateways also have. Each check returns the first error, or null.</summary>
internal static class MeshRules
{
    private const string AutomaticVersion = "TLS_AUTO";

    /// <summary>In ascending order.</summary>
    private static readonly string[] s_versions = ["TLSv1_0", "TLSv1_1", "TLSv1_2", "TLSv1_3"];

    private static readonly string[] s_slashActions =
        ["IMPLEMENTATION_SPECIFIC_DEFAULT", "KEEP_UNCHANGED", "REJECT_REQUEST", "UNESCAPE_AND_REDIRECT", "UNESCAPE_AND_FORWARD"];

    private static readonly string[] s_underscoreActions = ["ALLOW", "REJECT_REQUEST", "DROP_HEADER"];

    public static string? Check(MeshConfigEntry entry) =>
        MetaRules.Check(entry.Meta) ?? Check("TLS.Incoming", entry.Tls?.Incoming) ?? Check("TLS.Outgoing", entry.Tls?.Outgoing)
        ?? Check(entry.Http?.Incoming?.RequestNormalization);

    /// <param name="path">The path of the TLS block, for the error message.</param>
    public static string? CheckTls(string path, string minimum, string maximum, IReadOnlyList<string>? ciphers)
    {
        if ((CheckVersion($"{path}.TLSMinVersion", minimum) ?? CheckVersion($"{path}.TLSMaxVersion", maximum)) is { } error) return error;
        if (Array.IndexOf(s_versions, maximum) is >= 0 and var highest && Array.IndexOf(s_versions, minimum) > highest)
            return $"{path}.TLSMinVersion {minimum} is above TLSMaxVersion {maximum}";
        if (ciphers is null) return null;
        if (minimum == s_versions[^1]) return $"{path}.CipherSuites cannot be set with TLSMinVersion {minimum}, whose ciphers are fixed";
        return ciphers.FirstOrDefault(static cipher => !cipher.StartsWith("TLS_", StringComparison.Ordinal)) is { } unknown
            ? $"{path}.CipherSuites: {GoText.Quote(unknown)} is not an IANA cipher suite name" : null;
    }

    private static string? Check(string path, MeshDirectionalTlsConfig? tls) =>
        tls is null ? null : CheckTls(path, tls.MinVersion, tls.MaxVersion, tls.CipherSuites);

    private static string? Check(RequestNormalizationMeshConfig? normalization) => normalization is null ? null
        : CheckChoice("PathWithEscapedSlashesAction", normalization.PathWithEscapedSlashesAction, s_slashActions)
            ?? CheckChoice("HeadersWithUnderscoresAction", normalization.HeadersWithUnderscoresAction, s_underscoreActions);

    private static string? CheckVersion(string field, string version) => CheckChoice(field, version, [AutomaticVersion, .. s_versions]);

    private static string? CheckChoice(string field, string value, string[] choices) => value.Length == 0 || choices.Contains(value)
        ? null : $"{field} must be one of {string.Join(", ", choices)}, not {GoText.Quote(value)}";
}
