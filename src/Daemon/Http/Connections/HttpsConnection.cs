using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http.Direct;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// An HTTPS connection. TLS runs directly on the socket and decrypts into a pipe, which the fast path or Kestrel reads, so the only
/// overhead over plaintext is the encryption. An idle connection holds no buffer.
/// </summary>
internal sealed class HttpsConnection : ClientConnection, ITlsConnectionFeature, ITlsApplicationProtocolFeature, IMemoryPoolFeature
{
    private const int Http2PrefaceLength = 24;

    /// <summary>The maximum TLS record payload, so that each record is sent with one system call.</summary>
    private const int RecordBytes = 16 * 1024;

    /// <summary>The maximum number of received but unread bytes before backpressure applies.</summary>
    private static readonly int UnreadMax = MemoryBudget.Process.ReadAheadBytes;

    /// <summary>The timeout for sending the TLS close_notify alert to a client that is not reading.</summary>
    private static readonly TimeSpan CloseLimit = TimeSpan.FromSeconds(5);

    /// <summary>How long a temporary connection may keep other connections waiting without sending a request.</summary>
    private static readonly TimeSpan TemporaryIdleLimit = TimeSpan.FromSeconds(2);

    /// <summary>How long a client may take to close after GOAWAY. That holds a slot or uncounted memory, so this is short.</summary>
    private static readonly TimeSpan GoAwayLimit = TimeSpan.FromSeconds(2);

    private static readonly PinnedBlockPool s_records = new(RecordBytes, retainedMax: 256);

    private static readonly PipeOptions s_input = new(
        PinnedBlockPool.Small, PipeScheduler.Inline, PipeScheduler.Inline, UnreadMax, UnreadMax / 2, useSynchronizationContext: false);

    private static readonly StreamPipeWriterOptions s_output = new(s_records, RecordBytes, leaveOpen: true);

    private readonly CancellationTokenSource _closed = new();
    private readonly CancellationTokenSource _inputEnded = new();
    private readonly CancellationTokenSource _deadline;
    private readonly Pipe _input = new(s_input);
    private NetworkStream? _encrypted;
    private SslStream? _stream;
    private Stream? _output;
    private TlsConnectionLimiter.Permit? _permit;
    private Task _receiving = Task.CompletedTask;
    private int _kestrelRequests;
    private volatile bool _isGoingAway;

    /// <summary>Null until Kestrel serves a request.</summary>
    private IConnectionLifetimeNotificationFeature? _lifetime;

    public HttpsConnection(Socket socket, TimeProvider time)
        : base(socket)
    {
        _deadline = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        LocalEndPoint = socket.LocalEndPoint;
        ConnectionClosed = _closed.Token;
        Features.Set(this);
        Features.Set<ITlsConnectionFeature>(this);
        Features.Set<ITlsApplicationProtocolFeature>(this);
        Features.Set<IMemoryPoolFeature>(this);
    }

    public override string Scheme => "https";

    /// <summary>Whether the handshake has selected HTTP/2, which only Kestrel serves.</summary>
    public bool IsHttp2 { get; private set; }

    /// <summary>Whether the <see cref="TlsConnectionLimiter"/> allows only one request, which Kestrel serves.</summary>
    public bool IsTemporary => _permit is { IsTemporary: true };

    /// <summary>Null unless the connection is being served without Kestrel.</summary>
    public DirectSession? Session { private get; set; }

    /// <summary>Whether no request is in progress. A blocking query or a stream is, however long it has been silent.</summary>
    public bool IsIdle => Session?.IsIdle ?? Volatile.Read(ref _kestrelRequests) == 0;

    public override CancellationToken ConnectionClosed { get; set; }

    X509Certificate2? ITlsConnectionFeature.ClientCertificate { get; set; }

    ReadOnlyMemory<byte> ITlsApplicationProtocolFeature.ApplicationProtocol =>
        IsHttp2 ? SslApplicationProtocol.Http2.Protocol : SslApplicationProtocol.Http11.Protocol;

    MemoryPool<byte> IMemoryPoolFeature.MemoryPool => PinnedBlockPool.Small;

    private Stream Output => _output ?? throw new InvalidOperationException("the TLS handshake has not completed");

