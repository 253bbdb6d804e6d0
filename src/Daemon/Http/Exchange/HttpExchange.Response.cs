using System.Buffers;
using System.IO.Compression;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Direct;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Tasks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Consul.Fast.Daemon.Http;

/// <content>
/// Builds the response. The body is written synchronously to the exchange's buffer and sent with its length after the handler returns.
/// Setting a second response replaces the first.
/// </content>
internal sealed partial class HttpExchange
{
    public const string JsonContentType = "application/json";
    public const string TextContentType = "text/plain; charset=utf-8";

    private const string BadRequestPrefix = "Bad request: ";

    /// <summary>Smaller bodies are not worth compressing.</summary>
    private const int GzipThreshold = 1400;

    /// <summary>Larger bodies are written in chunks of this size, with backpressure from the client.</summary>
    private const int PieceBytes = 64 * 1024;

    /// <summary>A fast client never causes backpressure, so the sender yields its thread after this many chunks.</summary>
    private const int PiecesPerTurn = 16;

    /// <summary>
    /// A shared body up to this size is written to the connection's buffer in one step; larger bodies are written in chunks.
    /// </summary>
    private const int SharedAtOnceBytes = 256 * 1024;

    /// <summary>A socket usually accepts a body of this size immediately, so the body needs no memory for a slow client.</summary>
    private const int UncountedBytes = 128 * 1024;

    private int _status = StatusCodes.Status200OK;
    private string? _contentType;
    private bool _started;
    private bool _isStream;

    // A body shared with other exchanges; empty if the response is in the exchange's own buffer.
    private ReadOnlyMemory<byte> _shared;
    private bool _isSharedGzip;

    /// <summary>The response's error message, for the log; null if there is none.</summary>
    internal string? ErrorText { get; private set; }

    /// <summary>The current response status code.</summary>
    public int Status => _status;

    /// <summary>Whether the response headers have been written to the connection.</summary>
    internal bool HasStarted => _started;

    /// <summary>Whether this is a blocking query or a stream, whose duration depends on a change or on the client.</summary>
    internal bool IsLongRunning => _isStream || (_query.Count > 0 && _query.Has("index"));

    /// <summary>Whether JSON output is indented.</summary>
    public bool IsPretty => _options.Node.DevMode || (_query.Count > 0 && _query.Has("pretty"));

    public void SetHeader(string name, string value) => Headers[name] = HeaderText.Clean(value);

    /// <summary>Responds with plain text.</summary>
    public void Text(int status, string text) => Text(status, text, TextContentType);

    public void Text(int status, string text, string contentType)
    {
        SetResponse(status, contentType);
        Span<byte> span = _body.GetSpan(Encoding.UTF8.GetMaxByteCount(text.Length));
        _body.Advance(Encoding.UTF8.GetBytes(text, span));
    }

    /// <summary>Responds without a body.</summary>
    public void Empty(int status = StatusCodes.Status200OK) => SetResponse(status, null);

    /// <summary>Responds with a copy of the given bytes.</summary>
    public void Bytes(int status, string contentType, ReadOnlySpan<byte> body)
    {
        SetResponse(status, contentType);
        _body.Write(body);
    }

    /// <summary>Responds with an RPC error, using the status code that Consul maps it to.</summary>
    public void Error(string error)
    {
        if (RpcErrors.IsClientOverload(error))
        {
            RejectForOverload();
            return;
        }

        if (RpcErrors.IsAclDenied(error))
        {
            Error(StatusCodes.Status403Forbidden, error);
        }
        else if (RpcErrors.IsStateLevel(error))
        {
            Text(StatusCodes.Status400BadRequest, error);
        }
        else if (RpcErrors.IsKeyReused(error))
        {
            Text(StatusCodes.Status422UnprocessableEntity, RpcErrors.KeyReused);
        }
        else if (KvLimits.IsStoreFull(error))
        {
            // The leader logs this error at a limited rate, so that a client's retries do not flood the log.
            Text(StatusCodes.Status507InsufficientStorage, error);
            return;
        }
        else if (RpcErrors.IsRetryLater(error))
        {
            Text(StatusCodes.Status503ServiceUnavailable, error);
        }
        else if (RpcErrors.IsRateLimited(error))
        {
            Empty(StatusCodes.Status429TooManyRequests);
        }
        else
        {
            bool limited = error == "Rate limit reached, try again later" || RpcErrors.IsRetryElsewhere(error);
            Text(limited ? StatusCodes.Status429TooManyRequests : StatusCodes.Status500InternalServerError, error);
        }

        ErrorText = error;
    }

