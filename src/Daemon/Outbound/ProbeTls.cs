using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>Thrown when the connection succeeds, but the server is not trusted or does not support TLS.</summary>
internal sealed class HandshakeException(string message, Exception? inner = null) : DialException(message, inner);

/// <summary>The TLS settings of a check. By default the system's CAs are trusted. URLs in certificates are never fetched.</summary>
/// <param name="ServerName">The name for SNI and verification; empty for the target's host.</param>
/// <param name="SkipVerify">Whether to accept any certificate.</param>
/// <param name="Protocol">The protocol for ALPN; null for no ALPN.</param>
internal sealed record ProbeTls(string ServerName, bool SkipVerify, SslApplicationProtocol? Protocol = null)
{
    /// <summary>If set, the agent's certificate is presented, and the agent's CAs are trusted instead of the system's.</summary>
    public TlsSource? Agent { get; init; }

    /// <summary>The CAs to trust instead of the system's; null to use the system's.</summary>
    public X509Certificate2Collection? CaCertificates { get; init; }

    /// <summary>The certificate to present if <see cref="Agent"/> is not set; null for none.</summary>
    public SslStreamCertificateContext? ClientCertificate { get; init; }

    /// <summary>
    /// Whether to accept the servers that Consul's checks accept: those with Go's older cipher suites, unless suites are configured, and
    /// those whose chain has any certificate of the system's store, unless CAs are configured. Only for checks and watch handlers.
    /// </summary>
    public bool IsLenient { get; init; }

    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private const string SubjectAlternativeName = "2.5.29.17";

    private static readonly TimeSpan HandshakeMax = TimeSpan.FromSeconds(10);

