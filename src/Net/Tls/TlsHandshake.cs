using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Consul.Fast.Net.Tls;

/// <summary>The result of a handshake: the stream and its TLS details, or an error message.</summary>
public readonly record struct TlsOutcome(SslStream? Stream, TlsConnectionInfo? Info, string? Failure);

/// <summary>A single-use client or server TLS handshake, with the certificates that were current when it was created.</summary>
public sealed class TlsHandshake
{
    /// <summary>The error for a cancelled handshake.</summary>
    public const string TimedOut = "i/o timeout";

    private readonly PeerVerifier _verifier;

    internal TlsHandshake(PeerVerifier verifier, SslServerAuthenticationOptions server)
    {
        _verifier = verifier;
        Server = server;
        server.RemoteCertificateValidationCallback = verifier.Verify;
    }

    internal TlsHandshake(PeerVerifier verifier, SslClientAuthenticationOptions client)
    {
        _verifier = verifier;
        Client = client;
        client.RemoteCertificateValidationCallback = verifier.Verify;
    }

    /// <summary>The server options, or null for a client handshake.</summary>
    public SslServerAuthenticationOptions? Server { get; }

    /// <summary>The client options, or null for a server handshake.</summary>
    public SslClientAuthenticationOptions? Client { get; }

    /// <summary>
    /// Performs the handshake, closing the transport on failure. Never throws: the TLS library's many exceptions for bad peer input are all
    /// converted to error messages.
    /// </summary>
    public async ValueTask<TlsOutcome> RunAsync(Stream transport, CancellationToken cancellation)
    {
        var stream = new SslStream(transport);
        try
        {
            if (Server is not null) await stream.AuthenticateAsServerAsync(Server, cancellation);
            else await stream.AuthenticateAsClientAsync(Client!, cancellation);
            return new TlsOutcome(stream, Info(stream), Failure: null);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            await stream.DisposeAsync();
            return new TlsOutcome(null, null, Text(exception));
        }
    }

    private TlsConnectionInfo Info(SslStream stream)
    {
        var peer = stream.RemoteCertificate as X509Certificate2;
        string alpn = stream.NegotiatedApplicationProtocol.ToString();
        return new TlsConnectionInfo(stream.SslProtocol, alpn, peer, _verifier.Verified, _verifier.Verified && _verifier.IsOwnServer);
    }

    private string Text(Exception exception)
    {
        if (_verifier.Failure is { } failure) return failure;
        if (exception is OperationCanceledException) return TimedOut;
        // The outer exceptions only refer to the inner ones; the innermost names the peer's alert.
        Exception cause = exception is AuthenticationException ? exception.GetBaseException() : exception;
        return $"tls: {cause.Message}";
    }
}
