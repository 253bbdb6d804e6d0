using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Validation;

/// <summary>Finds the values of JWT providers and requirements that Envoy rejects. No problem quotes a key, which may be secret.</summary>
internal static class JwtValues
{
    public static IEnumerable<string> FindProblems(IntentionJwtRequirement? requirement) =>
        from provider in requirement?.Providers ?? []
        where (provider.VerifyClaims ?? []).Any(static claim => claim.Path?.Contains("") == true)
        select $"a claim of the JWT provider {GoText.Quote(provider.Name)} has an empty name in its Path";

    public static IEnumerable<string> FindProblems(JwtProviderConfigEntry provider) =>
        (provider.Locations ?? []).Select(static location => location.Header).OfType<JwtHeaderLocation>()
            .Select(static header => EnvoyValues.CheckHeader(header.Name, header.ValuePrefix))
            .Append(provider.Forwarding is { HeaderName: { Length: > 0 } name } ? EnvoyValues.CheckHeaderChange(name) : null)
            .Append(CheckKeySet(provider.KeySet)).OfType<string>();

    /// <exception cref="FormatException">The text is not in base64.</exception>
    public static string DecodeKeys(LocalJwks keys) => Encoding.UTF8.GetString(Convert.FromBase64String(keys.Jwks));

    private static string? CheckKeySet(JwtKeySet? keys) => keys switch
    {
        { Remote: { } remote } => IsHttpUrl(remote.Uri) ? null : "JSONWebKeySet.Remote.URI is not an http or https URL",
        { Local.Filename.Length: > 0 } => null,
        { Local: { } local } when HasKey(local) => null,
        _ => "JSONWebKeySet.Local.JWKS is not a JSON Web Key Set with a valid RSA, EC, OKP or oct key",
    };

    private static bool IsHttpUrl(string text) => !text.AsSpan().ContainsAnyExceptInRange('!', '~')
        && Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https";

    private static bool HasKey(LocalJwks local)
    {
        try
        {
            return JsonElement.Parse(DecodeKeys(local)).TryGetProperty("keys", out JsonElement keys) && keys.EnumerateArray().Any(IsKey);
        }
        // An element of the wrong kind causes an InvalidOperationException.
        catch (Exception ex) when (ex is FormatException or JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    private static bool IsKey(JsonElement key)
    {
        return key.ValueKind == JsonValueKind.Object && Read("kty") switch
        {
            "RSA" => Read("n").Length > 0 && Read("e").Length > 0,
            "EC" => IsPoint(Read("crv"), Read("x"), Read("y")),
            "OKP" => Read("crv") == "Ed25519" && Read("x").Length > 0,
            "oct" => Read("k").Length > 0,
            _ => false,
        };

        string Read(string name) =>
            key.TryGetProperty(name, out JsonElement value) && value.ValueKind == JsonValueKind.String ? value.GetString()! : "";
    }

    /// <summary>Returns whether the coordinates are those of a point on a curve that Envoy supports.</summary>
    private static bool IsPoint(string curveName, string x, string y)
    {
        (ECCurve curve, int size) = curveName switch
        {
            "" or "P-256" => (ECCurve.NamedCurves.nistP256, 32),
            "P-384" => (ECCurve.NamedCurves.nistP384, 48),
            "P-521" => (ECCurve.NamedCurves.nistP521, 66),
            _ => default,
        };
        if (size == 0 || Decode(x) is not { } left || Decode(y) is not { } right) return false;
        try
        {
            ECDsa.Create(new ECParameters { Curve = curve, Q = new ECPoint { X = left, Y = right } }).Dispose();
            return true;
        }
        // Windows reports a point that is not on the curve as unsupported.
        catch (Exception ex) when (ex is CryptographicException or PlatformNotSupportedException)
        {
            return false;
        }

        // Envoy reads a coordinate as a number, whatever its length.
        byte[]? Decode(string text) =>
            Base64Url.IsValid(text) && Base64Url.DecodeFromChars(text).AsSpan().TrimStart((byte)0) is var digits && digits.Length <= size
                ? [.. new byte[size - digits.Length], .. digits] : null;
    }
}
