using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Consul.Fast.Net.Buffers;
using Consul.Fast.Net.Transport;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <content>
/// Sends a JSON body that is too large for the handler's thread. It counts against the <see cref="ReplyBudget"/> until it has been sent.
/// A body that does not fit is encoded part by part, as fast as the client reads, and is not compressed.
/// </content>
internal sealed partial class HttpExchange
{
    private const string TooManyLargeResponses =
        "This agent's memory for large responses is in use; retry later, read smaller prefixes, or give the agent more memory";

    /// <summary>Writes the body; null if the response has none of this kind.</summary>
    private Action<IBufferWriter<byte>>? _deferredJson;

    private SendShare? _cacheShare;
    private long _retainedBytes;

    /// <summary>Whether the result was decoded for this request alone, so that it needs memory as long as the response does.</summary>
    internal bool OwnsResult { get; set; }

    /// <summary>Counts a body that this request encodes for a cache, until the request ends.</summary>
    internal SendShare CacheShare => _cacheShare ??= _options.Replies.CreateCacheShare();

    private void ResetLargeJson()
    {
        _cacheShare?.ReleaseAll();
        if (_retainedBytes > 0) _options.Replies.ReleaseResult(_retainedBytes);
        (_deferredJson, _cacheShare, _retainedBytes, OwnsResult) = (null, null, 0, false);
    }

    /// <summary>Counts memory until the request ends. Returns false if it has replaced the response with a rejection instead.</summary>
    private bool TryRetain(long bytes)
    {
        // Any other request may have had an effect.
        if (!HttpMethods.IsGet(Method)) return true;
        if (_options.Replies.TryRetainResult(bytes))
        {
            _retainedBytes += bytes;
            return true;
        }

        Error(StatusCodes.Status429TooManyRequests, TooManyLargeResponses);
        Headers.RetryAfter = RetryAfterSeconds;
        return false;
    }

    private void DeferJson<T>(T value, Action<Utf8JsonWriter, T> write)
    {
        bool isPretty = IsPretty;
        _deferredJson = output => JsonBody.Write(output, isPretty, value, write);
    }

    private async ValueTask CompleteDeferredAsync()
    {
        await HeavyWorkQueue.Payloads.EnterAsync();
        SendShare share = _options.Replies.CreateResponseShare();
        try
        {
            SplitReply? split = PayloadWork.WriteLargeJson(_body, share, _deferredJson!);
            _deferredJson = null;
            await (split is null ? CompleteAsync() : CompleteSplitAsync(split, share));
        }
        finally
        {
            _body.Clear();
            share.ReleaseAll();
        }
    }

    private async ValueTask CompleteSplitAsync(SplitReply body, SendShare share)
    {
        if (OwnsResult && !TryRetain(body.Length))
        {
            await CompleteAsync();
            return;
        }

        _uncompressedBytes = body.Length;
        await StartHead(body.Length);
        if (!HttpMethods.IsHead(Method)) await WritePartsAsync(body, share, _responseBody.Writer);
    }

    private async ValueTask WritePartsAsync(SplitReply body, SendShare share, PipeWriter writer)
    {
        using var part = new BlockBuffer(PinnedBlockPool.Large);
        while (body.Remaining > 0)
        {
            await HeavyWorkQueue.Payloads.YieldAsync();
            body.WritePart(part, share.HoldPart(body));
            while (part.FirstSpan is { IsEmpty: false } piece)
            {
                if (!await WritePieceAsync(writer, piece)) return;
                part.Consume(piece.Length);
            }

            share.ReleaseAll();
        }
    }
}
