using System.Buffers.Binary;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Overload;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <content>Takes a non-blocking read through overload protection: records its cost, and holds its slot if it is expensive.</content>
internal sealed partial class HttpExchange
{
    private const string RetryAfterSeconds = "5";

    private ExpensiveReads? _expensiveReads;
    private QueryRequest? _read;
    private OverloadGuard.ReadSlot? _slot;
    private long _uncompressedBytes;

    internal Requester Requester => new(RemoteAddress, Token());

    /// <summary>Begins a read. Returns true if it must wait for <see cref="TryEnterQueueAsync"/>.</summary>
    /// <param name="expensive">The expensive reads of the route.</param>
    internal bool BeginRead(ExpensiveReads expensive, QueryRequest request)
    {
        (_expensiveReads, _read, _uncompressedBytes) = (expensive, request, 0);
        return expensive.Contains(request, _options.Datacenter) && _options.Overload is { IsEnabled: true };
    }

    /// <summary>Waits for the read's turn. Returns false if an error response has been set.</summary>
    internal async ValueTask<bool> TryEnterQueueAsync()
    {
        _slot = await _options.Overload!.EnterAsync(Requester, _read!);
        if (_slot is not null && !(_read!.WasQueued && ConnectionLost.IsCancellationRequested)) return true;
        RejectForOverload();
        return false;
    }

    /// <summary>Sets no <see cref="ErrorText"/>: the agent that limits the client logs that at a limited rate.</summary>
    private void RejectForOverload()
    {
        Text(StatusCodes.Status429TooManyRequests, RpcErrors.ClientOverload);
        Headers.RetryAfter = RetryAfterSeconds;
    }

    /// <summary>Notes the size of the finished body. A gzip stream ends with its uncompressed size.</summary>
    private void MeasureBody() => _uncompressedBytes = _shared.IsEmpty ? _body.WrittenCount
        : _isSharedGzip ? BinaryPrimitives.ReadUInt32LittleEndian(_shared.Span[^sizeof(uint)..]) : _shared.Length;

    /// <summary>Ends the read, if there is one: at the end of the request, or as soon as the response has to wait for the client.</summary>
    private void EndRead()
    {
        if (_read is null) return;
        bool hasSucceeded = _started && _status is StatusCodes.Status200OK or StatusCodes.Status404NotFound;
        if (hasSucceeded) _expensiveReads!.Record(_read, _uncompressedBytes);
        _slot?.Release(hasSucceeded);
        (_expensiveReads, _read, _slot) = (null, null, null);
    }
}
