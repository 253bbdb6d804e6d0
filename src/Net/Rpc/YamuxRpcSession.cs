using Consul.Fast.Net.Transport;
using Consul.Fast.Net.Yamux;

namespace Consul.Fast.Net.Rpc;

/// <summary>Adapts a yamux session for the pool, and closes the underlying connection when the session ends.</summary>
internal sealed class YamuxRpcSession : IRpcSession
{
    private readonly YamuxSession _session;
    private readonly TcpConnection? _tcp;

    /// <param name="connection">Closed when the session ends.</param>
    public YamuxRpcSession(YamuxSession session, IAsyncDisposable connection)
    {
        (_session, _tcp) = (session, connection as TcpConnection);
        Completion = RunAsync(connection);
    }

    public string? OpenFailure => _session.OpenFailure;

    public bool IsCloseAnnounced => _session.IsCloseAnnounced;

    public string? CloseText => _session.CloseText;

    public Task Completion { get; }

    public SendProgress GetSendProgress() => _tcp?.GetSendProgress() ?? default;

    public bool TryOpenStream(out IRpcStream? stream)
    {
        bool opened = _session.TryOpenStream(out YamuxStream? inner);
        stream = opened ? new YamuxRpcStream(inner!) : null;
        return opened;
    }

    public async ValueTask<IRpcStream?> OpenStreamAsync(CancellationToken cancellation) =>
        await _session.OpenStreamAsync(cancellation).ConfigureAwait(false) is { } stream ? new YamuxRpcStream(stream) : null;

    public ValueTask CloseAsync() => _session.CloseAsync();

    private async Task RunAsync(IAsyncDisposable connection)
    {
        await _session.RunAsync().ConfigureAwait(false);
        await connection.DisposeAsync().ConfigureAwait(false);
    }
}
