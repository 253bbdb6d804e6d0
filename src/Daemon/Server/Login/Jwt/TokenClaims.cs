using System.Text.Json;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Server.Login.Jwt;

/// <summary>What a token says. Times are in seconds since 1970, 0 for none.</summary>
internal sealed record TokenClaims
{
    public const string WrongIssuer = $"error validating claims: {Library}validation failed, invalid issuer claim (iss)";

    private const string Library = "square/go-jose/jwt: ";

    public string Issuer { get; private init; } = "";

    public IReadOnlyList<string> Audiences { get; private init; } = [];

    public long Expires { get; private init; }

    public long NotBefore { get; private init; }

    public long IssuedAt { get; private init; }

    /// <summary>Everything, an object.</summary>
    public JsonElement All { get; private init; }

    /// <summary>Null with the text of the fault.</summary>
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

    /// <summary>Null when a bound audience is among those of the token, or none is bound.</summary>
    /// <param name="isStrict">A token for somebody must not be taken by who has no name for himself.</param>
    public string? CheckAudience(IReadOnlyList<string> bound, bool isStrict)
    {
        if (bound.Count == 0)
            return isStrict && Audiences.Count > 0 ? "audience claim found in JWT but no audiences are bound" : null;
        return bound.Any(Audiences.Contains) ? null : "aud claim does not match any bound audience";
    }

    /// <summary>
    /// Null when the token is good now and from the right issuer. It must say something about time; what it does not say is taken from
    /// what it does.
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
        string? fault = null;
        if (second + skew < from) fault = "validation failed, token not valid yet (nbf)";
        else if (second - skew > until) fault = "validation failed, token is expired (exp)";
        else if (second + skew < IssuedAt) fault = "validation field, token issued in the future (iat)";
        return fault is null ? null : $"error validating claims: {Library}{fault}";
    }

    private static long Leeway(TimeSpan configured, long usual) =>
        configured == TimeSpan.Zero ? usual : Math.Max(0, (long)configured.TotalSeconds);

    private static string Text(JsonElement claims, string name, ref string error)
    {
        if (!claims.TryGetProperty(name, out JsonElement value) || value.ValueKind == JsonValueKind.Null) return "";
        if (value.ValueKind == JsonValueKind.String) return value.GetString()!;
        error = $"claim {name} is no text";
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
        // Far beyond any date, so that sums of times stay numbers.
        const double Max = 1e15;
        if (!claims.TryGetProperty(name, out JsonElement value) || value.ValueKind == JsonValueKind.Null) return 0;
        if (value.ValueKind == JsonValueKind.Number && value.TryGetDouble(out double number)) return (long)Math.Clamp(number, -Max, Max);
        error = Library + "expected number value to unmarshal NumericDate";
        return 0;
    }
}
