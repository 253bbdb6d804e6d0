using System.Net;
using System.Threading.Channels;
using Consul.Fast.Net.Tasks;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http.Direct;

/// <summary>The listener that Kestrel sees. It only yields connections that have sent a request the fast path cannot handle.</summary>
internal sealed class DirectListener : IConnectionListener
{
    // Bounded in practice by the process's connection limit.
    private readonly Channel<ConnectionContext> _handedOver = Channel.CreateUnbounded<ConnectionContext>();
    private readonly IConnectionListener _sockets;
    private readonly Task _accepting;

    public DirectListener(IConnectionListener sockets, DirectServer server, ILogger logger)
    {
        _sockets = sockets;
        // The loop ends when the listener is unbound.
        _accepting = BackgroundTask.SuperviseAsync(
            "HTTP listener", _ => AcceptAllAsync(server), TimeProvider.System, logger, CancellationToken.None);
    }

    public EndPoint EndPoint => _sockets.EndPoint;

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await _handedOver.Reader.WaitToReadAsync(cancellationToken) ? await _handedOver.Reader.ReadAsync(cancellationToken) : null;

    public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        await _sockets.UnbindAsync(cancellationToken);
        await _accepting;
    }

    public ValueTask DisposeAsync() => _sockets.DisposeAsync();

    private async Task AcceptAllAsync(DirectServer server)
    {
        while (await _sockets.AcceptAsync() is ClientConnection connection) _ = server.ServeAsync(connection, _handedOver.Writer);
        _handedOver.Writer.Complete();
    }
}
