using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Envoy.Jwt;

/// <summary>Replaces the key files that a proxy cannot read, so that only the tokens of their providers are denied.</summary>
internal static class JwtKeyFiles
{
    /// <summary>A public key whose private key is discarded. Every reader of a listener could sign tokens with a symmetric key.</summary>
    private static readonly string s_unusableKeys = CreateKeys();

    /// <summary>Returns the listener with a key that verifies no token in place of each of these key files.</summary>
    public static XdsResource Omit(XdsResource listener, string[] files)
    {
        JsonObject json = JsonNode.Parse(listener.Json!)!.AsObject();
        IEnumerable<JsonNode?> providers =
            from manager in ListenerJson.GetFilterChains(json).Select(ListenerJson.FindConnectionManager)
            from filter in ListenerJson.GetItems(manager, "upgrade_configs")
                .SelectMany(static upgrade => ListenerJson.GetItems(upgrade, "filters"))
                .Concat(ListenerJson.GetItems(manager, "http_filters"))
            from provider in JwtFilter.FindProviders(filter) ?? []
            select provider.Value;
        foreach (JsonNode? provider in providers)
        {
            if ((string?)provider?["local_jwks"]?["filename"] is { } file && files.Contains(file))
                provider!["local_jwks"] = new JsonObject { ["inline_string"] = s_unusableKeys };
        }

        return XdsResource.CreateListener(json, listener.Access!.WithChains(chain =>
            chain with { Providers = [.. chain.Providers.Where(provider => !files.Contains(ChainAccess.GetKeyFile(provider)))] }));
    }

    private static string CreateKeys()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        ECPoint point = key.ExportParameters(includePrivateParameters: false).Q;
        (string x, string y) = (Base64Url.EncodeToString(point.X), Base64Url.EncodeToString(point.Y));
        return $$"""{"keys":[{"kty":"EC","alg":"ES256","crv":"P-256","x":"{{x}}","y":"{{y}}"}]}""";
    }
}
