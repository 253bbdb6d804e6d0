using System.Buffers;
using System.IO.Compression;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Direct;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Consul.Fast.Daemon.Http;

/// <content>
/// Building the answer. Everything is synchronous into a buffer of the exchange, which goes out with its length after the
/// handler has returned; setting a second answer replaces the first.
/// </content>
internal sealed partial class HttpExchange
{
    public const string JsonContentType = "application/json";
    public const string TextContentType = "text/plain; charset=utf-8";

    /// <summary>Smaller bodies are not worth compressing.</summary>
    private const int GzipThreshold = 1400;

    /// <summary>Larger bodies are handed over in pieces of this size, at the client's pace.</summary>
    private const int PieceBytes = 64 * 1024;

    /// <summary>A client that reads quickly never makes a write wait, so the sender yields its thread after this many pieces.</summary>
    private const int PiecesPerTurn = 16;

    /// <summary>A shared body up to this size goes into the connection's buffer at once; larger ones at the client's pace.</summary>
    private const int SharedAtOnceBytes = 256 * 1024;

    private int _status = StatusCodes.Status200OK;
    private string? _contentType;
    private bool _started;
    private bool _isStream;

    // A body that other exchanges send as well; empty when the answer is in the exchange's own buffer.
    private ReadOnlyMemory<byte> _shared;
    private bool _isSharedGzip;

    /// <summary>Writes a JSON body that was too large for the handler's thread; null if there is none.</summary>
    private Action? _deferredJson;

    /// <summary>The error text of the answer, for the log; null when there is none.</summary>
    internal string? ErrorText { get; private set; }

    /// <summary>Status of the answer as set so far.</summary>
    public int Status => _status;

    /// <summary>Whether an answer's head has gone into the connection.</summary>
    internal bool HasStarted => _started;

    /// <summary>Whether it was up to others how long the request took: it may have waited for a change, or for its client.</summary>
    internal bool TakesItsTime => _isStream || (_query.Count > 0 && _query.Has("index"));

    /// <summary>Whether JSON is to be indented.</summary>
    public bool IsPretty => _options.PrettyAlways || (_query.Count > 0 && _query.Has("pretty"));

    public void SetHeader(string name, string value) => Headers[name] = HeaderText.Clean(value);

    /// <summary>Answers with a text.</summary>
    public void Text(int status, string text) => Text(status, text, TextContentType);

    public void Text(int status, string text, string contentType)
    {
        SetAnswer(status, contentType);
        Span<byte> span = _body.GetSpan(Encoding.UTF8.GetMaxByteCount(text.Length));
        _body.Advance(Encoding.UTF8.GetBytes(text, span));
    }

    /// <summary>Answers without a body.</summary>
    public void Empty(int status = StatusCodes.Status200OK) => SetAnswer(status, null);

    /// <summary>Answers with bytes that are copied before this returns.</summary>
    public void Bytes(int status, string contentType, ReadOnlySpan<byte> body)
    {
        SetAnswer(status, contentType);
        _body.Write(body);
    }

    /// <summary>Answers with a failed call's text under the status that Consul gives it.</summary>
    public void Error(string error)
    {
        if (error.Contains(RpcErrors.PermissionDenied, StringComparison.Ordinal)
            || error.Contains(RpcErrors.TokenNotFound, StringComparison.Ordinal))
        {
            Error(StatusCodes.Status403Forbidden, error);
        }
        else if (error.Contains("RPC rate limit exceeded", StringComparison.Ordinal))
        {
            Empty(StatusCodes.Status429TooManyRequests);
        }
        else
        {
            bool limited = error == "Rate limit reached, try again later";
            Text(limited ? StatusCodes.Status429TooManyRequests : StatusCodes.Status500InternalServerError, error);
        }

        ErrorText = error;
    }

