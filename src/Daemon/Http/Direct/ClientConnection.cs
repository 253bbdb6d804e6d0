using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// An accepted connection whose simple requests are served on the fast path. At the first other request, the connection is permanently
/// handed over to Kestrel, with that request unconsumed.
/// </summary>
internal abstract class ClientConnection(Socket socket) : ConnectionContext
{
    private IDuplexPipe? _transport;
    private IFeatureCollection? _features;
    private IDictionary<object, object?>? _items;
    private HttpConnectionLimiter? _limiter;

    /// <summary><c>http</c> or <c>https</c>.</summary>
    public abstract string Scheme { get; }

    /// <summary>Data already received, which Kestrel reads first.</summary>
    public ReadOnlyMemory<byte> Unread { get; set; }

    /// <summary>Created on first use: when Kestrel takes over, or other code writes to the client.</summary>
    public override IDuplexPipe Transport
    {
        get => _transport ??= HandOver();
        set => _transport = value;
    }

    public override string ConnectionId { get; set; } = "http";

    public override IFeatureCollection Features => _features ??= new FeatureCollection(4);

    public override IDictionary<object, object?> Items
    {
        get => _items ??= new Dictionary<object, object?>();
        set => _items = value;
    }

    public override EndPoint? RemoteEndPoint { get; set; } = socket.RemoteEndPoint;

    /// <summary>The poller that already watches the socket, or null.</summary>
    public SocketPoller? Poller { get; protected set; }

    /// <summary>Null until the connection is admitted, and for HTTP/2.</summary>
    public RequestDeadline? Deadline { get; private set; }

    protected Socket Socket => socket;

    /// <summary>Whether <see cref="Transport"/> has been created.</summary>
    protected bool IsHandedOver => _transport is not null;

    /// <summary>
    /// Counts this connection against its client's limit until it is disposed. Returns false if the client has too many connections.
    /// </summary>
    public bool TryEnter(HttpConnectionLimiter limiter)
    {
        // Clients on Unix sockets are not counted.
        if (RemoteEndPoint is not IPEndPoint client) return true;
        if (!limiter.TryEnter(client.Address)) return false;
        _limiter = limiter;
        return true;
    }

    /// <summary>Starts the timeout for the first request of an HTTP/1 connection.</summary>
    public void StartDeadline(HttpConfig config, TimeProvider time)
    {
        Deadline = new RequestDeadline(socket, config, time);
        Deadline.AwaitHead();
    }

    /// <summary>Creates the input and output of the fast path. Called at most once.</summary>
    /// <param name="poller">The poller for the socket; <see cref="Poller"/> if that is set.</param>
    public abstract (IRequestSource Source, ResponseWriter Output) OpenDirect(SocketPoller poller);

    public override void Abort(ConnectionAbortedException abortReason) => Abort();

    public abstract override void Abort();

    public override ValueTask DisposeAsync()
    {
        Deadline?.Dispose();
        return base.DisposeAsync();
    }

    /// <summary>Creates the transport that Kestrel uses, which starts with <see cref="Unread"/>.</summary>
    protected abstract IDuplexPipe HandOver();

    /// <summary>Stops counting this connection against its client's limit.</summary>
    protected void Leave() => Interlocked.Exchange(ref _limiter, null)?.Leave(((IPEndPoint)RemoteEndPoint!).Address);

    protected void CloseSocket()
    {
        try
        {
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception ex) when (CloseReason.IsLoss(ex))
        {
            // The connection is already closed.
        }

        socket.Dispose();
    }
}
