using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace Consul.Fast.Cluster.Tests.Faults.Mesh;

/// <summary>One PKI mount of <see cref="FakeVault"/>, with P-256 keys. Each key has at most one issuer, which shares its ID.</summary>
internal sealed class FakePkiMount(TimeProvider time)
{
    private const string SubjectAlternativeName = "2.5.29.17";

    private static readonly Asn1Tag UriTag = new(TagClass.ContextSpecific, 6);
    private static readonly TimeSpan CaLifetime = TimeSpan.FromDays(365), LeafLifetime = TimeSpan.FromHours(72);

    private readonly Dictionary<string, ECDsa> _keys = [];
    private readonly Dictionary<string, X509Certificate2> _issuers = [];
    private string _default = "";

    public FakeVaultResponse Handle(string method, string[] path, JsonElement body) => (method, path) switch
    {
        ("GET", ["ca", "pem"] or ["ca_chain"]) =>
            _issuers.TryGetValue(_default, out X509Certificate2? ca) ? new(200, ca.ExportCertificatePem()) : FakeVaultResponse.Empty,
        ("PUT", ["roles", _] or ["config", "auto-tidy"]) => FakeVaultResponse.Empty,
        ("PUT", ["root", "generate", "internal"]) => GenerateRoot(body),
        ("PUT", ["root", "sign-intermediate"]) => Sign(_default, body, isCa: true),
        ("PUT", ["root", "sign-self-issued"]) => CrossSign(body),
        ("PUT", ["intermediate", "generate", "internal"]) => GenerateIntermediate(body),
        ("PUT", ["intermediate", "set-signed"]) => Import(body),
        ("GET", ["config", "issuers"]) => FakeVaultResponse.Data(new { @default = _default }),
        ("PUT", ["config", "issuers"]) => SetDefault(GetText(body, "default")),
        ("GET", ["issuers"]) when _issuers.Count > 0 =>
            FakeVaultResponse.Data(new { key_info = _issuers.Keys.ToDictionary(id => id, id => new { key_id = id }) }),
        ("GET", ["issuer", var id, ..]) when _issuers.TryGetValue(id, out X509Certificate2? issuer) =>
            FakeVaultResponse.Data(new { certificate = issuer.ExportCertificatePem(), key_id = id }),
        ("DELETE", ["issuer", var id]) when _issuers.Remove(id) => FakeVaultResponse.Empty,
        ("DELETE", ["key", var id]) when _keys.Remove(id) => FakeVaultResponse.Empty,
        ("PUT", ["sign", _]) => Sign(_default, body, isCa: false),
        ("PUT", ["issuer", var id, "sign", _]) => Sign(id == "default" ? _default : id, body, isCa: false),
        _ => FakeVaultResponse.Error(404, "unsupported path"),
    };

    private static string GetText(JsonElement body, string name) => body.GetProperty(name).GetString()!;

    /// <summary>Returns a request with the subject, the key and the alternative names, and the extensions that Vault adds.</summary>
    private static CertificateRequest CreateRequest(X500DistinguishedName name, PublicKey key, IEnumerable<X509Extension> requested, bool isCa)
    {
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        X509KeyUsageFlags usage = isCa ? X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign : X509KeyUsageFlags.DigitalSignature;
        X509Extension[] extensions =
        [
            .. requested.Where(extension => extension.Oid!.Value == SubjectAlternativeName),
            requested.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault() ?? new(key, critical: false),
            new X509BasicConstraintsExtension(isCa, hasPathLengthConstraint: false, 0, critical: true),
            new X509KeyUsageExtension(usage, critical: true),
        ];
        foreach (X509Extension extension in extensions) request.CertificateExtensions.Add(extension);
        return request;
    }

