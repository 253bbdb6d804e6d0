using System.IO.Pipelines;
using System.Net.Sockets;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>An unencrypted connection. The fast path uses its socket directly, and Kestrel uses its own socket transport.</summary>
/// <param name="transports">Creates the connection that Kestrel reads.</param>
internal sealed class DirectConnection(Socket socket, SocketConnectionContextFactory transports) : ClientConnection(socket)
{
    private ConnectionContext? _inner;
    private CancellationTokenSource? _aborted;

    public override string Scheme => "http";

    /// <summary>
    /// Not canceled by the end of the input, because Kestrel would then discard the response to a client that has only closed its sending
    /// side. Kestrel detects a lost connection when a read or write fails.
    /// </summary>
    public override CancellationToken ConnectionClosed
    {
        get => _aborted?.Token ?? CancellationToken.None;
        set => throw new NotSupportedException("the connection knows when it is closed");
    }

    public override (IRequestSource Source, ResponseWriter Output) OpenDirect(SocketPoller poller) =>
        (new SocketSource(Socket, poller), new ResponseWriter(Socket));

    public override void Abort()
    {
        if (_inner is null) CloseSocket();
        else _inner.Abort();
        _ = _aborted?.CancelAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        if (_inner is null) CloseSocket();
        else await _inner.DisposeAsync();
        Leave();
        await base.DisposeAsync();
    }

    protected override IDuplexPipe HandOver()
    {
        Socket.Blocking = true;
        _aborted = new CancellationTokenSource();
        _inner = transports.Create(Socket);
        Features.Set(_inner.Features.Get<IMemoryPoolFeature>());
        IDuplexPipe unread = Unread.IsEmpty ? _inner.Transport : new ResumedTransport(Unread, _inner.Transport);
        var input = new Http1Reader(unread.Input, Deadline, _inner.ConnectionClosed);
        var rejections = new RejectionWriter(unread.Output);
        Features.Set(input);
        Features.Set(rejections);
        return new FairTransport(input, rejections, Socket);
    }
}
