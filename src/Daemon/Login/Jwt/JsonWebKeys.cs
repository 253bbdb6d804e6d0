using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text.Json;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Login.Jwt;

/// <summary>
/// Parses a JSON Web Key Set. Keys of unknown types are skipped, as the standard requires. Symmetric keys, which must never be published,
/// and keys whose <c>use</c> is not signing are skipped too.
/// </summary>
internal static class JsonWebKeys
{
    /// <summary>Parses the key set. On failure, returns null and sets the error message.</summary>
    public static IReadOnlyList<VerificationKey>? Read(ReadOnlyMemory<byte> document, out string error)
    {
        if (!JsonInput.TryParse(document, out JsonElement root, out error)) return null;
        var fields = new JsonFields(root, "jose.JSONWebKeySet").Lenient();
        var keys = new List<VerificationKey>();
        fields.Rows("JSONWebKey", key =>
        {
            key.Lenient();
            if (Read(key) is { } read) keys.Add(read);
            return key;
        }, "keys");
        error = fields.Finish() ?? "";
        return error.Length == 0 ? keys : null;
    }

    private static VerificationKey? Read(JsonFields key)
    {
        if (key.String("use") is not ("" or "sig")) return null;
        string id = key.String("kid");
        try
        {
            return (key.String("kty"), key.String("crv")) switch
            {
                ("RSA", _) => Rsa(id, Number(key, "n"), Number(key, "e")),
                ("EC", "P-256") => Ec(id, ECCurve.NamedCurves.nistP256, 32, key),
                ("EC", "P-384") => Ec(id, ECCurve.NamedCurves.nistP384, 48, key),
                ("EC", "P-521") => Ec(id, ECCurve.NamedCurves.nistP521, 66, key),
                ("OKP", "Ed25519") when Number(key, "x") is { Length: Ed25519VerificationKey.Bytes } x =>
                    new Ed25519VerificationKey(x) { Id = id },
                _ => null,
            };
        }
        catch (Exception ex) when (ex is CryptographicException or FormatException or ArgumentException)
        {
            // Skip a malformed key, so that the other keys remain usable.
            return null;
        }
    }

    private static RsaVerificationKey? Rsa(string id, byte[] modulus, byte[] exponent)
    {
        if (modulus.Length == 0 || exponent.Length == 0) return null;
        var parameters = new RSAParameters { Modulus = modulus, Exponent = exponent };
        RSA.Create(parameters).Dispose();
        return new RsaVerificationKey(parameters) { Id = id };
    }

    private static EcdsaVerificationKey Ec(string id, ECCurve curve, int size, JsonFields key)
    {
        var parameters = new ECParameters
        {
            Curve = curve,
            Q = new ECPoint { X = Padded(Number(key, "x"), size), Y = Padded(Number(key, "y"), size) },
        };
        ECDsa.Create(parameters).Dispose();
        return new EcdsaVerificationKey(parameters) { Id = id };
    }

    private static byte[] Number(JsonFields key, string name) => Base64Url.DecodeFromChars(key.String(name).TrimEnd('='));

    /// <summary>Left-pads a number with zeros, because some providers omit leading zeros.</summary>
    private static byte[] Padded(byte[] number, int size) =>
        number.Length >= size ? number : [.. new byte[size - number.Length], .. number];
}