    private (string Id, CertificateRequest Request) GenerateKey(JsonElement body)
    {
        string id = Guid.NewGuid().ToString();
        ECDsa key = _keys[id] = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        // SubjectAlternativeNameBuilder would append a slash to the URI.
        var names = new AsnWriter(AsnEncodingRules.DER);
        using (names.PushSequence()) names.WriteCharacterString(UniversalTagNumber.IA5String, GetText(body, "uri_sans"), UriTag);
        var extension = new X509Extension(SubjectAlternativeName, names.Encode(), critical: false);
        return (id, CreateRequest(new X500DistinguishedName($"CN={GetText(body, "common_name")}"), new(key), [extension], isCa: true));
    }

    private FakeVaultResponse GenerateRoot(JsonElement body)
    {
        (string id, CertificateRequest request) = GenerateKey(body);
        _issuers[_default = id] = Issue(request, request.SubjectName, _keys[id], CaLifetime);
        return FakeVaultResponse.Data(new { certificate = _issuers[id].ExportCertificatePem() });
    }

    private FakeVaultResponse GenerateIntermediate(JsonElement body)
    {
        (string id, CertificateRequest request) = GenerateKey(body);
        string csr = request.CreateSigningRequestPem(X509SignatureGenerator.CreateForECDsa(_keys[id]));
        return FakeVaultResponse.Data(new { csr, key_id = id });
    }

    /// <summary>As in Vault, only the first issuer of a mount becomes the default by itself.</summary>
    private FakeVaultResponse Import(JsonElement body)
    {
        var certificate = X509Certificate2.CreateFromPem(GetText(body, "certificate"));
        byte[] publicKey = certificate.PublicKey.ExportSubjectPublicKeyInfo();
        string? id = _keys.Keys.FirstOrDefault(each => _keys[each].ExportSubjectPublicKeyInfo().SequenceEqual(publicKey));
        if (id is null) return FakeVaultResponse.Data(new { mapping = new { } });
        _issuers[id] = certificate;
        if (!_issuers.ContainsKey(_default)) _default = id;
        return FakeVaultResponse.Data(new { mapping = new Dictionary<string, string> { [id] = id } });
    }

    private FakeVaultResponse SetDefault(string id)
    {
        if (!_issuers.ContainsKey(id)) return FakeVaultResponse.Error(400, $"unable to find PKI issuer for reference: {id}");
        _default = id;
        return FakeVaultResponse.Data(new { @default = id });
    }

    private FakeVaultResponse Sign(string issuer, JsonElement body, bool isCa)
    {
        if (!body.TryGetProperty("csr", out JsonElement pem)) return FakeVaultResponse.Error(400, "csr contains no data");
        var csr = CertificateRequest.LoadSigningRequestPem(
            pem.GetString()!, HashAlgorithmName.SHA256, CertificateRequestLoadOptions.UnsafeLoadCertificateExtensions);
        CertificateRequest request = CreateRequest(csr.SubjectName, csr.PublicKey, csr.CertificateExtensions, isCa);
        return Sign(issuer, request, isCa ? CaLifetime : LeafLifetime);
    }

    private FakeVaultResponse CrossSign(JsonElement body)
    {
        using var root = X509Certificate2.CreateFromPem(GetText(body, "certificate"));
        return Sign(_default, CreateRequest(root.SubjectName, root.PublicKey, root.Extensions, isCa: true), CaLifetime);
    }

    private FakeVaultResponse Sign(string id, CertificateRequest request, TimeSpan lifetime)
    {
        if (!_issuers.TryGetValue(id, out X509Certificate2? issuer)) return FakeVaultResponse.Error(500, "unable to find PKI issuer");
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(issuer, true, false));
        using X509Certificate2 signed = Issue(request, issuer.SubjectName, _keys[id], lifetime);
        return FakeVaultResponse.Data(new { certificate = signed.ExportCertificatePem(), issuing_ca = issuer.ExportCertificatePem() });
    }

    private X509Certificate2 Issue(CertificateRequest request, X500DistinguishedName issuer, ECDsa key, TimeSpan lifetime)
    {
        DateTimeOffset now = time.GetUtcNow();
        var signer = X509SignatureGenerator.CreateForECDsa(key);
        return request.Create(issuer, signer, now.AddSeconds(-30), now + lifetime, [1, .. RandomNumberGenerator.GetBytes(19)]);
    }
}
