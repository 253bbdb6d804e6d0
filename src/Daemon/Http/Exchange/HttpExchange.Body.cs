using System.Buffers;
using System.IO.Pipelines;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <content>Reads the request body.</content>
internal sealed partial class HttpExchange
{
    /// <summary>A body with a declared size up to this limit accumulates in the connection's buffers and is copied once.</summary>
    private const int WaitWholeBytes = 1024 * 1024;

    /// <summary>
    /// How long the rest of a rejected body is drained. Most clients send the whole body before reading the response, and closing the
    /// connection earlier would lose the response.
    /// </summary>
    private static readonly TimeSpan RejectedBodyTime = TimeSpan.FromSeconds(30);

    private BodyQueue.Permit? _bodyPermit;

    /// <summary>Whether the body that was last read is expensive to decode.</summary>
    internal bool HasExpensiveBody { get; private set; }

    /// <summary>The body that the handler has read; empty if it has read none.</summary>
    internal ReadOnlyMemory<byte> RequestBody { get; private set; }

    /// <summary>
    /// Reads a body for the handler to decode. If decoding is expensive, the handler continues on <see cref="HeavyWorkQueue.Payloads"/>. An
    /// oversized body aborts the handler with 413, and a denial by the route's <see cref="BodyGate"/> aborts it with 403.
    /// </summary>
    public BodyAwaitable ReadBodyAsync() => ReadBodyAsync(BodyLimit.Definition);

    /// <inheritdoc cref="ReadBodyAsync()"/>
    public BodyAwaitable ReadBodyAsync(BodyLimit limit) => new(this, ReadCheckedBodyAsync(limit));

    /// <summary>
    /// Reads the whole body into an exactly sized array, which the caller may retain. An oversized body aborts the handler with 413.
    /// </summary>
    public ValueTask<ReadOnlyMemory<byte>> ReadRawBodyAsync(BodyLimit limit)
    {
        if (ContentLength is 0) return new ValueTask<ReadOnlyMemory<byte>>(ReadOnlyMemory<byte>.Empty);
        if (ContentLength > limit.Bytes) return ValueTask.FromException<ReadOnlyMemory<byte>>(TooLarge(limit));
        PipeReader reader = BodyReader;
        if (MustQueueBody(ContentLength ?? 0)) return GatherBodyAsync(reader, limit);
        // A small body nearly always arrives together with the headers.
        if (ContentLength is { } length and <= WaitWholeBytes && reader.TryRead(out ReadResult result))
        {
            if (result.Buffer.Length == length)
            {
                RequestBody = result.Buffer.ToArray();
                reader.AdvanceTo(result.Buffer.End);
                return new ValueTask<ReadOnlyMemory<byte>>(RequestBody);
            }

            reader.AdvanceTo(result.Buffer.Start, result.Buffer.End);
        }

        return ContentLength <= WaitWholeBytes ? WaitForBodyAsync(reader, (int)ContentLength.Value) : GatherBodyAsync(reader, limit);
    }

    /// <summary>Responds with an error, then drains the rest of the body so that an HTTP/1 client can read the response.</summary>
    internal async ValueTask RejectBodyAsync(int status, string text)
    {
        Text(status, text);
        await CompleteAsync();
        // An HTTP/2 client stops sending at an error status and waits for the end of the stream, which Kestrel then resets.
        if (HttpProtocol.IsHttp2(_request.Protocol)) return;
        await _responseBody.Writer.FlushAsync();
        using var enough = new CancellationTokenSource(RejectedBodyTime);
        try
        {
            for (ReadResult part = default; !part.IsCompleted; BodyReader.AdvanceTo(part.Buffer.End))
                part = await BodyReader.ReadAsync(enough.Token);
        }
        catch (OperationCanceledException)
        {
            // Kestrel closes a connection whose request body is incomplete.
        }
    }

    private async ValueTask<ReadOnlyMemory<byte>> ReadCheckedBodyAsync(BodyLimit limit)
    {
        HasExpensiveBody = false;
        ReadOnlyMemory<byte> body = await ReadRawBodyAsync(limit);
        HasExpensiveBody = PayloadWork.IsExpensiveToDecode(body.Span);
        if (!HasExpensiveBody) return body;
        await HeavyWorkQueue.Payloads.EnterAsync();
        if (_route?.BodyGate is { } gate && await gate.CheckAsync(this, body) is { } denial) throw new BodyDeniedException(denial);
        // Resolving the token may have continued on another thread.
        await HeavyWorkQueue.Payloads.EnterAsync();
        return JsonBodyLimits.Check(body.Span) is { } error ? throw new BodyTooLargeException(error) : body;
    }

    private BodyTooLargeException TooLarge(BodyLimit limit) => new(limit.FormatError(ContentLength));

    private bool MustQueueBody(long bytes) => _options.Bodies?.IsLarge(bytes) == true && _bodyPermit is null;

    private Task<BodyQueue.Permit> QueueBodyAsync(long bytes) =>
        _options.Bodies!.EnterAsync(bytes, HttpProtocol.IsHttp2(_request.Protocol), _options.Memory.TransferBytes, ConnectionLost);

    private async ValueTask<ReadOnlyMemory<byte>> WaitForBodyAsync(PipeReader reader, int length)
    {
        ReadResult whole = await reader.ReadAtLeastAsync(length);
        RequestBody = whole.Buffer.ToArray();
        reader.AdvanceTo(whole.Buffer.End);
        return RequestBody;
    }

    private async ValueTask<ReadOnlyMemory<byte>> GatherBodyAsync(PipeReader reader, BodyLimit limit)
    {
        var gathered = new PooledBuffer();
        try
        {
            while (true)
            {
                if (MustQueueBody(ContentLength ?? gathered.WrittenCount)) _bodyPermit = await QueueBodyAsync(ContentLength ?? limit.Bytes);
                ReadResult part = await reader.ReadAsync();
                bool fits = gathered.WrittenCount + part.Buffer.Length <= limit.Bytes;
                if (fits)
                {
                    foreach (ReadOnlyMemory<byte> segment in part.Buffer) gathered.Write(segment.Span);
                }

                reader.AdvanceTo(part.Buffer.End);
                if (!fits) throw TooLarge(limit);
                if (part.IsCompleted) break;
            }

            _bodyPermit?.NoteReceived();
            return RequestBody = gathered.WrittenSpan.ToArray();
        }
        finally
        {
            gathered.Clear();
        }
    }
}
