using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Login.Jwt;

namespace Consul.Fast.Daemon.Tests.Server.Login;

public sealed class VerificationKeyTests
{
    private const string Claims = """{"sub":"x"}""";

    public static TheoryData<string> RsaAlgorithms => ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"];

    [Theory]
    [MemberData(nameof(RsaAlgorithms))]
    public void Rsa_keys_verify(string algorithm)
    {
        using var rsa = RSA.Create(2048);
        VerificationKey key = PemKeys.Read(rsa.ExportSubjectPublicKeyInfoPem())!;
        var hash = new HashAlgorithmName("SHA" + algorithm[2..]);
        RSASignaturePadding padding = algorithm[0] == 'R' ? RSASignaturePadding.Pkcs1 : RSASignaturePadding.Pss;
        string token = Provider.Sign(algorithm, Claims, data => rsa.SignData(data, hash, padding));
        Assert.True(key.Verifies(Parse(token)));
        Assert.False(key.Verifies(Parse(Changed(token))));
    }

    [Theory]
    [InlineData("ES256", "nistP256")]
    [InlineData("ES384", "nistP384")]
    [InlineData("ES512", "nistP521")]
    public void Ecdsa_keys_verify_on_their_own_curve(string algorithm, string curve)
    {
        using var ecdsa = ECDsa.Create(ECCurve.CreateFromFriendlyName(curve));
        VerificationKey key = PemKeys.Read(ecdsa.ExportSubjectPublicKeyInfoPem())!;
        var hash = new HashAlgorithmName("SHA" + algorithm[2..]);
        Assert.True(key.Verifies(Parse(Provider.Sign(algorithm, Claims, data => ecdsa.SignData(data, hash)))));
        foreach (string other in new[] { "ES256", "ES384", "ES512" }.Where(other => other != algorithm))
            Assert.False(key.Verifies(Parse(Provider.Sign(other, Claims, data => ecdsa.SignData(data, new HashAlgorithmName("SHA" + other[2..]))))));
    }

    /// <summary>Uses the example from RFC 8037.</summary>
    [Fact]
    public void Ed25519_keys_verify()
    {
        const string Token = "eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc."
            + "hgyY0il_MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dWbhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_MuM0KAg";
        const string Document = """{"keys":[{"kty":"OKP","crv":"Ed25519","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]}""";
        VerificationKey key = Assert.Single(JsonWebKeys.Read(Encoding.UTF8.GetBytes(Document), out _)!);
        Assert.True(key.Verifies(Parse(Token)));
        Assert.False(key.Verifies(Parse(Changed(Token))));
        byte[] info = Convert.FromHexString(
            "302a300506032b6570032100d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a");
        Assert.True(PemKeys.Read(PemEncoding.WriteString("PUBLIC KEY", info))!.Verifies(Parse(Token)));
    }

    /// <summary>
    /// Knowing the public key must not allow forging a token, either by using it as an HMAC secret or by omitting the signature.
    /// </summary>
    [Theory]
    [InlineData("HS256")]
    [InlineData("none")]
    [InlineData("")]
    public void HMAC_and_unsigned_tokens_are_rejected(string algorithm)
    {
        using var rsa = RSA.Create(2048);
        string pem = rsa.ExportSubjectPublicKeyInfoPem();
        byte[] secret = Encoding.UTF8.GetBytes(pem);
        string token = Provider.Sign(algorithm, Claims, data => algorithm == "HS256" ? HMACSHA256.HashData(secret, data) : []);
        Assert.False(PemKeys.Read(pem)!.Verifies(Parse(token)));
    }

    [Theory]
    [InlineData("x")]
    [InlineData("-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----")]
    [InlineData("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----")]
    public void Invalid_PEM_yields_no_key(string text) => Assert.Null(PemKeys.Read(text));

    [Theory]
    [InlineData("", "square/go-jose: compact JWS format must have three parts")]
    [InlineData("a.b", "square/go-jose: compact JWS format must have three parts")]
    [InlineData("e30.!!.e30", "illegal base64 data at input byte 0")]
    [InlineData("e30.e30.a", "illegal base64 data at input byte 0")]
    [InlineData("W10.e30.e30", "json: cannot unmarshal array into Go value of type jose.rawHeader")]
    [InlineData("eA.e30.e30", "invalid character 'x' looking for beginning of value")]
    public void Malformed_tokens_are_rejected(string text, string error)
    {
        Assert.Null(SignedToken.Parse(text, out string problem));
        Assert.Equal(error, problem);
    }

    /// <summary>Malformed input from the network must produce an error message, never an exception.</summary>
    [Fact]
    public void Corrupt_tokens_never_throw()
    {
        using var rsa = RSA.Create(2048);
        VerificationKey key = PemKeys.Read(rsa.ExportSubjectPublicKeyInfoPem())!;
        string token = Provider.Sign(
            "RS256", """{"exp":1,"aud":["a"]}""", data => rsa.SignData(data, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1), "k");
        var random = new Random(5);
        for (int i = 0; i < 2000; i++)
        {
            char[] damaged = token.ToCharArray();
            for (int j = random.Next(1, 4); j > 0; j--) damaged[random.Next(damaged.Length)] = (char)random.Next(32, 127);
            string text = new(damaged.AsSpan(0, random.Next(damaged.Length + 1)));
            if (text == token || SignedToken.Parse(text, out _) is not { } parsed) continue;
            _ = TokenClaims.Read(parsed.Payload, out _);
            // The unused trailing bits of a part's last Base64 character are ignored.
            if (key.Verifies(parsed)) Assert.Equal(Parse(token).Signed, parsed.Signed);
        }
    }

    private static SignedToken Parse(string token) => SignedToken.Parse(token, out string error) ?? throw new FormatException(error);

    /// <summary>Returns the token with a different payload and the original signature.</summary>
    private static string Changed(string token)
    {
        string[] parts = token.Split('.');
        return $"{parts[0]}.{Provider.Encode("""{"sub":"y"}"""u8.ToArray())}.{parts[2]}";
    }
}
