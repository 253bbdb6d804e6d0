using System.Buffers;
using System.IO.Pipelines;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <content>Reading the request's body.</content>
internal sealed partial class HttpExchange
{
    /// <summary>A body of up to this declared size is waited for in the connection's own buffers and copied once.</summary>
    private const int WaitWholeBytes = 1024 * 1024;

    /// <summary>
    /// How long the rest of a refused body is read and dropped. Most clients send all of it before they look for an answer, and
    /// closing the connection under them would destroy the answer.
    /// </summary>
    private static readonly TimeSpan RefusedBodyTime = TimeSpan.FromSeconds(30);

    /// <summary>Whether the body that was last read is expensive to decode.</summary>
    internal bool HasExpensiveBody { get; private set; }

    /// <summary>
    /// Reads a body that the handler decodes. If decoding is expensive, the handler continues on <see cref="HeavyWorkQueue.Payloads"/>.
    /// A body above a limit ends the handler with 413, and one that the route's <see cref="BodyGate"/> denies ends it with 403.
    /// </summary>
    public BodyAwaitable ReadBodyAsync() => ReadBodyAsync(BodyLimit.Definition);

    /// <inheritdoc cref="ReadBodyAsync()"/>
    public BodyAwaitable ReadBodyAsync(BodyLimit limit) => new(this, ReadCheckedBodyAsync(limit));

    /// <summary>
    /// Reads the whole body into an array of exactly its size, which the caller may keep. A body above the limit ends the handler with 413.
    /// </summary>
    public ValueTask<ReadOnlyMemory<byte>> ReadRawBodyAsync(BodyLimit limit)
    {
        if (ContentLength is 0) return new ValueTask<ReadOnlyMemory<byte>>(ReadOnlyMemory<byte>.Empty);
        if (ContentLength > limit.Bytes) return ValueTask.FromException<ReadOnlyMemory<byte>>(TooLarge(limit));
        PipeReader reader = BodyReader;
        // A small body has nearly always come with the head.
        if (ContentLength is { } length and <= WaitWholeBytes && reader.TryRead(out ReadResult result))
        {
            if (result.Buffer.Length == length)
            {
                byte[] body = result.Buffer.ToArray();
                reader.AdvanceTo(result.Buffer.End);
                return new ValueTask<ReadOnlyMemory<byte>>(body);
            }

            reader.AdvanceTo(result.Buffer.Start, result.Buffer.End);
        }

        return ReadBodySlowAsync(reader, limit);
    }

    /// <summary>Answers 413, then takes the rest of the body from the client, so that it gets to read the answer.</summary>
    internal async ValueTask RefuseBodyAsync(string text)
    {
        Text(StatusCodes.Status413PayloadTooLarge, text);
        await CompleteAsync();
        await _responseBody.Writer.FlushAsync();
        using var enough = new CancellationTokenSource(RefusedBodyTime);
        try
        {
            for (ReadResult part = default; !part.IsCompleted; BodyReader.AdvanceTo(part.Buffer.End))
                part = await BodyReader.ReadAsync(enough.Token);
        }
        catch (OperationCanceledException)
        {
            // The server closes a connection whose request has not ended.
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

    private BodyTooLargeException TooLarge(BodyLimit limit) => new(limit.Refusal(ContentLength));

    private async ValueTask<ReadOnlyMemory<byte>> ReadBodySlowAsync(PipeReader reader, BodyLimit limit)
    {
        if (ContentLength is { } length and <= WaitWholeBytes)
        {
            ReadResult whole = await reader.ReadAtLeastAsync((int)length);
            byte[] body = whole.Buffer.ToArray();
            reader.AdvanceTo(whole.Buffer.End);
            return body;
        }

        var gathered = new PooledBuffer();
        try
        {
            while (true)
            {
                ReadResult part = await reader.ReadAsync();
                bool fits = gathered.WrittenCount + part.Buffer.Length <= limit.Bytes;
                if (fits)
                {
                    foreach (ReadOnlyMemory<byte> segment in part.Buffer) gathered.Write(segment.Span);
                }

                reader.AdvanceTo(part.Buffer.End);
                if (!fits) throw TooLarge(limit);
                if (part.IsCompleted) return gathered.WrittenSpan.ToArray();
            }
        }
        finally
        {
            gathered.Clear();
        }
    }
}
