using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Net.Tls;

/// <summary>The results of a connection's TLS handshake.</summary>
/// <param name="Protocol">The negotiated TLS version.</param>
/// <param name="Alpn">The negotiated ALPN protocol; empty if none.</param>
/// <param name="PeerCertificate">Null if the peer presented none. Valid for the lifetime of the connection.</param>
/// <param name="PeerVerified">True if a peer certificate was requested, was issued by a trusted CA, and has the required name.</param>
/// <param name="IsOwnServer">True if the peer is verified and has a server certificate of the local datacenter.</param>
public sealed record TlsConnectionInfo(
    SslProtocols Protocol, string Alpn, X509Certificate2? PeerCertificate, bool PeerVerified, bool IsOwnServer)
{
    /// <summary>The SNI by which a server selected its handshake; empty if it has only one.</summary>
    public string SelectedName { get; init; } = "";
}
