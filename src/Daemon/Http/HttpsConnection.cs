using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// An HTTPS connection. TLS runs directly on the socket and decrypts into the buffer that Kestrel reads, so the only overhead over
/// plaintext is the encryption. An idle connection holds no buffer.
/// </summary>
internal sealed class HttpsConnection : ConnectionContext, ITlsConnectionFeature, ITlsApplicationProtocolFeature, IMemoryPoolFeature
{
    /// <summary>The maximum TLS record payload, so that each record is sent with one system call.</summary>
    private const int RecordBytes = 16 * 1024;

    /// <summary>The maximum number of received but unread bytes before backpressure applies.</summary>
    private const int UnreadMax = 1024 * 1024;

    /// <summary>The timeout for sending the TLS close_notify alert to a client that is not reading.</summary>
    private static readonly TimeSpan CloseLimit = TimeSpan.FromSeconds(5);

    private static readonly PinnedBlockPool s_records = new(RecordBytes, retainedMax: 256);

    private static readonly PipeOptions s_input = new(
        PinnedBlockPool.Small, PipeScheduler.Inline, PipeScheduler.Inline, UnreadMax, UnreadMax / 2, useSynchronizationContext: false);

    private static readonly StreamPipeWriterOptions s_output = new(s_records, RecordBytes, leaveOpen: true);

    private readonly Socket _socket;
    private readonly CancellationTokenSource _closed = new();
    private readonly CancellationTokenSource _inputEnded = new();
    private readonly CancellationTokenSource _deadline = new();
    private SslStream? _stream;
    private string _protocol = "";
    private Task _receiving = Task.CompletedTask;

    public HttpsConnection(Socket socket)
    {
        _socket = socket;
        RemoteEndPoint = socket.RemoteEndPoint;
        LocalEndPoint = socket.LocalEndPoint;
        ConnectionClosed = _closed.Token;
        Features = new FeatureCollection();
        Features.Set<ITlsConnectionFeature>(this);
        Features.Set<ITlsApplicationProtocolFeature>(this);
        Features.Set<IMemoryPoolFeature>(this);
    }

    /// <summary>Valid only after the handshake.</summary>
    public override IDuplexPipe Transport { get; set; } = null!;

    public override string ConnectionId { get; set; } = "https";

    public override IFeatureCollection Features { get; }

    public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();

    public override CancellationToken ConnectionClosed { get; set; }

    public override EndPoint? RemoteEndPoint { get; set; }

    public override EndPoint? LocalEndPoint { get; set; }

    X509Certificate2? ITlsConnectionFeature.ClientCertificate { get; set; }

    ReadOnlyMemory<byte> ITlsApplicationProtocolFeature.ApplicationProtocol =>
        IsHttp2 ? SslApplicationProtocol.Http2.Protocol : SslApplicationProtocol.Http11.Protocol;

    MemoryPool<byte> IMemoryPoolFeature.MemoryPool => PinnedBlockPool.Small;

    private bool IsHttp2 => _protocol == "h2";

    Task<X509Certificate2?> ITlsConnectionFeature.GetClientCertificateAsync(CancellationToken cancellationToken) =>
        Task.FromResult(((ITlsConnectionFeature)this).ClientCertificate);

    /// <summary>
    /// Performs the TLS handshake. Returns null on success; otherwise the error, which is empty if the client simply disconnected.
    /// </summary>
    /// <param name="limit">The handshake timeout; zero means no limit.</param>
    public async Task<string?> OpenAsync(TlsHandshake handshake, TimeSpan limit)
    {
        if (limit > TimeSpan.Zero)
        {
            _deadline.CancelAfter(limit);
            _deadline.Token.UnsafeRegister(static state => ((HttpsConnection)state!).Abort(), this);
        }

        if (await PlainClient.MeetAsync(_socket, _deadline.Token) is { } refusal) return refusal;
        TlsOutcome outcome = await handshake.RunAsync(new SocketStream(_socket), CancellationToken.None);
        if (outcome.Stream is null) return _deadline.IsCancellationRequested ? TlsHandshake.TimedOut : outcome.Failure;
        _deadline.CancelAfter(Timeout.InfiniteTimeSpan);
        _stream = outcome.Stream;
        _protocol = outcome.Facts!.Alpn;
        if (IsHttp2 && outcome.Facts.Protocol < SslProtocols.Tls12) return "tls: HTTP/2 needs TLS 1.2 or later";
        ((ITlsConnectionFeature)this).ClientCertificate = outcome.Facts.PeerCertificate;
        var input = new Pipe(s_input);
        Http1Reader? http1 = IsHttp2 ? null : new Http1Reader(input.Reader, _inputEnded.Token);
        var transport = new FairTransport(http1 ?? input.Reader, new HttpsWriter(PipeWriter.Create(_stream, s_output), this), _socket);
        Features.Set(http1);
        Features.Set(transport.Refusals);
        Transport = transport;
        _receiving = ReceiveAsync(_stream, input.Writer);
        return null;
    }

    public override void Abort(ConnectionAbortedException? abortReason) => Abort();

    public override void Abort()
    {
        try
        {
            _socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception gone) when (CloseReason.IsLoss(gone))
        {
            // The connection is already closed.
        }

        _socket.Dispose();
        _ = _closed.CancelAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        if (_stream is not null && Transport is not null)
        {
            await Transport.Input.CompleteAsync();
            await FarewellAsync(_stream);
        }

        Abort();
        await _receiving;
        if (_stream is not null) await _stream.DisposeAsync();
        _deadline.Dispose();
        await base.DisposeAsync();
    }

    private async Task FarewellAsync(SslStream stream)
    {
        try
        {
            await Transport.Output.CompleteAsync();
            await stream.ShutdownAsync().WaitAsync(CloseLimit);
        }
        catch (Exception gone) when (gone is TimeoutException or InvalidOperationException || CloseReason.IsLoss(gone))
        {
            // The client has disconnected or is not reading.
        }
    }

    /// <summary>Reads until EOF, even while a request is being handled, so that a client disconnect cancels its blocking query.</summary>
    private async Task ReceiveAsync(SslStream stream, PipeWriter input)
    {
        Exception? failure = null;
        try
        {
            while (true)
            {
                await WaitAsync(stream);
                int count = await stream.ReadAsync(input.GetMemory());
                if (count == 0) break;
                input.Advance(count);
                FlushResult flushed = await input.FlushAsync();
                if (flushed.IsCompleted || flushed.IsCanceled) break;
            }
        }
        catch (Exception gone) when (CloseReason.IsLoss(gone))
        {
            failure = new ConnectionResetException(CloseReason.FromException(gone).Text, gone);
        }

        await input.CompleteAsync(failure);
        // Kestrel discards the response once the connection is reported closed, but an HTTP/1 client may still be reading.
        // CancelAsync runs the registered callbacks on the thread pool, not inline in this method.
        if (IsHttp2 || failure is not null) _ = _closed.CancelAsync();
        _ = _inputEnded.CancelAsync();
    }

    /// <summary>Waits for data with a zero-byte read, which holds no buffer.</summary>
    private static ValueTask<int> WaitAsync(SslStream stream) => stream.ReadAsync(Memory<byte>.Empty);
}
