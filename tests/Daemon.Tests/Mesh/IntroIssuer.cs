using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>An identity provider that issues intro tokens for nodes.</summary>
internal sealed class IntroIssuer : IDisposable
{
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    /// <summary>The <c>auto_config</c> block of a server that trusts this provider.</summary>
    public string Settings => $$"""
        {"authorization":{"enabled":true,"static":{
          "jwt_validation_pub_keys":["{{_key.ExportSubjectPublicKeyInfoPem().ReplaceLineEndings("\\n")}}"],
          "bound_issuer":"tests","bound_audiences":["dc1"],"claim_mappings":{"sub":"node"},
          "claim_assertions":["value.node == \"${node}\""]} } }
        """;

    public string GetToken(string node, int hours = 1)
    {
        long end = DateTimeOffset.UtcNow.AddHours(hours).ToUnixTimeSeconds();
        string claims = $$"""{"iss":"tests","aud":"dc1","sub":"{{node}}","nbf":{{end - 7200}},"exp":{{end}} }""";
        string signed = Base64Url.EncodeToString("""{"alg":"ES256"}"""u8) + "." + Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims));
        return signed + "." + Base64Url.EncodeToString(_key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256));
    }

    public void Dispose() => _key.Dispose();
}