    /// <summary>Responds with an RPC error and the given status code.</summary>
    public void Error(int status, string error)
    {
        (string text, string? explanation) = _options.ApiVersion.ExplainsDenialsInBody ? (error, null) : Denial.Split(error);
        Text(status, text);
        if (explanation is not null) Headers[Denial.Header] = HeaderText.Clean(explanation);
        ErrorText = error;
    }

    /// <summary>Responds 400 with the reason, which API version 1.10 prefixes with <c>Bad request: </c>.</summary>
    public void BadRequest(string reason)
    {
        string text = _options.ApiVersion.PrefixesBadRequests ? BadRequestPrefix + reason : reason;
        Text(StatusCodes.Status400BadRequest, text);
        ErrorText = text;
    }

    /// <summary>Like <see cref="BadRequest"/>, for the cases in which Consul 1.10 sends that text with status 500.</summary>
    public void BadRequestOrLegacyError(string reason)
    {
        if (_options.ApiVersion.PrefixesBadRequests) Error(BadRequestPrefix + reason);
        else BadRequest(reason);
    }

    /// <summary>Responds 404 with the reason.</summary>
    public void NotFound(string reason)
    {
        Text(StatusCodes.Status404NotFound, reason);
        ErrorText = reason;
    }

    /// <summary>Responds 200 with a value as JSON.</summary>
    /// <param name="write">Must have no side effects: for a large value it runs a second time, after the handler has returned.</param>
    public void Json<T>(T value, Action<Utf8JsonWriter, T> write) => Json(StatusCodes.Status200OK, value, write);

    public void Json<T>(int status, T value, Action<Utf8JsonWriter, T> write)
    {
        SetResponse(status, JsonContentType);
        if (!PayloadWork.TryWriteJson(_body, IsPretty, value, write)) DeferJson(value, write);
    }

    /// <summary>Appends a value as JSON to the current body, regardless of its content type.</summary>
    public void AppendJson<T>(T value, Action<Utf8JsonWriter, T> write) => JsonBody.Write(_body, IsPretty, value, write);

    /// <summary>Responds 200 with a list as JSON; a long list is written off the connection thread.</summary>
    public async ValueTask JsonListAsync<T>(IReadOnlyList<T> items, Action<Utf8JsonWriter, IReadOnlyList<T>> write)
    {
        if (items.Count >= PayloadWork.LargeListRows)
        {
            SetResponse(StatusCodes.Status200OK, JsonContentType);
            DeferJson(items, write);
            return;
        }

        if (items.Count >= ConnectionThread.LongList) await ConnectionThread.LeaveAsync();
        Json(items, write);
    }

    /// <summary>Responds 200 with a JSON body that is shared with other requests. The body is not copied and must never change.</summary>
    /// <param name="body">The JSON, or its compressed form if the request <see cref="Compresses"/>.</param>
    /// <param name="isGzip">Whether the body is compressed.</param>
    public void SharedJson(ReadOnlyMemory<byte> body, bool isGzip) => Shared(JsonContentType, body, isGzip);

    /// <inheritdoc cref="SharedJson"/>
    public void Shared(string contentType, ReadOnlyMemory<byte> body, bool isGzip)
    {
        SetResponse(StatusCodes.Status200OK, contentType);
        _shared = body;
        _isSharedGzip = isGzip;
    }

    /// <summary>Returns whether a body of this length is sent compressed.</summary>
    public bool Compresses(int length) => length >= GzipThreshold && AcceptsGzip;

