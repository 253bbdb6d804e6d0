using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Tests.Http;

namespace Consul.Fast.Daemon.Tests.Server.Login;

/// <summary>A mock identity provider on a free loopback port. It signs tokens and serves its JWKS and OIDC discovery document.</summary>
internal sealed class Provider : IAsyncDisposable
{
    /// <summary>Shared, because generating a key takes longer than most tests.</summary>
    private static readonly RSAParameters s_key = RSA.Create(2048).ExportParameters(includePrivateParameters: true);

    private HttpTestServer _server = null!;

    public RSA Key { get; } = RSA.Create(s_key);

    public string Url => $"http://{_server.EndPoint}";

    public string PublicKey => Key.ExportSubjectPublicKeyInfoPem() + "\n";

    /// <summary>The number of JWKS requests received.</summary>
    public int KeyRequests { get; private set; }

    public string CacheControl { get; set; } = "";

    public string KeyId { get; set; } = "k1";

    public string Use { get; set; } = "sig";

    /// <summary>The only path that serves the keys: <c>/keys</c> or <c>/moved</c>; any other imitates an outage.</summary>
    public string KeysPath { get; set; } = "/keys";

    /// <param name="map">Adds extra routes.</param>
    public static async Task<Provider> StartAsync(Action<RouteTable>? map = null)
    {
        var provider = new Provider();
        provider._server = await HttpTestServer.StartAsync(routes =>
        {
            foreach (string path in (string[])["/keys", "/moved"]) routes.Add(path, "GET", exchange => provider.KeysAsync(exchange, path));
            routes.Add("/.well-known/openid-configuration", "GET", provider.SelfAsync);
            routes.Add("/x/.well-known/openid-configuration", "GET", provider.SelfAsync);
            routes.Add("/none", "GET", NothingAsync);
            routes.Add("/none/", "GET", NothingAsync);
            map?.Invoke(routes);
        });
        return provider;
    }

    /// <summary>Signs claims with a key of any kind.</summary>
    public static string Sign(string algorithm, string claims, Func<byte[], byte[]> sign, string keyId = "")
    {
        string header = keyId.Length == 0 ? $$"""{"alg":"{{algorithm}}"}""" : $$"""{"alg":"{{algorithm}}","kid":"{{keyId}}"}""";
        string signed = Encode(Encoding.UTF8.GetBytes(header)) + "." + Encode(Encoding.UTF8.GetBytes(claims));
        return signed + "." + Encode(sign(Encoding.ASCII.GetBytes(signed)));
    }

    public string Sign(string claims, string keyId = "") => Sign(
        "RS256", claims, data => Key.SignData(data, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1), keyId);

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Key.Dispose();
    }

    public static string Encode(byte[] data) => Base64Url.EncodeToString(data);

    private static ValueTask NothingAsync(HttpExchange exchange)
    {
        exchange.Text(404, "{}", HttpExchange.JsonContentType);
        return default;
    }

    private ValueTask KeysAsync(HttpExchange exchange, string path)
    {
        KeyRequests++;
        if (path != KeysPath) return NothingAsync(exchange);
        if (CacheControl.Length > 0) exchange.SetHeader("Cache-Control", CacheControl);
        RSAParameters key = Key.ExportParameters(includePrivateParameters: false);
        exchange.Text(200, $$"""
            {"keys":[{"kty":"oct","k":"AAAA"},{"kty":"new","x":"1"},{"kty":"RSA","kid":"broken","n":"!","e":"AQAB"},
            {"kty":"RSA","use":"{{Use}}","kid":"{{KeyId}}","n":"{{Encode(key.Modulus!)}}","e":"{{Encode(key.Exponent!)}}"}]}
            """, HttpExchange.JsonContentType);
        return default;
    }

    private ValueTask SelfAsync(HttpExchange exchange)
    {
        exchange.Text(200, $$"""{"issuer":"{{Url}}","jwks_uri":"{{Url}}{{KeysPath}}"}""", HttpExchange.JsonContentType);
        return default;
    }
}