    /// <summary>Performs a TLS handshake on a stream. Throws <see cref="HandshakeException"/> if the server is not trusted.</summary>
    public async Task<SslStream> HandshakeAsync(Stream inner, string host, Deadline deadline)
    {
        string name = (ServerName.Length > 0 ? ServerName : host).TrimEnd('.');
        string? problem = null;
        SslClientAuthenticationOptions options =
            Agent?.ForExternalServers() ?? new SslClientAuthenticationOptions
            {
                CertificateChainPolicy = CaCertificates is null ? ChainPolicies.ForSystem() : ChainPolicies.Create(CaCertificates),
                ClientCertificateContext = ClientCertificate,
            };
        options.TargetHost = name;
        // A resumed session has the certificate of its first handshake, not the one that the server presents now.
        options.AllowTlsResume = false;
        options.ApplicationProtocols = Protocol is { } protocol ? [protocol] : null;
        if (IsLenient) options.CipherSuitesPolicy ??= CompatibleCipherSuites.Policy;
        Restrict(options.CertificateChainPolicy!);
        bool trustsNonRoots = IsLenient && options.CertificateChainPolicy!.TrustMode == X509ChainTrustMode.System;
        options.RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
        {
            if (!SkipVerify) problem = VerifyCertificate(certificate as X509Certificate2, chain, name, trustsNonRoots);
            return problem is null;
        };
        using Deadline handshake = deadline.Within(HandshakeMax);
        var stream = new SslStream(inner);
        try
        {
            await stream.AuthenticateAsClientAsync(options, handshake.Token).ConfigureAwait(false);
            return stream;
        }
        catch (Exception error) when (error is AuthenticationException or IOException or OperationCanceledException)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            if (problem is not null) throw new HandshakeException(problem, error);
            if (error is AuthenticationException)
            {
                // No inner exception means that the server's response was not TLS.
                string reason = error.InnerException is null
                    ? "tls: first record does not look like a TLS handshake" : Plain(error.GetBaseException().Message);
                throw new HandshakeException(reason, error);
            }

            // No inner exception means that the server closed the connection.
            if (error is IOException { InnerException: null } && !deadline.IsOver) throw new IOException("EOF", error);
            if (error is IOException || deadline.IsOver) throw;
            throw new HandshakeException("net/http: TLS handshake timeout", error);
        }
    }

    /// <summary>
    /// Converts an error from the TLS library to Consul's wording, by stripping the error codes that precede the server's alert.
    /// </summary>
    public static string Plain(string reason)
    {
        const string Alert = " alert ";
        int alert = reason.StartsWith("error:", StringComparison.Ordinal) ? reason.IndexOf(Alert, StringComparison.Ordinal) : -1;
        return alert < 0 ? reason : $"remote error: tls: {reason[(alert + Alert.Length)..]}";
    }

    private void Restrict(X509ChainPolicy policy)
    {
        policy.ApplicationPolicy.Add(new Oid(ServerAuthentication));
        // A chain is built even when verification is skipped. An empty trust store makes that cheap.
        if (SkipVerify) policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
    }

    /// <summary>
    /// Verifies the server's certificate. Returns an error worded like Go's TLS library, or null if the server is trusted.
    /// </summary>
    /// <param name="trustsNonRoots">Whether every certificate in the system's store is a trust anchor.</param>
    private string? VerifyCertificate(X509Certificate2? certificate, X509Chain? chain, string name, bool trustsNonRoots)
    {
        if (certificate is null || chain is null) return "tls: received empty certificates message";
        foreach (X509ChainStatus status in chain.ChainStatus)
        {
            if (status.Status == X509ChainStatusFlags.NoError) continue;
            bool lacksRoot = status.Status is X509ChainStatusFlags.PartialChain or X509ChainStatusFlags.UntrustedRoot;
            if (!lacksRoot || FindAnchor(chain, trustsNonRoots) is not { } anchor) return Text(status, chain);
            if (!ChainPolicies.IsValidAt(anchor, DateTimeOffset.UtcNow)) return DescribeTimeError(chain);
        }

        return IPAddress.TryParse(name, out IPAddress? address) ? AddressError(certificate, address) : FindNameError(certificate, name);
    }

    /// <summary>
    /// Returns the chain's first trust anchor, or null. Configured CAs need not be roots, which .NET's chain validation does not allow for.
    /// </summary>
    private X509Certificate2? FindAnchor(X509Chain chain, bool trustsNonRoots) => chain.ChainElements
        .Select(static element => element.Certificate)
        .FirstOrDefault(issuer => trustsNonRoots ? SystemTrustStore.ContainsNonRoot(issuer) : Agent?.IsCa(issuer) ?? IsCa(issuer));

    /// <summary>Compares the raw certificate bytes, because an issuer and serial number can be forged.</summary>
    private bool IsCa(X509Certificate2 certificate) =>
        CaCertificates?.Any(ca => ca.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span)) == true;

    private static string Text(X509ChainStatus status, X509Chain chain) => status.Status switch
    {
        X509ChainStatusFlags.PartialChain or X509ChainStatusFlags.UntrustedRoot or X509ChainStatusFlags.NotSignatureValid =>
            "x509: certificate signed by unknown authority",
        X509ChainStatusFlags.NotTimeValid => DescribeTimeError(chain),
        X509ChainStatusFlags.NotValidForUsage => "x509: certificate specifies an incompatible key usage",
        X509ChainStatusFlags.InvalidBasicConstraints => "x509: certificate is not authorized to sign other certificates",
        _ => $"x509: {status.StatusInformation.TrimEnd()}",
    };

    private static string DescribeTimeError(X509Chain chain)
    {
        const string Error = "x509: certificate has expired or is not yet valid", Form = "yyyy-MM-ddTHH:mm:ssZ";
        DateTime now = DateTime.UtcNow;
        foreach (X509ChainElement element in chain.ChainElements)
        {
            DateTime from = element.Certificate.NotBefore.ToUniversalTime(), until = element.Certificate.NotAfter.ToUniversalTime();
            if (now >= from && now <= until) continue;
            (string relation, DateTime limit) = now < from ? ("before", from) : ("after", until);
            return string.Create(
                CultureInfo.InvariantCulture, $"{Error}: current time {now.ToString(Form)} is {relation} {limit.ToString(Form)}");
        }

        return $"{Error}: the clock of this host may be wrong";
    }

    private static string? FindNameError(X509Certificate2 certificate, string name)
    {
        List<string> names = CertificateNames.Read(certificate);
        if (CertificateNames.Matches(names, name)) return null;
        if (names.Count > 0) return $"x509: certificate is valid for {string.Join(", ", names)}, not {name}";
        return certificate.Extensions.Any(static extension => extension.Oid?.Value == SubjectAlternativeName)
            ? $"x509: certificate is not valid for any names, but wanted to match {name}"
            : "x509: certificate relies on legacy Common Name field, use SANs instead";
    }

    private static string? AddressError(X509Certificate2 certificate, IPAddress address)
    {
        List<IPAddress> addresses = [];
        foreach (X509Extension extension in certificate.Extensions)
        {
            if (extension.Oid?.Value != SubjectAlternativeName) continue;
            try
            {
                addresses.AddRange(new X509SubjectAlternativeNameExtension(extension.RawData, extension.Critical).EnumerateIPAddresses());
            }
            catch (CryptographicException)
            {
                // A malformed extension matches no address.
            }
        }

        if (addresses.Contains(address)) return null;
        return addresses.Count == 0
            ? $"x509: cannot validate certificate for {address} because it doesn't contain any IP SANs"
            : $"x509: certificate is valid for {string.Join(", ", addresses)}, not {address}";
    }
}
