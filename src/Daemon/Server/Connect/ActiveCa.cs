using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Connect;

/// <summary>
/// The provider that currently signs certificates, and the published root that they must verify against. The properties are immutable.
/// </summary>
internal sealed class ActiveCa
{
    private readonly X509Certificate2[] _roots;
    private readonly X509Certificate2[] _intermediates;

    /// <summary>
    /// The built-in provider's key whose chain has been verified, and when that chain expires. The provider sets a leaf's key and identity
    /// itself, so further leaves of that key need no verification, unless the chain restricts their names.
    /// </summary>
    private (string? KeyId, DateTimeOffset Expiry) _verifiedSigner;

    /// <exception cref="CertificateException">A certificate of the root cannot be parsed.</exception>
    public ActiveCa(ICaProvider provider, CARoot root)
    {
        Provider = provider;
        Root = root;
        _roots = CertificateChains.Parse(root.RootCert, "the CA root");
        _intermediates = [.. (root.IntermediateCerts ?? []).SelectMany(static pem => CertificateChains.Parse(pem, "an intermediate"))];
        Intermediate = RootRecord.FindIntermediate(root);
        (SignerStart, SignerExpiry) = CertificateText.ReadValidity(Intermediate ?? root.RootCert);
        RenewalDue = Intermediate is null ? DateTimeOffset.MaxValue : SignerStart + ((SignerExpiry - SignerStart) / 2);
        RootStart = Validity.GetStart(_roots[0]);
        RootExpiry = GetExpiry(_roots[0]);
    }

    public ICaProvider Provider { get; }

    public CARoot Root { get; }

    /// <summary>The intermediate that signs leaf certificates, in PEM; null if the root signs them.</summary>
    public string? Intermediate { get; }

    public DateTimeOffset RootStart { get; }

    public DateTimeOffset RootExpiry { get; }

    /// <summary>The start of the certificate that signs leaf certificates.</summary>
    public DateTimeOffset SignerStart { get; }

    /// <summary>The expiry of the certificate that signs leaf certificates.</summary>
    public DateTimeOffset SignerExpiry { get; }

    /// <summary>When half of the intermediate's lifetime has passed.</summary>
    public DateTimeOffset RenewalDue { get; }

    /// <summary>Returns whether an intermediate signs, and has expired or was issued while a clock was ahead.</summary>
    public bool HasInvalidIntermediate(DateTimeOffset now) => Intermediate is not null && (now < SignerStart || now >= SignerExpiry);

    /// <summary>
    /// Verifies a leaf certificate from the provider, and appends the unexpired intermediates. Must not be called concurrently. A start of
    /// validity in the future is accepted, because it only shows that two clocks differ.
    /// </summary>
    public RpcResult<IssuedCert> Complete(string pem, SigningRequest request, SpiffeId id, DateTimeOffset now)
    {
        try
        {
            CertificateFields leaf = CertificateDer.Read(pem);
            X509Certificate2[] intermediates = [.. _intermediates.Where(each => GetExpiry(each) > now)];
            bool isVerified = leaf.AuthorityKeyId == _verifiedSigner.KeyId && now < _verifiedSigner.Expiry && now < leaf.End;
            if (!isVerified && Verify(leaf, intermediates, request, id, now) is { } problem) return Reject(problem);
            return new IssuedCert
            {
                SerialNumber = leaf.SerialNumber,
                CertPem = leaf.Pem + CertificateChains.ToPem(intermediates),
                Service = (id as SpiffeService)?.Service ?? "",
                ServiceUri = id is SpiffeService ? id.ToString() : "",
                Agent = (id as SpiffeAgent)?.Node ?? "",
                AgentUri = id is SpiffeAgent ? id.ToString() : "",
                ValidAfter = GoTime.From(leaf.Start.UtcDateTime),
                ValidBefore = GoTime.From(leaf.End.UtcDateTime),
            };
        }
        catch (CertificateException ex)
        {
            return Reject(ex.Message);
        }
    }

    private static RpcResult<IssuedCert> Reject(string problem) =>
        RpcResult<IssuedCert>.Fail("the CA provider signed an unusable certificate: " + problem);

    private static DateTimeOffset GetExpiry(X509Certificate2 certificate) => certificate.NotAfter.ToUniversalTime();

    private static string? CheckSubject(X509Certificate2 leaf, SigningRequest request, SpiffeId id)
    {
        if (!leaf.PublicKey.EncodedKeyValue.RawData.AsSpan().SequenceEqual(request.Key.EncodedKeyValue.RawData))
            return "it does not have the CSR's public key";
        if (CertificateChains.IsCa(leaf)) return "it is a CA certificate";
        // Vault adds the CSR's common name to the DNS names, so the signed certificate is checked as well as the request.
        if (ReservedNames.Check(SubjectNames.From(leaf.Extensions), id) is { } reserved) return reserved;
        // Vault cannot replace the placeholder for the trust domain in an agent's first CSR.
        bool hasIdentity = SubjectNames.From(leaf.Extensions).Uris is [var uri]
            && (uri == id.ToString() || (id is SpiffeAgent && request.Names.Uris.Contains(uri)));
        return hasIdentity ? null : $"its identity is not {id}";
    }

    private string? Verify(
        CertificateFields fields, X509Certificate2[] intermediates, SigningRequest request, SpiffeId id, DateTimeOffset now)
    {
        using X509Certificate2 leaf = CertificateText.Read(fields.Pem);
        if (CheckSubject(leaf, request, id) is { } problem) return problem;
        X509Certificate2[] path = CertificateChains.Build([leaf, .. intermediates], _roots);
        if (path.Length == 0) return $"it does not verify against the active root {Root.Id} and its unexpired intermediates";
        if (Array.Find(path, each => GetExpiry(each) <= now) is { } expired) return $"\"{expired.Subject}\" in its chain has expired";
        if (Provider is BuiltInProvider && path.All(static each => each.Extensions[NameConstraints.Id] is null))
            _verifiedSigner = (fields.AuthorityKeyId, path.Min(GetExpiry));
        return null;
    }
}
