using Consul.Fast.Daemon.Filter;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Login.Jwt;

/// <summary>The configuration of a <c>jwt</c> auth method, decoded but not validated.</summary>
internal sealed record JwtSettings
{
    private static readonly HashSet<string> s_algorithms =
        ["RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512", "EdDSA"];

    private static readonly RecordSelectable<LoginIdentity> s_selectors = new RecordSelectable<LoginIdentity>()
        .Field("value", static identity => identity.Values, new MapSelectable<string>(StringSelectable.Instance))
        .Field("list", static identity => identity.Lists, new MapSelectable<IReadOnlyList<string>?>(StringListSelectable.Instance));

    public IReadOnlyList<string> PublicKeys { get; private init; } = [];

    public string KeysUrl { get; private init; } = "";

    public string KeysCaPem { get; private init; } = "";

    public string DiscoveryUrl { get; private init; } = "";

    public string DiscoveryCaPem { get; private init; } = "";

    /// <summary>The accepted signing algorithms. Empty means RS256 with discovery, and otherwise any that fits the key.</summary>
    public IReadOnlyList<string> Algorithms { get; private init; } = [];

    public string Issuer { get; private init; } = "";

    public IReadOnlyList<string> Audiences { get; private init; } = [];

    /// <summary>Maps each claim to the name under which binding rules see its value.</summary>
    public SortedMap<string> Values { get; private init; } = SortedMap<string>.Empty;

    /// <inheritdoc cref="Values"/>
    public SortedMap<string> Lists { get; private init; } = SortedMap<string>.Empty;

    public TimeSpan ExpirationLeeway { get; private init; }

    public TimeSpan NotBeforeLeeway { get; private init; }

    public TimeSpan ClockSkewLeeway { get; private init; }

    public LoginTerms Terms => new([.. Values.Select(static pair => "value." + pair.Value).Distinct()], s_selectors);

    /// <summary>Decodes the configuration. On failure, returns null and sets the error message.</summary>
    public static JwtSettings? Read(FreeMap? config, out string error)
    {
        var settings = new MethodSettings(config);
        var read = new JwtSettings
        {
            PublicKeys = settings.Texts("JWTValidationPubKeys"),
            KeysUrl = settings.Text("JWKSURL"),
            KeysCaPem = settings.Text("JWKSCACert"),
            DiscoveryUrl = settings.Text("OIDCDiscoveryURL"),
            DiscoveryCaPem = settings.Text("OIDCDiscoveryCACert"),
            Algorithms = settings.Texts("JWTSupportedAlgs"),
            Issuer = settings.Text("BoundIssuer"),
            Audiences = settings.Texts("BoundAudiences"),
            Values = settings.Map("ClaimMappings"),
            Lists = settings.Map("ListClaimMappings"),
            ExpirationLeeway = settings.Duration("ExpirationLeeway"),
            NotBeforeLeeway = settings.Duration("NotBeforeLeeway"),
            ClockSkewLeeway = settings.Duration("ClockSkewLeeway"),
        };
        error = settings.Finish() ?? "";
        return error.Length == 0 ? read : null;
    }

    /// <summary>Returns an error message unless exactly one key source is configured.</summary>
    public string? CheckSources()
    {
        int sources = (PublicKeys.Count > 0 ? 1 : 0) + (KeysUrl.Length > 0 ? 1 : 0) + (DiscoveryUrl.Length > 0 ? 1 : 0);
        return sources == 1
            ? null : "exactly one of 'JWTValidationPubKeys', 'JWKSURL', or 'OIDCDiscoveryURL' must be set for type \"jwt\"";
    }

    /// <summary>Validates the algorithms and claim mappings. Returns an error message, or null if they are valid.</summary>
    public string? CheckClaims()
    {
        if (Algorithms.FirstOrDefault(static name => !s_algorithms.Contains(name)) is { } unknown)
            return $"Invalid supported algorithm: {unknown}";
        return CheckMappings("ClaimMappings", Values) ?? CheckMappings("ListClaimMappings", Lists);
    }

    private static string? CheckMappings(string name, SortedMap<string> mappings)
    {
        var targets = new HashSet<string>(StringComparer.Ordinal);
        foreach ((_, string target) in mappings)
            if (!targets.Add(target)) return $"{name} contains multiple mappings for key {GoText.Quote(target)}";
        return null;
    }
}
