using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Net.Tls;

/// <summary>
/// The current certificates for incoming and outgoing TLS. A reload applies to later handshakes; open connections are unaffected. Thread
/// safe.
/// </summary>
/// <remarks>
/// Session resumption is disabled wherever certificates are verified, because it would skip verification and keep accepting CAs that a
/// reload removed. Connections are long-lived, so this costs little.
/// </remarks>
public sealed class TlsSource
{
    private static readonly List<SslApplicationProtocol> s_web = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11];

    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private volatile TlsMaterial _material;

    private TlsSource(TlsMaterial material, ILogger logger, TimeProvider time)
    {
        _material = material;
        _logger = logger;
        _time = time;
        Report(material);
    }

    /// <summary>A context without certificates or verification, for dialing a server whose identity does not matter yet.</summary>
    public static TlsSource None { get; } = TryLoad(new TlsSettings(), NullLogger.Instance, out _)!;

    public TlsSettings Settings => _material.Settings;

    /// <summary>True if a certificate is configured, so that peers can connect with TLS.</summary>
    public bool HasCertificate => _material.Certificate is not null;

    /// <summary>True if peers can also be verified, which is required for TLS without a mode byte.</summary>
    public bool IsMutualCapable => _material is { Certificate: not null, CaCertificates.Count: > 0 };

    /// <summary>True if the RPC port rejects plaintext and requires client certificates.</summary>
    public bool VerifiesIncoming => _material.Settings.VerifiesRpc;

    /// <summary>True if Raft connections require a server certificate of the local datacenter.</summary>
    public bool DemandsServersForRaft => _material.Settings is { VerifiesRpc: true, VerifyServerHostname: true };

    /// <summary>True if outgoing connections use TLS.</summary>
    public bool DialsTls => _material.Settings.VerifiesOutgoing;

    /// <summary>The certificate presented to peers, or null if there is none. Must not be disposed.</summary>
    public X509Certificate2? Certificate => _material.Certificate?.TargetCertificate;

    /// <summary>The certificates that are presented after <see cref="Certificate"/>. Must not be disposed.</summary>
    public IReadOnlyList<X509Certificate2> Intermediates => _material.Certificate?.IntermediateCertificates ?? [];

    /// <summary>All trusted CAs. Must not be disposed.</summary>
    public IReadOnlyList<X509Certificate2> CaCertificates => [.. _material.CaCertificates];

    /// <summary>The cluster's CAs in PEM, excluding the Connect CAs.</summary>
    public IReadOnlyList<string> LocalCaCertificates
    {
        get
        {
            TlsMaterial material = _material;
            return [.. material.CaCertificates.Take(material.LocalCaCount).Select(static one => one.ExportCertificatePem() + "\n")];
        }
    }

    /// <summary>Reads the files and returns whether they differ from the loaded versions.</summary>
    /// <param name="fingerprint">A hash of the files' current contents.</param>
    public bool HaveFilesChanged(out string fingerprint)
    {
        TlsMaterial material = _material;
        fingerprint = new PemFiles(material.Settings).Fingerprint();
        return fingerprint != material.Fingerprint;
    }

    /// <summary>Loads the certificates. Returns null with an error if the files or settings are invalid.</summary>
    /// <param name="time">The clock by which the certificates of peers must be valid; null for the system clock.</param>
    public static TlsSource? TryLoad(TlsSettings settings, ILogger logger, out string? error, TimeProvider? time = null)
    {
        ArgumentNullException.ThrowIfNull(settings);
        return TlsMaterial.TryLoad(settings, out TlsMaterial? material, out error)
            ? new TlsSource(material!, logger, time ?? TimeProvider.System) : null;
    }

    /// <summary>Reloads the files. If they are unusable, returns false with an error and keeps the previous certificates.</summary>
    public bool TryReload(out string? error) => TryReload(Settings, out error);

    /// <summary>Applies new settings and loads their files. On failure, returns false and changes nothing.</summary>
    public bool TryReload(TlsSettings settings, out string? error) => TryReload([(this, settings)], out error);

    /// <summary>Reloads several contexts. If the files or settings of any are invalid, none is changed.</summary>
    public static bool TryReload(IReadOnlyList<(TlsSource Context, TlsSettings Settings)> changes, out string? error)
    {
        ArgumentNullException.ThrowIfNull(changes);
        error = null;
        var loaded = new List<TlsMaterial>(changes.Count);
        foreach ((TlsSource context, TlsSettings settings) in changes)
        {
            if (!TlsMaterial.TryLoad(settings, out TlsMaterial? material, out error))
            {
                TransportLog.ReloadFailed(context._logger, error!);
                return false;
            }

            loaded.Add(material!);
        }

        for (int i = 0; i < loaded.Count; i++)
        {
            changes[i].Context._material = loaded[i];
            changes[i].Context.Report(loaded[i]);
        }

        return true;
    }

    /// <summary>Creates the server handshake for mode byte 3. Requires a client certificate if incoming connections are verified.</summary>
    public TlsHandshake ForUpgrade() => ForClients(_material.Settings.VerifiesRpc);

    /// <summary>Creates the server handshake for mode byte 7, which never requests a client certificate.</summary>
    public TlsHandshake ForInsecure() => ForClients(demanded: false);

    /// <summary>
    /// Creates the server handshake for TLS without a mode byte. Always requires a client certificate, and selects the mode by ALPN.
    /// </summary>
    public TlsHandshake ForNative(List<SslApplicationProtocol> protocols)
    {
        TlsHandshake handshake = ForClients(demanded: true);
        handshake.Server!.ApplicationProtocols = protocols;
        return handshake;
    }

    /// <summary>
    /// Creates the server handshake for HTTPS, offering HTTP/2 and HTTP/1.1. Requires a client certificate if incoming HTTPS connections
    /// are verified.
    /// </summary>
    public TlsHandshake ForHttps()
    {
        TlsSettings settings = _material.Settings;
        TlsHandshake handshake = ForClients(settings.VerifiesHttps, settings.RequestsHttpsCertificate);
        handshake.Server!.ApplicationProtocols = s_web;
        // Without client certificates, resumption skips no verification and is much cheaper.
        handshake.Server.AllowTlsResume = !handshake.Server.ClientCertificateRequired;
        return handshake;
    }

    /// <summary>
    /// Creates the client handshake for a server in the given datacenter. The server name is sent and verified only if the settings require
    /// it.
    /// </summary>
    public TlsHandshake ForDatacenter(string datacenter)
    {
        TlsMaterial material = _material;
        string? name = material.Settings.VerifyServerHostname ? material.Settings.ServerName(datacenter) : null;
        var verifier = new PeerVerifier(material, material.Settings.VerifiesOutgoing, name);
        return new TlsHandshake(verifier, new SslClientAuthenticationOptions
        {
            // An empty host sends no SNI.
            TargetHost = name ?? "",
            ClientCertificateContext = material.Certificate,
            CertificateChainPolicy = verifier.Policy(peerIsServer: true, _time.GetUtcNow()),
            EnabledSslProtocols = material.Protocols,
            CipherSuitesPolicy = material.Ciphers,
            EncryptionPolicy = material.Encryption,
            AllowTlsResume = false,
        });
    }

    /// <summary>
    /// Creates the client handshake for an HTTP/2 server that must have a name from one of the CAs. Presents no certificate, and succeeds
    /// even if the server selects no ALPN protocol.
    /// </summary>
    /// <param name="now">The time at which the server's certificates must be valid.</param>
    public TlsHandshake ForNamedServer(string name, DateTimeOffset now)
    {
        TlsMaterial material = _material;
        var verifier = new PeerVerifier(material, demanded: true, name);
        return new TlsHandshake(verifier, new SslClientAuthenticationOptions
        {
            TargetHost = name,
            ApplicationProtocols = [SslApplicationProtocol.Http2],
            CertificateChainPolicy = verifier.Policy(peerIsServer: true, now),
            EnabledSslProtocols = material.Protocols,
            CipherSuitesPolicy = material.Ciphers,
            EncryptionPolicy = material.Encryption,
            AllowTlsResume = false,
        });
    }

    /// <summary>
    /// Returns client options for arbitrary servers. They present the local certificate and trust the configured CAs, or the system CAs if
    /// there are none. The caller verifies the server name.
    /// </summary>
    public SslClientAuthenticationOptions ForExternalServers()
    {
        TlsMaterial material = _material;
        return new SslClientAuthenticationOptions
        {
            ClientCertificateContext = material.Certificate,
            CertificateChainPolicy = material.CaCertificates.Count > 0
                ? ChainPolicies.Create(material.CaCertificates)
                : ChainPolicies.ForSystem(),
            EnabledSslProtocols = material.Protocols,
            CipherSuitesPolicy = material.Ciphers,
            EncryptionPolicy = material.Encryption,
            AllowTlsResume = false,
        };
    }

    /// <summary>Returns true if the certificate is a trusted CA, which need not be a root.</summary>
    public bool IsCa(X509Certificate2 certificate) => _material.IsTrusted(certificate);

    private TlsHandshake ForClients(bool demanded, bool requested = false)
    {
        TlsMaterial material = _material;
        var verifier = new PeerVerifier(material, demanded, name: null) { VerifiesOptional = requested };
        return new TlsHandshake(verifier, new SslServerAuthenticationOptions
        {
            ServerCertificateContext = material.Certificate,
            ClientCertificateRequired = demanded || requested,
            CertificateChainPolicy = verifier.Policy(peerIsServer: false, _time.GetUtcNow()),
            EnabledSslProtocols = material.Protocols,
            CipherSuitesPolicy = material.Ciphers,
            EncryptionPolicy = material.Encryption,
            AllowTlsResume = false,
            AllowRenegotiation = false,
        });
    }

    private void Report(TlsMaterial material)
    {
        if (material.Settings.CertFile.Length > 0 != material.Settings.KeyFile.Length > 0) TransportLog.HalfKeyPair(_logger);
        X509Certificate2? certificate = material.Certificate?.TargetCertificate;
        TransportLog.Loaded(_logger, certificate?.Subject ?? "", material.CaCertificates.Count);
        if (certificate is null || !OldRules.AreNeededFor(certificate)) return;
        TransportLog.ShortKey(_logger, material.Settings.CertFile, OldRules.RsaBits(certificate));
    }
}
