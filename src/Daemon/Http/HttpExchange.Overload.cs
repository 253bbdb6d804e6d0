using System.Buffers.Binary;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Overload;
using Consul.Fast.Storage.Commands;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <content>Takes a request through overload protection: records the cost of a read, and holds the slot of an expensive request.</content>
internal sealed partial class HttpExchange
{
    private const string RetryAfterSeconds = "5";

    private ExpensiveReads? _expensiveReads;
    private QueryRequest? _read;
    private OverloadGuard.Slot? _slot;
    private long _uncompressedBytes;

    internal Requester Requester => new(RemoteAddress, Token());

    /// <summary>Returns whether a read must wait for <see cref="TryEnterQueueAsync"/>.</summary>
    /// <param name="expensive">The expensive reads of the route.</param>
    internal bool MustQueue(ExpensiveReads expensive, QueryRequest read) =>
        expensive.Contains(read, _options.Datacenter) && _options.Overload is { IsEnabled: true };

    /// <summary>Returns whether a write must wait for <see cref="TryEnterQueueAsync"/>.</summary>
    internal bool MustQueue(IDatacenterRequest write) =>
        ExpensiveWrites.Contains(write, _options.Datacenter) && _options.Overload is { IsEnabled: true };

    /// <summary>Waits for the request's turn. Returns false if an error response has been set.</summary>
    internal async ValueTask<bool> TryEnterQueueAsync(IDatacenterRequest request)
    {
        _slot = await _options.Overload!.EnterAsync(Requester);
        if (_slot is null || (_slot.HasWaited && ConnectionLost.IsCancellationRequested))
        {
            RejectForOverload();
            return false;
        }

        if (request is QueryRequest read) read.WasQueued = _slot.HasWaited;
        return true;
    }

    /// <summary>Has the size of the response recorded as the cost of a read.</summary>
    internal void RecordCost(ExpensiveReads expensive, QueryRequest read) =>
        (_expensiveReads, _read, _uncompressedBytes) = (expensive, read, 0);

    /// <summary>Sets no <see cref="ErrorText"/>: the agent that limits the client logs that at a limited rate.</summary>
    private void RejectForOverload()
    {
        Text(StatusCodes.Status429TooManyRequests, RpcErrors.ClientOverload);
        Headers.RetryAfter = RetryAfterSeconds;
    }

    /// <summary>Notes the size of the finished body. A gzip stream ends with its uncompressed size.</summary>
    private void MeasureBody() => _uncompressedBytes = _shared.IsEmpty ? _body.WrittenCount
        : _isSharedGzip ? BinaryPrimitives.ReadUInt32LittleEndian(_shared.Span[^sizeof(uint)..]) : _shared.Length;

    /// <summary>Records the cost and frees the slot: at the end of the request, or as soon as the response waits for the client.</summary>
    private void EndWork()
    {
        if (_read is null && _slot is null) return;
        bool hasSucceeded = _started && _status is StatusCodes.Status200OK or StatusCodes.Status404NotFound;
        if (hasSucceeded && _read is not null) _expensiveReads!.Record(_read, _uncompressedBytes);
        _slot?.Release(hasSucceeded);
        (_expensiveReads, _read, _slot) = (null, null, null);
    }
}
