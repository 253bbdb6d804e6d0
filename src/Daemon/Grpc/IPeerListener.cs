using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Grpc;

/// <summary>The part of a server's gRPC TLS port that serves cluster peers, which select it by SNI. Thread safe.</summary>
internal interface IPeerListener
{
    /// <summary>The only methods for such connections, which present no client certificate.</summary>
    GrpcRouter Methods { get; }

    bool Serves(string serverName);

    /// <exception cref="System.Security.Authentication.AuthenticationException">The server has no peering certificate.</exception>
    ValueTask<TlsHandshake> CreateHandshakeAsync(string serverName);
}