    /// <summary>Responds 200 with the JSON value <c>true</c>.</summary>
    public void JsonTrue() => JsonBool(true);

    public void JsonBool(bool value)
    {
        SetResponse(StatusCodes.Status200OK, JsonContentType);
        _body.Write(value ? "true"u8 : "false"u8);
        if (IsPretty) _body.Write("\n"u8);
    }

    /// <summary>
    /// Starts a 200 response of exactly <paramref name="length"/> bytes and returns the span to write them to. Unless the body is
    /// large or compressed, the span is in the connection's buffer. All bytes must be written before the handler returns.
    /// </summary>
    /// <remarks>Headers cannot be set afterwards.</remarks>
    public Span<byte> BeginBody(int length, string contentType, out IBufferWriter<byte> output)
    {
        SetResponse(StatusCodes.Status200OK, contentType);
        output = _body;
        if (length < GzipThreshold || (length <= UncountedBytes && !AcceptsGzip))
        {
            Task started = StartHead(length);
            // Starting the response sends nothing, so it completes synchronously unless it fails.
            if (started.IsCompletedSuccessfully) output = _responseBody.Writer;
            else throw new InvalidOperationException("failed to write the response headers", started.Exception);
        }

        return output.GetSpan(length)[..length];
    }

    /// <summary>
    /// Starts a streamed response. The caller disposes the stream when the body is complete; disposing it early leaves the response visibly
    /// truncated.
    /// </summary>
    /// <param name="contentType">Null omits the header.</param>
    public async ValueTask<Stream> BeginStreamAsync(int status, string? contentType)
    {
        SetResponse(status, contentType);
        _isStream = true;
        bool gzip = AcceptsGzip;
        if (gzip) Headers.ContentEncoding = "gzip";
        await StartHead(null);
        Stream stream = _responseBody.Stream;
        return gzip ? new GZipStream(stream, CompressionLevel.Fastest, leaveOpen: true) : stream;
    }

    /// <summary>Aborts the connection, without a response or in the middle of one.</summary>
    public void Abort() => _features.Get<IHttpRequestLifetimeFeature>()!.Abort();

    /// <summary>Writes the response to the connection. Completes synchronously except for large bodies.</summary>
    internal ValueTask CompleteAsync()
    {
        if (_started) return default;
        if (_deferredJson is not null) return CompleteDeferredAsync();
        if (_read is not null) MeasureBody();
        if (IsLongRunning && _body.WrittenCount <= GzipBody.SharedMax && Compresses(_body.WrittenCount)) return CompleteSharedGzipAsync();
        if (!_shared.IsEmpty) return CompleteSharedAsync();
        if (IsLongRunning && _body.WrittenCount is > UncountedBytes and <= GzipBody.SharedMax) return CompleteCrowdedAsync();
        // The buffer has up to twice the size of the body, and stays until the client has read it.
        if (_body.WrittenCount > UncountedBytes && !TryRetain(2L * _body.WrittenCount)) return CompleteAsync();
        if (Compresses(_body.WrittenCount)) return CompleteGzipAsync();
        if (_body.WrittenCount <= UncountedBytes && _body.WrittenCount > BufferedBytesMax) return CompleteCrowdedAsync();
        Task started = StartHead(_body.WrittenCount);
        PipeWriter writer = _responseBody.Writer;
        if (!started.IsCompletedSuccessfully || _body.WrittenCount > PieceBytes)
            return CompletePiecesAsync(started, writer, _body.WrittenMemory);
        if (_body.WrittenCount > 0 && !HttpMethods.IsHead(Method)) Copy(_body.WrittenSpan, writer);
        return default;
    }

    /// <summary>Waits for the connection without a copy of the body, because many watchers do so together.</summary>
    private ValueTask CompleteCrowdedAsync()
    {
        byte[]? shared = SharedBodies.Find(_body.WrittenSpan);
        if (shared is null && _body.WrittenCount > UncountedBytes && !TryRetain(_body.WrittenCount)) return CompleteAsync();
        (_shared, _isSharedGzip) = (shared ?? SharedBodies.Add(_body.WrittenSpan), false);
        _body.Clear();
        return CompleteSharedAsync();
    }

