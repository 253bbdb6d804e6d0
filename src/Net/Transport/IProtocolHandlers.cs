namespace Consul.Fast.Net.Transport;

/// <summary>
/// A server's connection handlers, one per protocol mode. A handler owns the connection until its task completes; the connection is then
/// closed gracefully unless the handler aborted it. Only the mode byte has been consumed.
/// </summary>
/// <remarks>
/// Called concurrently on thread pool threads, except <see cref="OnRaftAsync"/>, which is called on a thread that admits connections and
/// must return quickly. A handler may let a connection loss propagate as an exception; it is not treated as an error.
/// </remarks>
public interface IProtocolHandlers
{
    /// <summary>Handles RPCs sent directly on the connection.</summary>
    Task OnRpcAsync(TcpConnection connection);

    Task OnRaftAsync(TcpConnection connection);

    /// <summary>Handles a yamux session as the server side.</summary>
    Task OnMultiplexedAsync(TcpConnection connection);

    /// <summary>Handles one snapshot save or restore.</summary>
    Task OnSnapshotAsync(TcpConnection connection);

    /// <summary>Handles HTTP/2 with prior knowledge. The default implementation closes the connection.</summary>
    Task OnGrpcAsync(TcpConnection connection) => Task.CompletedTask;

    /// <summary>
    /// Handles RPCs over TLS from callers without a client certificate. The default implementation closes the connection.
    /// </summary>
    Task OnInsecureRpcAsync(TcpConnection connection) => Task.CompletedTask;
}
