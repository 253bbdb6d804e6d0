using System.Text.Json;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Login.Jwt;

/// <summary>The claims of a JWT. Times are in Unix seconds, and 0 if absent.</summary>
internal sealed record TokenClaims
{
    public const string WrongIssuer = $"error validating claims: {Library}validation failed, invalid issuer claim (iss)";

    private const string Library = "square/go-jose/jwt: ";

    public string Issuer { get; private init; } = "";

    public IReadOnlyList<string> Audiences { get; private init; } = [];

    public long Expires { get; private init; }

    public long NotBefore { get; private init; }

    public long IssuedAt { get; private init; }

    /// <summary>All claims, as a JSON object.</summary>
    public JsonElement All { get; private init; }

    /// <summary>Parses the claims. On failure, returns null and sets the error message.</summary>
    public static TokenClaims? Read(byte[] payload, out string error)
    {
        if (!JsonInput.TryParse(payload, out JsonElement root, out error)) return null;
        if (root.ValueKind != JsonValueKind.Object)
        {
            error = Library + "expected claims to be value convertible into JSON object";
            return null;
        }

        var claims = new TokenClaims
        {
            Issuer = Text(root, "iss", ref error),
            Audiences = Texts(root, "aud", ref error),
            Expires = Seconds(root, "exp", ref error),
            NotBefore = Seconds(root, "nbf", ref error),
            IssuedAt = Seconds(root, "iat", ref error),
            All = root,
        };
        return error.Length == 0 ? claims : null;
    }

    /// <summary>Validates the audience claim against the bound audiences, if any. Returns an error message, or null on success.</summary>
    /// <param name="isStrict">Whether to reject a token that has an audience when no audiences are bound.</param>
    public string? CheckAudience(IReadOnlyList<string> bound, bool isStrict)
    {
        if (bound.Count == 0)
            return isStrict && Audiences.Count > 0 ? "audience claim found in JWT but no audiences are bound" : null;
        return bound.Any(Audiences.Contains) ? null : "aud claim does not match any bound audience";
    }

    /// <summary>
    /// Validates the issuer and the time claims. Returns an error message, or null on success. At least one time claim is required, and
    /// missing time claims are derived from those present.
    /// </summary>
    public string? CheckTimes(JwtSettings settings, DateTimeOffset now)
    {
        const long DefaultLeeway = 150;
        if (IssuedAt == 0 && Expires == 0 && NotBefore == 0) return "no issue time, notbefore, or expiration time encoded in token";
        long until = Expires != 0 ? Expires : Math.Max(IssuedAt, NotBefore) + Leeway(settings.ExpirationLeeway, DefaultLeeway);
        long from = NotBefore != 0 ? NotBefore : IssuedAt != 0 ? IssuedAt : until - Leeway(settings.NotBeforeLeeway, DefaultLeeway);
        double skew = Leeway(settings.ClockSkewLeeway, 60);
        double second = (now - DateTimeOffset.UnixEpoch).TotalSeconds;
        if (settings.Issuer.Length > 0 && settings.Issuer != Issuer) return WrongIssuer;
        string? error = null;
        if (second + skew < from) error = "validation failed, token not valid yet (nbf)";
        else if (second - skew > until) error = "validation failed, token is expired (exp)";
        else if (second + skew < IssuedAt) error = "validation field, token issued in the future (iat)";
        return error is null ? null : $"error validating claims: {Library}{error}";
    }

    private static long Leeway(TimeSpan configured, long usual) =>
        configured == TimeSpan.Zero ? usual : Math.Max(0, (long)configured.TotalSeconds);

    private static string Text(JsonElement claims, string name, ref string error)
    {
        if (!claims.TryGetProperty(name, out JsonElement value) || value.ValueKind == JsonValueKind.Null) return "";
        if (value.ValueKind == JsonValueKind.String) return value.GetString()!;
        error = $"claim {name} is not a string";
        return "";
    }

    private static IReadOnlyList<string> Texts(JsonElement claims, string name, ref string error)
    {
        if (!claims.TryGetProperty(name, out JsonElement value) || value.ValueKind == JsonValueKind.Null) return [];
        if (value.ValueKind == JsonValueKind.String) return [value.GetString()!];
        if (value.ValueKind == JsonValueKind.Array && value.EnumerateArray().All(static item => item.ValueKind == JsonValueKind.String))
            return [.. value.EnumerateArray().Select(static item => item.GetString()!)];
        error = Library + "expected string or array value to unmarshal to Audience";
        return [];
    }

    private static long Seconds(JsonElement claims, string name, ref string error)
    {
        // Clamp far beyond any real date, so that time arithmetic cannot overflow.
        const double Max = 1e15;
        if (!claims.TryGetProperty(name, out JsonElement value) || value.ValueKind == JsonValueKind.Null) return 0;
        if (value.ValueKind == JsonValueKind.Number && value.TryGetDouble(out double number)) return (long)Math.Clamp(number, -Max, Max);
        error = Library + "expected number value to unmarshal NumericDate";
        return 0;
    }
}
