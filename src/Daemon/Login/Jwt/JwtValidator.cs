using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Login.Jwt;

/// <summary>
/// The validator for <c>jwt</c> auth methods. The provider's signing keys are configured statically, fetched from a JWKS URL, or found
/// through OIDC discovery. Thread safe.
/// </summary>
/// <param name="keys">The statically configured keys.</param>
/// <param name="remote">The keys published by the provider, or null if the keys are static.</param>
internal sealed class JwtValidator(JwtSettings settings, IReadOnlyList<VerificationKey> keys, RemoteKeys? remote, TimeProvider time)
    : ILoginValidator
{
    private bool IsDiscovered => settings.DiscoveryUrl.Length > 0;

    /// <summary>
    /// Creates a validator. Contacts the configured URL, so that a misconfiguration is reported when the auth method is created.
    /// </summary>
    public static async ValueTask<RpcResult<ILoginValidator>> CreateAsync(JwtSettings settings, ProbeClient client, TimeProvider time)
    {
        if (Check(settings) is { } error) return Fail(error);
        RemoteKeys? remote = null;
        if (settings.KeysUrl.Length > 0)
        {
            remote = new RemoteKeys(
                settings.KeysUrl, null, new IdentityProviderClient(client, LoadCaCertificates(settings.KeysCaPem)), time);
            if (await remote.TryAsync() is { } unreachable) return Fail($"error checking JWKSURL: {unreachable}");
        }
        else if (settings.DiscoveryUrl.Length > 0)
        {
            var provider = new IdentityProviderClient(client, LoadCaCertificates(settings.DiscoveryCaPem));
            RpcResult<string> found = await Discovery.FindKeysAsync(settings.DiscoveryUrl, provider);
            if (found.Error is { } lookupError) return Fail($"error checking OIDCDiscoveryURL: {lookupError}");
            remote = new RemoteKeys(found.Value, settings.DiscoveryUrl, provider, time);
        }

        return new JwtValidator(settings, [.. settings.PublicKeys.Select(static pem => PemKeys.Read(pem)!)], remote, time);
    }

    /// <summary>Validates the settings without contacting the provider. Returns an error message, or null if they are valid.</summary>
    public static string? Check(JwtSettings settings) => settings.CheckSources()
        ?? CheckCaCertificates("JWKS", settings.KeysUrl, settings.KeysCaPem)
        ?? CheckKeys(settings.PublicKeys)
        ?? CheckCaCertificates("OIDCDiscovery", settings.DiscoveryUrl, settings.DiscoveryCaPem)
        ?? settings.CheckClaims();

    /// <inheritdoc/>
    public async ValueTask<RpcResult<LoginIdentity>> CheckAsync(string bearer)
    {
        if (bearer.Length == 0) return Reject("missing jwt");
        SignedToken? token = SignedToken.Parse(bearer, out string error);
        if (token is null)
        {
            return Reject(IsDiscovered ? $"error validating signature: oidc: malformed jwt: {error}"
                : remote is null ? $"error parsing token: {error}" : $"error verifying token: oidc: malformed jwt: {error}");
        }

        TokenClaims? claims = TokenClaims.Read(token.Payload, out error);
        string? problem = IsDiscovered
            ? await CheckDiscoveredAsync(token, claims, error)
            : await CheckAsync(token, claims, error);
        if (problem is not null) return Reject(problem);
        if (claims!.CheckAudience(settings.Audiences, isStrict: !IsDiscovered) is { } audience)
            return Reject("error validating claims: " + audience);
        return ClaimMapping.Apply(settings, claims.All, out error) is { } identity ? identity : Reject(error);
    }

    /// <summary>
    /// Validates a token against static or JWKS keys. The signature is verified first, because unverified claims cannot be trusted.
    /// </summary>
    private async ValueTask<string?> CheckAsync(SignedToken token, TokenClaims? claims, string unread)
    {
        if (settings.Algorithms.Count > 0 && CheckAlgorithm(token, settings.Algorithms) is { } unsupported)
            return "error verifying token: " + unsupported;
        if (remote is not null)
        {
            if (await remote.CheckAsync(token) is { } unsigned) return "error verifying token: " + unsigned;
        }
        else if (!keys.Any(key => key.Verifies(token)))
        {
            return "no known key successfully validated the token signature";
        }

        return claims is null ? "failed to unmarshal claims: " + unread : claims.CheckTimes(settings, time.GetUtcNow());
    }

    /// <summary>
    /// Validates a token using OIDC discovery. The cheap checks run first, so that only tokens naming this issuer can trigger a key fetch.
    /// </summary>
    private async ValueTask<string?> CheckDiscoveredAsync(SignedToken token, TokenClaims? claims, string unread)
    {
        string? error = claims is null ? "oidc: failed to unmarshal claims: " + unread : CheckIssued(token, claims);
        if (error is null && await remote!.CheckAsync(token) is { } unsigned) error = "failed to verify signature: " + unsigned;
        if (error is not null) return "error validating signature: " + error;
        return settings.Issuer.Length == 0 || IsIssuedBy(claims!, settings.Issuer) ? null : TokenClaims.WrongIssuer;
    }

    private string? CheckIssued(SignedToken token, TokenClaims claims)
    {
        if (!IsIssuedBy(claims, settings.DiscoveryUrl))
        {
            return "oidc: id token issued by a different provider, expected "
                + $"{GoText.Quote(settings.DiscoveryUrl)} got {GoText.Quote(claims.Issuer)}";
        }

        double now = (time.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalSeconds;
        if (claims.Expires < now) return $"oidc: token is expired (Token Expiry: {Date(claims.Expires)})";
        if (now + 60 < claims.NotBefore)
            return $"oidc: current time {Date((long)now)} before the nbf (not before) time: {Date(claims.NotBefore)}";
        return CheckAlgorithm(token, settings.Algorithms.Count > 0 ? settings.Algorithms : ["RS256"]);
    }

    /// <summary>Compares the issuer claim, allowing for Google omitting the URL scheme in some tokens.</summary>
    private static bool IsIssuedBy(TokenClaims claims, string issuer) =>
        claims.Issuer == issuer || (issuer == "https://accounts.google.com" && claims.Issuer == "accounts.google.com");

    private static string? CheckAlgorithm(SignedToken token, IReadOnlyList<string> algorithms) => algorithms.Contains(token.Algorithm)
        ? null
        : "oidc: id token signed with unsupported algorithm, expected "
            + $"[{string.Join(' ', algorithms.Select(GoText.Quote))}] got {GoText.Quote(token.Algorithm)}";

    private static string Date(long seconds)
    {
        if (seconds == 0) return "0001-01-01 00:00:00 +0000 UTC";
        long shown = Math.Clamp(seconds, DateTimeOffset.MinValue.ToUnixTimeSeconds(), DateTimeOffset.MaxValue.ToUnixTimeSeconds());
        return DateTimeOffset.FromUnixTimeSeconds(shown).ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture) + " +0000 UTC";
    }

    private static string? CheckKeys(IReadOnlyList<string> pems)
    {
        const string Unread = "data does not contain any valid RSA, ECDSA, or ED25519 public keys";
        for (int i = 0; i < pems.Count; i++)
            if (PemKeys.Read(pems[i]) is null) return $"error parsing public key JWTValidationPubKeys[{i}]: {Unread}";
        return null;
    }

    private static string? CheckCaCertificates(string source, string url, string pem)
    {
        if (url.Length == 0 && pem.Length > 0) return $"'{source}CACert' should not be set unless '{source}URL' is set";
        return LoadCaCertificates(pem) is { Count: 0 } ? $"error checking {source}CACert: could not parse CA PEM value successfully" : null;
    }

    private static X509Certificate2Collection? LoadCaCertificates(string pem) => pem.Length == 0 ? null : PemKeys.Certificates(pem);

    private static RpcResult<ILoginValidator> Fail(string error) => RpcResult<ILoginValidator>.Fail(error);

    private static RpcResult<LoginIdentity> Reject(string error) => RpcResult<LoginIdentity>.Fail(error);
}
