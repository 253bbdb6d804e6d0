using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.Http2;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Xds.Ads;

/// <summary>What the ADS streams of an agent share.</summary>
internal sealed record AdsContext(ITokenResolver Tokens, DeliveryAuthorizer Delivery, TimerWheel Timers, ILogger Logger);

/// <summary>
/// One call of the aggregated discovery service, in either protocol. A single loop owns the stream: after each <see cref="WaitAsync"/> it
/// reads the requests, calls <see cref="AuthorizeAsync"/>, and writes what is due. Only <see cref="Wake"/> is thread safe.
/// </summary>
/// <remarks>Methods throw <see cref="AdsException"/> when the stream must end.</remarks>
internal sealed partial class AdsStream : TimerEntry, IDisposable
{
    /// <summary>gRPC's default limit. A reconnecting gateway lists every resource that it holds.</summary>
    internal const int RequestBytesMax = 4 * 1024 * 1024;

    /// <summary>The number of warnings that a stream may log per <see cref="CheckInterval"/>.</summary>
    internal const int WarningsMax = 10;

    /// <summary>The maximum length of a logged text, which may quote the client's input.</summary>
    private const int LoggedTextMax = 2048;

    /// <summary>A thread does not retain an encoding buffer that has grown beyond this size.</summary>
    private const int RetainedBytesMax = 64 * 1024;

