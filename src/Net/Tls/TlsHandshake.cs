using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Net.Tls;

/// <summary>The result of a handshake: the stream and its TLS details, or an error message.</summary>
public readonly record struct TlsOutcome(SslStream? Stream, TlsConnectionInfo? Info, string? Failure);

/// <summary>A single-use client or server TLS handshake, with the certificates that were current when it was created.</summary>
public sealed class TlsHandshake
{
    /// <summary>The error for a cancelled handshake.</summary>
    public const string TimedOut = "i/o timeout";

    public const string UnknownAuthority = "x509: certificate signed by unknown authority";

    private readonly Func<string, ValueTask<TlsHandshake>>? _select;

    /// <summary>Null until <see cref="_select"/> has chosen a handshake.</summary>
    private PeerVerifier? _verifier;
    private string _serverName = "";

    /// <summary>Creates a server handshake that continues as another one, which depends on the name that the client has sent.</summary>
    /// <param name="select">Receives the SNI, if any. Throws <see cref="AuthenticationException"/> to reject the client.</param>
    public TlsHandshake(Func<string, ValueTask<TlsHandshake>> select) => _select = select;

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

    /// <summary>The server options, or null for a client handshake and one that depends on the SNI.</summary>
    public SslServerAuthenticationOptions? Server { get; }

    /// <summary>The client options, or null for a server handshake.</summary>
    public SslClientAuthenticationOptions? Client { get; }

    /// <summary>
    /// Performs the handshake, closing the transport on failure. Never throws: the TLS library's many exceptions for bad peer input are all
    /// converted to error messages.
    /// </summary>
    public async ValueTask<TlsOutcome> RunAsync(Stream transport, CancellationToken cancellation)
    {
        SslStream? stream = null;
        try
        {
            // Throws if a timeout has just closed the transport.
            stream = Client is null && PlatformTls.UsesOpenSsl ? new SlicedTlsStream(new(transport)) : new SslStream(transport);
            if (_select is not null) await stream.AuthenticateAsServerAsync(SelectAsync, state: null, cancellation);
            else if (Server is not null) await stream.AuthenticateAsServerAsync(Server, cancellation);
            else await stream.AuthenticateAsClientAsync(Client!, cancellation);
            return new TlsOutcome(stream, Info(stream), Failure: null);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            await (stream ?? transport).DisposeAsync();
            return new TlsOutcome(null, null, Text(exception));
        }
    }

    private async ValueTask<SslServerAuthenticationOptions> SelectAsync(
        SslStream stream, SslClientHelloInfo hello, object? state, CancellationToken cancellation)
    {
        TlsHandshake selected = await _select!(hello.ServerName);
        (_verifier, _serverName) = (selected._verifier, hello.ServerName);
        return selected.Server!;
    }

    private TlsConnectionInfo Info(SslStream stream)
    {
        var peer = stream.RemoteCertificate as X509Certificate2;
        string alpn = stream.NegotiatedApplicationProtocol.ToString();
        return new TlsConnectionInfo(stream.SslProtocol, alpn, peer, _verifier!.Verified, _verifier.Verified && _verifier.IsOwnServer)
        {
            SelectedName = _serverName,
        };
    }

    private string Text(Exception exception)
    {
        if (_verifier?.Failure is { } failure) return failure;
        if (exception is OperationCanceledException) return TimedOut;
        // The outer exceptions only refer to the inner ones; the innermost names the peer's alert.
        Exception cause = exception is AuthenticationException ? exception.GetBaseException() : exception;
        return $"tls: {cause.Message}";
    }
}
