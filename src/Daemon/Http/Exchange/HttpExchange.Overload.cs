using System.Buffers.Binary;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Overload;
using Consul.Fast.Daemon.Rpc.Overload.Core;
using Consul.Fast.Storage.Commands;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <content>
/// Takes a request through overload protection: records the cost of a read, holds the permit of an expensive request, and times a small
/// request while another client has a backlog.
/// </content>
internal sealed partial class HttpExchange
{
    private const string RetryAfterSeconds = "5";

    private ExpensiveReads? _expensiveReads;
    private QueryRequest? _read;
    private OverloadGuard.Permit? _permit;
    private OverloadGuard.Timing? _timing;
    private long _uncompressedBytes;

    internal Requester Requester => new(RemoteAddress, Token());

    /// <summary>Returns whether a read must be fetched with <see cref="FetchQueuedAsync"/>.</summary>
    /// <param name="expensive">The expensive reads of the route.</param>
    internal bool MustQueue(ExpensiveReads expensive, QueryRequest read) => MustQueue(read, expensive.Predict(read, _options.Datacenter));

    /// <summary>
    /// Fetches a read's result when it is the read's turn, or fails with <see cref="RpcErrors.ClientOverload"/>. The read holds no slot
    /// while the fetch waits, and has one again for encoding the response.
    /// </summary>
    internal async ValueTask<RpcResult<TReply>> FetchQueuedAsync<TRequest, TReply>(
        ExpensiveReads expensive, TRequest read, ReadFetcher<TRequest, TReply> fetch)
        where TRequest : QueryRequest
    {
        if (!await TryEnterQueueAsync(read, expensive.Predict(read, _options.Datacenter)))
            return RpcResult<TReply>.Fail(RpcErrors.ClientOverload);
        if (_permit is not { } permit) return await fetch(read);
        read.WasQueued = permit.IsBehindOthers;
        ValueTask<RpcResult<TReply>> pending = fetch(read);
        bool isPaused = !pending.IsCompleted && permit.Pause();
        RpcResult<TReply> result = await pending;
        if (isPaused && result.Error is null) await permit.ResumeAsync();
        return result;
    }

    /// <summary>Opens an event stream like <see cref="FetchQueuedAsync"/>. The work ends when the first events have been encoded.</summary>
    /// <param name="measure">Returns the size of those events.</param>
    internal async ValueTask<RpcResult<TStream>> OpenQueuedAsync<TStream>(
        ExpensiveReads expensive, QueryRequest read, Func<ValueTask<RpcResult<TStream>>> open, Func<TStream, long> measure)
    {
        RpcResult<TStream> opened = await (MustQueue(expensive, read) ? FetchQueuedAsync(expensive, read, _ => open()) : open());
        if (opened.Error is null) expensive.Record(read, measure(opened.Value));
        _permit?.Release(hasSucceeded: opened.Error is null);
        (_permit, _timing) = (null, null);
        return opened;
    }

    /// <summary>Has the size of the response recorded as the cost of a read.</summary>
    internal void RecordCost(ExpensiveReads expensive, QueryRequest read) =>
        (_expensiveReads, _read, _uncompressedBytes) = (expensive, read, 0);

    /// <summary>Returns whether a request must wait for <see cref="TryEnterQueueAsync"/>.</summary>
    internal bool MustQueue(IDatacenterRequest request, RequestCost? cost) =>
        _options.Overload is { IsEnabled: true } guard && (cost is not null || guard.MustTime(request));

    /// <summary>Waits for the turn of an expensive request, and only times any other. Returns false if the request is rejected.</summary>
    internal async ValueTask<bool> TryEnterQueueAsync(IDatacenterRequest request, RequestCost? cost)
    {
        OverloadGuard guard = _options.Overload!;
        if (cost is null)
        {
            _timing = guard.StartTiming(Requester, request);
            return true;
        }

        _permit = await guard.EnterAsync(Requester, cost.Value);
        return _permit is not null && !(_permit.HasWaited && ConnectionLost.IsCancellationRequested);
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

    /// <summary>Records the cost and ends the permits: at the end of the request, or when the response waits for the client.</summary>
    private void EndWork()
    {
        _bodyPermit?.Dispose();
        _bodyPermit = null;
        if (_read is null && _permit is null && _timing is null) return;
        bool hasSucceeded = _started && _status is StatusCodes.Status200OK or StatusCodes.Status404NotFound;
        if (hasSucceeded && _read is not null) _expensiveReads!.Record(_read, _uncompressedBytes);
        if (hasSucceeded) _timing?.Stop();
        _permit?.Release(hasSucceeded);
        (_expensiveReads, _read, _permit, _timing) = (null, null, null, null);
    }
}
