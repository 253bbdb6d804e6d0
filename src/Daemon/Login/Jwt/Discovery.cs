using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Login.Jwt;

/// <summary>Finds an issuer's signing keys through OIDC discovery.</summary>
internal static class Discovery
{
    /// <returns>The JWKS URL, or an error.</returns>
    public static async ValueTask<RpcResult<string>> FindKeysAsync(string issuer, IdentityProviderClient provider)
    {
        string url = (issuer.EndsWith('/') ? issuer[..^1] : issuer) + "/.well-known/openid-configuration";
        IdentityProviderResponse response = await provider.GetAsync(url);
        if (response.Error is { } unreachable) return RpcResult<string>.Fail(unreachable);
        if (response.Code != 200) return RpcResult<string>.Fail($"{response.Status}: {response.Text}");
        string keys = "", named = "";
        if (JsonInput.TryParse(response.Body, out JsonElement root, out string error))
        {
            var fields = new JsonFields(root, "oidc.providerJSON").Lenient();
            (named, keys) = (fields.String("issuer"), fields.String("jwks_uri"));
            error = fields.Finish() ?? "";
        }

        if (error.Length > 0) return RpcResult<string>.Fail($"oidc: failed to decode provider discovery object: {error}");
        return named == issuer ? keys : RpcResult<string>.Fail(
            "oidc: issuer did not match the issuer returned by provider, expected "
            + $"{GoText.Quote(issuer)} got {GoText.Quote(named)}");
    }
}
