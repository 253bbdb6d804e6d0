using System.Net.Sockets;
using System.Security.Authentication;

namespace Consul.Fast.Net.Transport;

/// <summary>What kind of event ended a connection.</summary>
public enum CloseKind
{
    /// <summary>Closed locally because it was no longer needed.</summary>
    Local,

    /// <summary>The peer closed the connection gracefully.</summary>
    PeerClosed,

    /// <summary>The network or the peer broke the connection.</summary>
    Lost,

    /// <summary>The peer timed out.</summary>
    Timeout,

    /// <summary>The peer requested something unsupported or not allowed.</summary>
    Rejected,

    /// <summary>The TLS handshake or certificate verification failed.</summary>
    Tls,

    /// <summary>The peer violated the protocol.</summary>
    Protocol,

    /// <summary>This process is shutting down.</summary>
    Shutdown,
}

/// <summary>The reason a connection ended: a kind for code to branch on, and a log message.</summary>
public sealed record CloseReason(CloseKind Kind, string Text)
{
    public static readonly CloseReason LocalClose = new(CloseKind.Local, "closed");
    public static readonly CloseReason PeerClosed = new(CloseKind.PeerClosed, "EOF");
    public static readonly CloseReason HandshakeTimeout = new(CloseKind.Timeout, "handshake timeout");
    public static readonly CloseReason CloseTimeout = new(CloseKind.Timeout, "peer stopped reading during close");
    public static readonly CloseReason Shutdown = new(CloseKind.Shutdown, "shutdown");

    /// <summary>
    /// Returns true for the exceptions that reading, writing and closing throw when a connection breaks or is aborted. I/O loops catch
    /// exactly these at their top level.
    /// </summary>
    public static bool IsLoss(Exception exception) => exception
        is IOException or SocketException or ObjectDisposedException or OperationCanceledException or AuthenticationException;

    /// <summary>Converts a stream or socket exception to a close reason.</summary>
    public static CloseReason FromException(Exception exception)
    {
        ArgumentNullException.ThrowIfNull(exception);
        return exception switch
        {
            SocketException socket => new CloseReason(CloseKind.Lost, SocketErrorText.Describe(socket.SocketErrorCode)),
            IOException { InnerException: SocketException socket } =>
                new CloseReason(CloseKind.Lost, SocketErrorText.Describe(socket.SocketErrorCode)),
            AuthenticationException => new CloseReason(CloseKind.Tls, exception.Message),
            ObjectDisposedException or IOException { InnerException: ObjectDisposedException } =>
                new CloseReason(CloseKind.Local, SocketErrorText.Describe(SocketError.OperationAborted)),
            _ => new CloseReason(CloseKind.Lost, exception.Message),
        };
    }

    public override string ToString() => Text;
}
