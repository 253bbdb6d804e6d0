using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Net.Transport;

/// <summary>A plaintext or TLS connection. Holds no buffers while idle.</summary>
/// <remarks>
/// Supports one reader of <see cref="Input"/> and one writer (of <see cref="Output"/> or <see cref="Stream"/>) at a time.
/// <see cref="Abort"/> is thread safe; all other members are for the owner only. On a broken connection, reads and writes throw an
/// exception that <see cref="Transport.CloseReason.IsLoss"/> recognizes.
/// </remarks>
public sealed class TcpConnection : IDuplexPipe, IAsyncDisposable
{
    /// <summary>Completing the writer with this exception makes it discard its buffer instead of flushing to a closed connection.</summary>
    private static readonly IOException ClosedError = new("connection closed");

    private readonly ITcpSocket _socket;
    private readonly MemoryPool<byte> _pool;
    private readonly ConnectionReader _input;
    private CloseReason? _closeReason;
    private PipeWriter? _output;
    private bool _sendShut;
    private int _disposed;

    /// <summary>Takes ownership of a connected socket and its stream. Both are closed with the connection.</summary>
    /// <param name="stream">The socket's stream, or an authenticated TLS stream over it.</param>
    /// <param name="tls">The TLS handshake results; null for plaintext.</param>
    /// <param name="pool">The pool for read and write buffers. Its block size is the amount transferred per system call.</param>
    public TcpConnection(Stream stream, ITcpSocket socket, TlsConnectionInfo? tls, MemoryPool<byte> pool)
    {
        ArgumentNullException.ThrowIfNull(socket);
        ArgumentNullException.ThrowIfNull(pool);
        Stream = stream;
        _socket = socket;
        _pool = pool;
        Tls = tls;
        RemoteEndPoint = socket.RemoteEndPoint;
        LocalEndPoint = socket.LocalEndPoint;
        Socket? plain = stream is NetworkStream ? socket.Native : null;
        plain?.Blocking = false;
        _input = new ConnectionReader(stream, plain, pool);
    }

    /// <summary>Takes ownership of a connected socket, for a plaintext connection.</summary>
    public TcpConnection(ITcpSocket socket, MemoryPool<byte> pool)
        : this(socket.OpenStream(), socket, tls: null, pool)
    {
    }

    public Stream Stream { get; }

    public IPEndPoint RemoteEndPoint { get; }

    public IPEndPoint LocalEndPoint { get; }

    public TlsConnectionInfo? Tls { get; }

    public PipeReader Input => _input;

    /// <summary>
    /// A lazily created writer, for protocols with a single writer. Must not be mixed with writes to <see cref="Stream"/>.
    /// </summary>
    public PipeWriter Output => _output ??= PipeWriter.Create(Stream, new StreamPipeWriterOptions(_pool, BlockSize, leaveOpen: true));

    /// <summary>Why the connection ended; null while it is open.</summary>
    public CloseReason? CloseReason => Volatile.Read(ref _closeReason);

    /// <summary>How long a close waits for a peer that is not reading.</summary>
    internal TimeSpan CloseLimit { get; set; } = TimeSpan.FromSeconds(5);

    private int BlockSize => Math.Min(_pool.MaxBufferSize, Buffers.PinnedBlockPool.LargeBlock);

    /// <summary>Moves the connection to a poller; see <see cref="ITcpSocket.UsePoller"/>. No read or write may be pending.</summary>
    public void UsePoller(SocketPoller poller)
    {
        _socket.UsePoller(poller);
        // The stream counts the received bytes, so that a bulk transfer takes turns with the poller's other sockets.
        _input.ReadOnlyThroughStream();
    }

    /// <inheritdoc cref="ITcpSocket.GetSendProgress"/>
    public SendProgress GetSendProgress() => _socket.GetSendProgress();

    /// <summary>Sets whether the peer sees a reset instead of a graceful close if this process is killed.</summary>
    public void ResetIfKilled(bool reset) => _socket.Native?.LingerState = new LingerOption(reset, 0);

    /// <summary>
    /// Half-closes the connection: the peer reads EOF after the written data, and reading can continue. If the connection fails, it is
    /// aborted with that reason.
    /// </summary>
    public async ValueTask ShutdownSendAsync()
    {
        if (_sendShut || CloseReason is not null) return;
        _sendShut = true;
        try
        {
            if (_output is not null) await _output.FlushAsync();
            if (Stream is SslStream tls) await tls.SendCloseNotifyAsync();
            else _socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception exception) when (Transport.CloseReason.IsLoss(exception))
        {
            Abort(Transport.CloseReason.FromException(exception));
        }
    }

    /// <summary>
    /// Aborts the connection: unsent data is discarded, pending reads and writes end, and the peer sees a reset. The first reason wins. The
    /// owner must still dispose the connection.
    /// </summary>
    public void Abort(CloseReason reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        if (Interlocked.CompareExchange(ref _closeReason, reason, null) is null) _socket.Abort();
    }

    /// <summary>
    /// Closes gracefully: flushes written data, sends TLS close_notify and releases all resources. Waits a bounded time for a peer that is
    /// not reading. All use of <see cref="Input"/> and <see cref="Output"/> must have ended.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0) return;
        if (CloseReason is null) await FinishAsync();
        Interlocked.CompareExchange(ref _closeReason, Transport.CloseReason.LocalClose, null);
        if (_output is not null) await _output.CompleteAsync(ClosedError);
        await Input.CompleteAsync();
        await Stream.DisposeAsync();
        _socket.Dispose();
    }

    private async Task FinishAsync()
    {
        // Only TLS needs a close notification; for plaintext, closing the socket is enough.
        Task closing = Stream is SslStream ? ShutdownSendAsync().AsTask() : FlushAsync();
        try
        {
            await closing.WaitAsync(CloseLimit, _socket.Network.Time);
        }
        catch (TimeoutException)
        {
            Abort(Transport.CloseReason.CloseTimeout);
            await closing;
        }
    }

    private async Task FlushAsync()
    {
        try
        {
            if (_output is not null) await _output.FlushAsync();
        }
        catch (Exception exception) when (Transport.CloseReason.IsLoss(exception))
        {
            Abort(Transport.CloseReason.FromException(exception));
        }
    }
}