    private async ValueTask CompleteSharedGzipAsync()
    {
        Task<byte[]> compressing = GzipBody.CompressSharedAsync(_body.WrittenSpan);
        _body.Clear();
        (_shared, _isSharedGzip) = (await compressing, true);
        await CompleteSharedAsync();
    }

    private ValueTask CompleteSharedAsync()
    {
        if (_isSharedGzip) Headers.ContentEncoding = "gzip";
        Task started = StartHead(_isSharedGzip ? null : _shared.Length);
        if (HttpMethods.IsHead(Method)) return new ValueTask(started);
        PipeWriter writer = _responseBody.Writer;
        if (!started.IsCompletedSuccessfully || _shared.Length > Math.Min(SharedAtOnceBytes, BufferedBytesMax))
            return CompletePiecesAsync(started, writer, _shared);
        if (writer is ResponseWriter direct) direct.WriteShared(_shared);
        else Copy(_shared.Span, writer);
        return default;
    }

    /// <summary>
    /// Copies a body to the writer. The size hint is required: the writer of a closed connection returns only as much buffer as requested.
    /// </summary>
    private static void Copy(ReadOnlySpan<byte> body, PipeWriter writer)
    {
        body.CopyTo(writer.GetSpan(body.Length));
        writer.Advance(body.Length);
    }

    private async ValueTask CompletePiecesAsync(Task started, PipeWriter writer, ReadOnlyMemory<byte> rest)
    {
        await started;
        int pieceBytes = (int)Math.Min(PieceBytes, BufferedBytesMax);
        for (int pieces = 1; !rest.IsEmpty; pieces++)
        {
            if (pieces % PiecesPerTurn == 0) await ConnectionThread.LeaveAsync();
            ReadOnlyMemory<byte> piece = rest[..Math.Min(rest.Length, pieceBytes)];
            if (!await WritePieceAsync(writer, piece)) return;
            rest = rest[piece.Length..];
        }
    }

    /// <returns>False if the client is gone.</returns>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    private async ValueTask<bool> WritePieceAsync(PipeWriter writer, ReadOnlyMemory<byte> piece)
    {
        ValueTask<FlushResult> writing = writer.WriteAsync(piece);
        if (!writing.IsCompleted) EndWork();
        return await writing is { IsCompleted: false, IsCanceled: false };
    }

    private async ValueTask CompleteGzipAsync()
    {
        var compressed = new PooledBuffer();
        try
        {
            await GzipBody.CompressAsync(_body.WrittenMemory, compressed);
            _body.Clear();
            Headers.ContentEncoding = "gzip";
            Task started = StartHead(null);
            if (HttpMethods.IsHead(Method)) await started;
            else await CompletePiecesAsync(started, _responseBody.Writer, compressed.WrittenMemory);
        }
        finally
        {
            compressed.Clear();
        }
    }

    private Task StartHead(long? length)
    {
        _started = true;
        _response.StatusCode = _status;
        // Go still uses the old reason phrase for 413, and clients print it.
        if (_status == StatusCodes.Status413PayloadTooLarge) _response.ReasonPhrase = "Request Entity Too Large";
        IHeaderDictionary headers = _response.Headers;
        if (_contentType is not null) headers.ContentType = _contentType;
        headers.ContentLength = length;
        return _responseBody.StartAsync();
    }

    private void SetResponse(int status, string? contentType)
    {
        if (_started) throw new InvalidOperationException("the response has already started");
        _status = status;
        _contentType = contentType;
        ErrorText = null;
        _shared = default;
        _deferredJson = null;
        if (_body.WrittenCount > 0) _body.Clear();
    }

    private void ResetResponse()
    {
        _status = StatusCodes.Status200OK;
        _contentType = null;
        _started = false;
        _isStream = false;
        _shared = default;
        ResetLargeJson();
        ErrorText = null;
    }
}
