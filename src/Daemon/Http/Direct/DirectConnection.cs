using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>
/// A connection whose simple requests are served directly on the socket. At the first other request, the connection is permanently handed
/// over to Kestrel, with that request unconsumed.
/// </summary>
/// <param name="transports">Creates the connection that Kestrel reads.</param>
internal sealed class DirectConnection(Socket socket, SocketConnectionContextFactory transports) : ConnectionContext
{
    private ConnectionContext? _inner;
    private CancellationTokenSource? _aborted;
    private IDuplexPipe? _transport;
    private IFeatureCollection? _features;
    private IDictionary<object, object?>? _items;
    private HttpConnectionLimiter? _limiter;

    public Socket Socket => socket;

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

    /// <summary>
    /// Not canceled by the end of the input, because Kestrel would then discard the response to a client that has only closed its sending
    /// side. Kestrel detects a lost connection when a read or write fails.
    /// </summary>
    public override CancellationToken ConnectionClosed
    {
        get => _aborted?.Token ?? CancellationToken.None;
        set => throw new NotSupportedException("the connection knows when it is closed");
    }

    public override EndPoint? RemoteEndPoint { get; set; } = socket.RemoteEndPoint;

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

    public override void Abort(ConnectionAbortedException abortReason) => Abort();

    public override void Abort()
    {
        if (_inner is null) Close();
        else _inner.Abort();
        _ = _aborted?.CancelAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        if (_inner is null) Close();
        else await _inner.DisposeAsync();
        _limiter?.Leave(((IPEndPoint)RemoteEndPoint!).Address);
        await base.DisposeAsync();
    }

    private FairTransport HandOver()
    {
        socket.Blocking = true;
        _aborted = new CancellationTokenSource();
        _inner = transports.Create(socket);
        Features.Set(_inner.Features.Get<IMemoryPoolFeature>());
        IDuplexPipe unread = Unread.IsEmpty ? _inner.Transport : new ResumedTransport(Unread, _inner.Transport);
        var input = new Http1Reader(unread.Input, _inner.ConnectionClosed);
        var transport = new FairTransport(input, unread.Output, socket);
        Features.Set(input);
        Features.Set(transport.Refusals);
        return transport;
    }

    private void Close()
    {
        try
        {
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception gone) when (CloseReason.IsLoss(gone))
        {
            // The connection is already closed.
        }

        socket.Dispose();
    }
}