    Task<X509Certificate2?> ITlsConnectionFeature.GetClientCertificateAsync(CancellationToken cancellationToken) =>
        Task.FromResult(((ITlsConnectionFeature)this).ClientCertificate);

    /// <summary>Lets a poller read the socket for the connection's lifetime. Must be called before the handshake.</summary>
    /// <param name="poller">Null to read through the runtime instead.</param>
    public void Attach(SocketPoller? poller)
    {
        Poller = poller;
        // A handshake takes milliseconds, which would delay the poller's other connections.
        _encrypted = poller is null ? new SocketStream(Socket) : new PolledStream(Socket, poller) { CompletesOnThreadPool = true };
    }

    /// <summary>
    /// Performs the TLS handshake. Returns null on success; otherwise the error, which is empty if the client simply disconnected.
    /// </summary>
    /// <param name="limit">The timeout of the handshake, and then of the HTTP/2 preface; zero means no limit.</param>
    public async Task<string?> OpenAsync(TlsHandshake handshake, TlsConnectionLimiter limiter, TimeSpan limit)
    {
        _deadline.Token.UnsafeRegister(static state => ((HttpsConnection)state!).Abort(), this);
        if (limit > TimeSpan.Zero) _deadline.CancelAfter(limit);
        // Wait on the poller: an operation that waits on the socket itself registers it with the runtime's event loop permanently.
        if (Poller is not null) await WaitAsync(_encrypted!);
        if (await PlainClient.MeetAsync(Socket, _deadline.Token) is { } rejection) return rejection;
        // Only now, so that a client that sends nothing holds no slot.
        if (!await TryEnterAsync(limiter)) return TlsConnectionLimiter.Rejection;
        TlsOutcome outcome = await handshake.RunAsync(_encrypted!, CancellationToken.None);
        if (outcome.Stream is null) return _deadline.IsCancellationRequested ? TlsHandshake.TimedOut : outcome.Failure;
        _stream = outcome.Stream;
        _output = _permit is null ? _stream : new TlsRecordWriter(_stream, _permit);
        IsHttp2 = outcome.Info!.Alpn == "h2";
        _permit?.NoteHandshake(IsHttp2, hasCertificate: outcome.Info.PeerCertificate is not null);
        // Kestrel would wait for the preface as long as for a request on an idle connection.
        _deadline.CancelAfter(IsTemporary ? TemporaryIdleLimit : IsHttp2 && limit > TimeSpan.Zero ? limit : Timeout.InfiniteTimeSpan);
        if (IsHttp2 && outcome.Info.Protocol < SslProtocols.Tls12) return "tls: HTTP/2 needs TLS 1.2 or later";
        ((ITlsConnectionFeature)this).ClientCertificate = outcome.Info.PeerCertificate;
        if (_encrypted is PolledStream polled) polled.CompletesOnThreadPool = false;
        _receiving = ReceiveAsync(_stream, _input.Writer);
        return null;
    }

    /// <summary>Counts a request that Kestrel serves, until <see cref="EndRequest"/>.</summary>
    public void BeginRequest()
    {
        Interlocked.Increment(ref _kestrelRequests);
        _lifetime ??= Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>();
        if (!IsTemporary) return;
        _deadline.CancelAfter(Timeout.InfiniteTimeSpan);
        // The close is announced before the response, so that the client does not send its next request into it.
        _isGoingAway = IsHttp2;
        _lifetime.RequestClose();
    }

    public void EndRequest() => Interlocked.Decrement(ref _kestrelRequests);