    /// <summary>Answers with a failed call's text under a status of the handler's choice.</summary>
    public void Error(int status, string error)
    {
        (string text, string? explanation) = Denial.Split(error);
        Text(status, text);
        if (explanation is not null) Headers[Denial.Header] = HeaderText.Clean(explanation);
        ErrorText = error;
    }

    /// <summary>400 with <c>Bad request: </c> before the reason.</summary>
    public void BadRequest(string reason)
    {
        string text = "Bad request: " + reason;
        Text(StatusCodes.Status400BadRequest, text);
        ErrorText = text;
    }

    /// <summary>404 with the reason.</summary>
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
        SetAnswer(status, JsonContentType);
        if (!PayloadWork.TryWriteJson(_body, IsPretty, value, write)) DeferJson(value, write);
    }

    /// <summary>Adds a value as JSON to the body as it stands, whatever its type.</summary>
    public void AppendJson<T>(T value, Action<Utf8JsonWriter, T> write) => JsonBody.Write(_body, IsPretty, value, write);

    /// <summary>Responds 200 with a list as JSON; a long list is written off the connection thread.</summary>
    public async ValueTask JsonListAsync<T>(IReadOnlyList<T> items, Action<Utf8JsonWriter, IReadOnlyList<T>> write)
    {
        if (items.Count >= PayloadWork.LargeListRows) await HeavyWorkQueue.Payloads.EnterAsync();
        else if (items.Count >= ConnectionThread.LongList) await ConnectionThread.LeaveAsync();
        Json(items, write);
    }

    /// <summary>Answers 200 with JSON that other requests get too. It is sent from where it is and must never change.</summary>
    /// <param name="body">The text, or its compressed form for a request that <see cref="Compresses"/>.</param>
    /// <param name="isGzip">Which of them.</param>
    public void SharedJson(ReadOnlyMemory<byte> body, bool isGzip) => Shared(JsonContentType, body, isGzip);

    /// <inheritdoc cref="SharedJson"/>
    public void Shared(string contentType, ReadOnlyMemory<byte> body, bool isGzip)
    {
        SetAnswer(StatusCodes.Status200OK, contentType);
        _shared = body;
        _isSharedGzip = isGzip;
    }

    /// <summary>Whether a body of this length goes out compressed.</summary>
    public bool Compresses(int length) => length >= GzipThreshold && AcceptsGzip;

    /// <summary>Answers 200 with the JSON value <c>true</c>.</summary>
    public void JsonTrue() => JsonBool(true);

    public void JsonBool(bool value)
    {
        SetAnswer(StatusCodes.Status200OK, JsonContentType);
        _body.Write(value ? "true"u8 : "false"u8);
        if (IsPretty) _body.Write("\n"u8);
    }

    /// <summary>
    /// Starts a 200 answer of exactly <paramref name="length"/> bytes and returns where to put them, straight into the
    /// connection's buffer when nothing has to be done to them. All bytes must be written before the handler returns.
    /// </summary>
    /// <remarks>Headers cannot be set any more.</remarks>
    public Span<byte> BeginBody(int length, string contentType, out IBufferWriter<byte> output)
    {
        SetAnswer(StatusCodes.Status200OK, contentType);
        output = _body;
        if (length < GzipThreshold || !AcceptsGzip)
        {
            Task started = StartHead(length);
            // Nothing is sent by starting, so it never waits; if it should, the buffered way is right as well.
            if (started.IsCompletedSuccessfully) output = _responseBody.Writer;
            else throw new InvalidOperationException("the head of an answer could not be written", started.Exception);
        }

        return output.GetSpan(length)[..length];
    }

    /// <summary>
    /// Starts an answer whose body the handler streams; the caller disposes the stream when the body is complete. Disposing
    /// it early leaves the answer visibly cut.
    /// </summary>
    /// <param name="contentType">Null sends none.</param>
    public async ValueTask<Stream> BeginStreamAsync(int status, string? contentType)
    {
        SetAnswer(status, contentType);
        _isStream = true;
        bool gzip = AcceptsGzip;
        if (gzip) Headers.ContentEncoding = "gzip";
        await StartHead(null);
        Stream stream = _responseBody.Stream;
        return gzip ? new GZipStream(stream, CompressionLevel.Fastest, leaveOpen: true) : stream;
    }

    /// <summary>Drops the connection without an answer, or cuts the answer short.</summary>
    public void Abort() => _features.Get<IHttpRequestLifetimeFeature>()!.Abort();

    /// <summary>Hands the answer to the connection. Completes in place for all but large bodies.</summary>
    internal ValueTask CompleteAsync()
    {
        if (_started) return default;
        if (_deferredJson is not null) return CompleteDeferredAsync();
        if (TakesItsTime && _body.WrittenCount <= GzipBody.SharedMax && Compresses(_body.WrittenCount)) return CompleteSharedGzipAsync();
        if (!_shared.IsEmpty) return CompleteSharedAsync();
        if (Compresses(_body.WrittenCount)) return CompleteGzipAsync();
        Task started = StartHead(_body.WrittenCount);
        PipeWriter writer = _responseBody.Writer;
        if (!started.IsCompletedSuccessfully || _body.WrittenCount > PieceBytes)
            return CompletePiecesAsync(started, writer, _body.WrittenMemory);
        if (_body.WrittenCount > 0 && !HttpMethods.IsHead(Method)) Copy(_body.WrittenSpan, writer);
        return default;
    }

    private void DeferJson<T>(T value, Action<Utf8JsonWriter, T> write) => _deferredJson = () => AppendJson(value, write);

    private async ValueTask CompleteDeferredAsync()
    {
        await HeavyWorkQueue.Payloads.EnterAsync();
        _deferredJson!();
        _deferredJson = null;
        await CompleteAsync();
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
        if (!started.IsCompletedSuccessfully || _shared.Length > SharedAtOnceBytes) return CompletePiecesAsync(started, writer, _shared);
        if (writer is ResponseWriter direct) direct.WriteShared(_shared);
        else Copy(_shared.Span, writer);
        return default;
    }

    /// <summary>Asks with the size: the writer of a connection that is gone gives what is asked for, and nothing without a size.</summary>
    private static void Copy(ReadOnlySpan<byte> body, PipeWriter writer)
    {
        body.CopyTo(writer.GetSpan(body.Length));
        writer.Advance(body.Length);
    }

    private static async ValueTask CompletePiecesAsync(Task started, PipeWriter writer, ReadOnlyMemory<byte> rest)
    {
        await started;
        for (int pieces = 1; !rest.IsEmpty; pieces++)
        {
            if (pieces % PiecesPerTurn == 0) await ConnectionThread.LeaveAsync();
            ReadOnlyMemory<byte> piece = rest[..Math.Min(rest.Length, PieceBytes)];
            FlushResult flushed = await writer.WriteAsync(piece);
            if (flushed.IsCompleted || flushed.IsCanceled) return;
            rest = rest[piece.Length..];
        }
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
        // Renamed since; Go keeps the old name, and clients print it.
        if (_status == StatusCodes.Status413PayloadTooLarge) _response.ReasonPhrase = "Request Entity Too Large";
        IHeaderDictionary headers = _response.Headers;
        if (_contentType is not null) headers.ContentType = _contentType;
        headers.ContentLength = length;
        return _responseBody.StartAsync();
    }

    private void SetAnswer(int status, string? contentType)
    {
        if (_started) throw new InvalidOperationException("the answer has already started");
        _status = status;
        _contentType = contentType;
        ErrorText = null;
        _shared = default;
        _deferredJson = null;
        if (_body.WrittenCount > 0) _body.Clear();
    }

    private void ResetAnswer()
    {
        _status = StatusCodes.Status200OK;
        _contentType = null;
        _started = false;
        _isStream = false;
        _shared = default;
        _deferredJson = null;
        ErrorText = null;
        _mode = null;
    }
}