    /// <summary>How often a stream without traffic wakes its loop, which then checks the token.</summary>
    internal static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);

    /// <summary>How long a client may take to accept one response.</summary>
    internal static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(30);

    [ThreadStatic]
    private static ProtobufWriter? s_writer;

    private readonly Channel<bool> _wakeups =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private readonly Http2Stream _stream;
    private readonly AdsContext _context;
    private readonly CancellationToken _aborted;
    private readonly GrpcMessageBuffer _requests = new(RequestBytesMax);
    private ResolvedToken? _caller;
    private volatile bool _isCheckDue;
    private bool _isRequestOver;
    private int _warnings;
    private string _lastWarning = "";

    public AdsStream(Http2Stream stream, AdsContext context, IMetrics metrics)
    {
        (_stream, _context, _aborted, Metrics) = (stream, context, stream.Aborted, metrics);
        stream.Received = Wake;
        _aborted.UnsafeRegister(static state => ((AdsStream)state!).Wake(), this);
        context.Timers.Schedule(this, CheckInterval);
        Wake();
    }

    public IMetrics Metrics { get; }

    /// <summary>The number of request bytes that <see cref="WaitAsync"/> has accepted.</summary>
    public long ReceivedBytes { get; private set; }

    /// <summary>The token in the gRPC metadata; empty if there is none.</summary>
    public string HeaderToken => _stream.FindHeader(GrpcRouter.TokenHeader);

    /// <summary>The client's identity; null until a request has contained it.</summary>
    public AdsNode? Node { get; private set; }

    /// <summary>The number of <see cref="CheckInterval"/>s that have passed.</summary>
    public int Intervals { get; private set; }

    /// <summary>Makes <see cref="WaitAsync"/> return, on the thread pool. Does not block.</summary>
    public void Wake() => _wakeups.Writer.TryWrite(true);

    /// <summary>Waits for request data, a call of <see cref="Wake"/>, or the next periodic check.</summary>
    /// <param name="acceptsData">If false, flow control stops the client. Call <see cref="Wake"/> to get the data that waits.</param>
    /// <returns>False once the client has closed or cancelled the stream.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> WaitAsync(bool acceptsData = true)
    {
        if (_isRequestOver) return false;
        await _wakeups.Reader.ReadAsync();
        if (_isCheckDue)
        {
            (_isCheckDue, _warnings) = (false, 0);
            Intervals++;
            _context.Timers.Schedule(this, CheckInterval);
        }

        if (acceptsData)
        {
            ReadOnlyMemory<byte> data = _stream.TakeBody(out _isRequestOver);
            ReceivedBytes += data.Length;
            _requests.Append(data);
        }

        return !_aborted.IsCancellationRequested;
    }

    /// <summary>Returns the next state-of-the-world request, or null if there is none yet. Logs a NACK and an unknown type.</summary>
    public DiscoveryRequest? ReadDiscoveryRequest() => Read(AdsCodec.ReadDiscoveryRequest);

    /// <summary>Returns the next delta request, or null if there is none yet. Logs a NACK and an unknown type.</summary>
    public DeltaRequest? ReadDeltaRequest() => Read(AdsCodec.ReadDeltaRequest);

    /// <summary>Returns the token's current permissions, or its last known permissions while the servers are unreachable.</summary>
    /// <param name="secret">The same for every call.</param>
    public async ValueTask<ResolvedToken> AuthorizeAsync(string secret)
    {
        _caller = _caller is null ? await _context.Tokens.ResolveAsync(secret) : await _context.Delivery.ResolveAsync(secret) ?? _caller;
        if (_caller.Error is not { } error) return _caller;
        throw _caller.IsUnknown
            ? new AdsException(GrpcCode.Unauthenticated, $"unauthenticated: {error}")
            : new AdsException(GrpcCode.Unavailable, $"error resolving acl token: {error}");
    }

    /// <summary>Sends a response. Does nothing if the stream is closed, which the next <see cref="WaitAsync"/> reports.</summary>
    public ValueTask WriteAsync(DiscoveryResponse response) => WriteAsync(response, AdsCodec.Write);

    /// <inheritdoc cref="WriteAsync(DiscoveryResponse)"/>
    public ValueTask WriteAsync(DeltaResponse response) => WriteAsync(response, AdsCodec.Write);

    /// <summary>Logs a warning with the node ID, unless it repeats the previous one or the stream has logged too many.</summary>
    public void Warn(string message)
    {
        message = Shorten(message);
        if (message == _lastWarning || _warnings == WarningsMax) return;
        _lastWarning = message;
        _warnings++;
        LogWarning(_context.Logger, message, Shorten(Node?.Id ?? ""));
    }

    /// <summary>Logs why the agent ends the stream.</summary>
    public void LogEnd(AdsException end)
    {
        (string node, string error) = (Shorten(Node?.Id ?? ""), Shorten(end.Message));
        LogEnded(_context.Logger, end.IsExpected ? LogLevel.Debug : LogLevel.Warning, node, end.Status.Code, error);
    }

    public void Dispose() => _context.Timers.Cancel(this);

    protected override void OnTimer()
    {
        _isCheckDue = true;
        Wake();
    }

    private static string Shorten(string text) =>
        (text.Length > LoggedTextMax ? text[..LoggedTextMax] + "..." : text).ReplaceLineEndings(" ");

    private T? Read<T>(ProtobufParts.PartReader<T> read)
        where T : AdsRequest
    {
        if (!_requests.TryTake(out ReadOnlySpan<byte> message, out GrpcStatus? invalid))
            return invalid is { } status ? throw new AdsException(status.Code, status.Message) : null;
        var reader = new ProtobufReader(message);
        T request = read(ref reader);
        if (reader.Failed) throw new AdsException(GrpcStatus.Undecodable.Code, GrpcStatus.Undecodable.Message);
        Node ??= request.Node;
        if (request.TypeUrl.Length == 0) throw new AdsException(GrpcCode.InvalidArgument, "type URL is required for ADS");
        if (request.Type is null) Warn($"ignoring a request for the unknown type {request.TypeUrl}");
        else if (request.Error is not null) ReportRejection(request);
        return request;
    }

    private void ReportRejection(AdsRequest request)
    {
        Metrics.IncrCounter("xds.server.rejections");

        // Envoy may quote the rejected resource after its reason.
        string reason = request.Error!.Split("PRIVATE KEY-----", 2) is [var start, _] ? start + Secrets.Hidden : request.Error;
        Warn($"the client rejected a response of type {request.TypeUrl}: {reason}");
    }

    private async ValueTask WriteAsync<T>(T response, ProtobufParts.PartWriter<T> write)
    {
        byte[] frame = GrpcFrame.Encode(s_writer ??= new ProtobufWriter(), response, write);
        if (frame.Length > RetainedBytesMax) s_writer = null;
        ValueTask<bool> writing = _stream.WriteAsync(frame);
        try
        {
            _ = writing.IsCompleted ? await writing : await writing.AsTask().WaitAsync(WriteTimeout, _context.Timers.Time);
        }
        catch (TimeoutException)
        {
            throw new AdsException(GrpcCode.ResourceExhausted, $"the client did not read a response within {WriteTimeout.TotalSeconds} s");
        }
    }

    [LoggerMessage(9100, LogLevel.Warning, "{Message}: node_id={Node}")]
    private static partial void LogWarning(ILogger logger, string message, string node);

    [LoggerMessage(EventId = 9101, Message = "ended an xDS stream: node_id={Node} code={Code} error={Error}")]
    private static partial void LogEnded(ILogger logger, LogLevel level, string node, GrpcCode code, string error);
}