    /// <summary>
    /// Closes the connection for its memory. An idle HTTP/2 connection first sends GOAWAY, from which its client learns that it may repeat
    /// a request that was on its way.
    /// </summary>
    public async Task EvictAsync()
    {
        if (IsHttp2 && IsIdle && _lifetime is { } lifetime)
        {
            _isGoingAway = true;
            lifetime.RequestClose();
            await Task.Delay(GoAwayLimit, _closed.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Abort();
    }

    public override (IRequestSource Source, ResponseWriter Output) OpenDirect(SocketPoller poller)
    {
        var output = new ResponseWriter(Socket, Output);
        _closed.Token.UnsafeRegister(static state => ((ResponseWriter)state!).MarkAborted(), output);
        return (new DecryptedSource(_input.Reader, _inputEnded), output);
    }

    public override void Abort()
    {
        if (_encrypted is null) CloseSocket();
        else _encrypted.Dispose();
        _ = _closed.CancelAsync();
        _ = _inputEnded.CancelAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        // Leave first, so that a client that reconnects as soon as it sees the end is within its limit.
        Leave();
        await _input.Reader.CompleteAsync();
        if (_stream is not null) await SendCloseNotifyAsync(_stream);
        if (_isGoingAway)
        {
            _deadline.CancelAfter(GoAwayLimit);
            await _receiving;
        }

        Abort();
        await _receiving;
        if (_stream is not null) await _stream.DisposeAsync();
        _permit?.Release();
        _deadline.Dispose();
        await base.DisposeAsync();
    }

    protected override IDuplexPipe HandOver()
    {
        IDuplexPipe unread = new DuplexPipe(_input.Reader, new HttpsWriter(PipeWriter.Create(Output, s_output), this));
        if (!Unread.IsEmpty) unread = new ResumedTransport(Unread, unread);
        Http1Reader? http1 = IsHttp2 ? null : new Http1Reader(unread.Input, Deadline, _inputEnded.Token);
        RejectionWriter? rejections = IsHttp2 ? null : new RejectionWriter(unread.Output);
        Features.Set(http1);
        Features.Set(rejections);
        return new FairTransport(http1 ?? unread.Input, rejections ?? unread.Output, Socket);
    }

    /// <summary>Returns false if the connection is aborted while it waits.</summary>
    private async Task<bool> TryEnterAsync(TlsConnectionLimiter limiter)
    {
        try
        {
            _permit = await limiter.EnterAsync(this, _closed.Token);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private async Task SendCloseNotifyAsync(SslStream stream)
    {
        try
        {
            if (IsHandedOver) await Transport.Output.CompleteAsync();
            await stream.SendCloseNotifyAsync().WaitAsync(CloseLimit);
        }
        catch (Exception ex) when (ex is TimeoutException or InvalidOperationException || CloseReason.IsLoss(ex))
        {
            // The client has disconnected or is not reading.
        }
    }

    /// <summary>Reads until EOF, even while a request is being handled, so that a client disconnect cancels its blocking query.</summary>
    private async Task ReceiveAsync(SslStream stream, PipeWriter input)
    {
        Exception? failure = null;
        int prefaceLeft = IsHttp2 && !IsTemporary ? Http2PrefaceLength : 0;
        try
        {
            while (true)
            {
                await WaitAsync(stream);
                int count = await stream.ReadAsync(input.GetMemory());
                if (count == 0) break;
                if (prefaceLeft > 0 && (prefaceLeft -= count) <= 0) _deadline.CancelAfter(Timeout.InfiniteTimeSpan);
                _permit?.NoteInput(isLarge: count >= PinnedBlockPool.SmallBlock);
                input.Advance(count);
                FlushResult flushed = await input.FlushAsync();
                if (flushed.IsCompleted || flushed.IsCanceled) break;
            }

            // Input to a closed socket resets the connection, which can fail a request before the client has read its response or GOAWAY.
            if (_isGoingAway) await stream.CopyToAsync(Stream.Null, PinnedBlockPool.SmallBlock);
        }
        catch (Exception ex) when (CloseReason.IsLoss(ex))
        {
            failure = new ConnectionResetException(CloseReason.FromException(ex).Text, ex);
        }

        await input.CompleteAsync(failure);
        // Kestrel discards the response once the connection is reported closed, but an HTTP/1 client may still be reading.
        // CancelAsync runs the registered callbacks on the thread pool, not inline in this method.
        if (IsHttp2 || failure is not null) _ = _closed.CancelAsync();
        _ = _inputEnded.CancelAsync();
    }

    /// <summary>Waits for data with a zero-byte read, which holds no buffer.</summary>
    private static ValueTask<int> WaitAsync(Stream stream) => stream.ReadAsync(Memory<byte>.Empty);

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
