using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// The input of an HTTP/1 connection, adapted so that Kestrel accepts what Go's server accepts. It adds the length that an HTTP/1.0 request
/// may omit (<see cref="Http10Request"/>). It also reports the end of the input only after all data has been examined, because Kestrel
/// treats a body that arrives together with the end as truncated, even if the client has only closed its sending side.
/// </summary>
/// <param name="ended">Canceled when the client has closed its sending side or the whole connection.</param>
/// <param name="deadline">Times a request head that Kestrel has not been given yet.</param>
internal sealed class Http1Reader(PipeReader input, RequestDeadline? deadline, CancellationToken ended)
    : PipeReader, IValueTaskSource<ReadResult>
{
    private const long Unknown = -1;

    private ManualResetValueTaskSourceCore<ReadResult> _result;
    private ConfiguredValueTaskAwaitable<ReadResult>.ConfiguredValueTaskAwaiter _read;
    private Action? _onRead;
    private CancellationToken _cancellation;

    /// <summary>The last result of the underlying reader, until it is advanced.</summary>
    private ReadResult _current;

    /// <summary>The number of bytes before the next request head to inspect; negative if unknown.</summary>
    private long _bytesBeforeHead;
    private bool _isInRequest;
    private bool _isHeadReplaced;
    private bool _isExhausted;

    /// <summary>Canceled when the client has closed its sending side or the whole connection. The two look the same to a server.</summary>
    public CancellationToken Ended => ended;

    /// <summary>Records that Kestrel has consumed a request head. Its headers determine where the next request starts.</summary>
    public void BeginRequest(IHeaderDictionary headers)
    {
        _isInRequest = true;
        deadline?.Clear();
        // Only HTTP/1.1 clients send chunks, so the request that follows a chunked body is not inspected.
        _bytesBeforeHead = headers.TransferEncoding.Count > 0 ? Unknown : headers.ContentLength ?? 0;
    }

    public void EndRequest() => _isInRequest = false;

    /// <summary>Not an async method, which would allocate for each request.</summary>
    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        _result.Reset();
        _cancellation = cancellationToken;
        Read(isResumed: false);
        return new ValueTask<ReadResult>(this, _result.Version);
    }

    public override bool TryRead(out ReadResult result)
    {
        result = default;
        return input.TryRead(out ReadResult read) && TryAdapt(read, out result);
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (_isHeadReplaced)
        {
            // Kestrel either consumes a complete head, or rejects it and closes the connection.
            _isHeadReplaced = false;
            return;
        }

        if (_bytesBeforeHead >= 0) _bytesBeforeHead -= _current.Buffer.Slice(0, consumed).Length;
        _isExhausted = _current.IsCompleted && _current.Buffer.Slice(examined).IsEmpty;
        _current = default;
        input.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => input.Complete(exception);

    ReadResult IValueTaskSource<ReadResult>.GetResult(short token) => _result.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<ReadResult>.GetStatus(short token) => _result.GetStatus(token);

    void IValueTaskSource<ReadResult>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _result.OnCompleted(continuation, state, token, flags);

    /// <summary>Reads until there is a result for Kestrel.</summary>
    /// <param name="isResumed">Whether the pending read has completed.</param>
    private void Read(bool isResumed)
    {
        ReadResult result;
        try
        {
            while (!isResumed || !TryAdapt(_read.GetResult(), out result))
            {
#pragma warning disable CA2012 // Consumed once, by the loop's condition.
                _read = input.ReadAsync(_cancellation).ConfigureAwait(false).GetAwaiter();
#pragma warning restore CA2012
                isResumed = _read.IsCompleted;
                if (isResumed) continue;
                _read.UnsafeOnCompleted(_onRead ??= OnRead);
                return;
            }
        }
        catch (Exception ex)
        {
            _result.SetException(ex);
            return;
        }

        _result.SetResult(result);
    }

    private void OnRead() => Read(isResumed: true);

    /// <summary>Returns false if the input is an incomplete request head that may have to be replaced.</summary>
    private bool TryAdapt(ReadResult read, out ReadResult result)
    {
        ReadOnlySequence<byte> buffer = read.Buffer;
        if (_bytesBeforeHead == 0 && !_isInRequest)
        {
            bool isInspected = Http10Request.TryAddLength(buffer, out byte[]? head, out SequencePosition end);
            if (!isInspected && !read.IsCompleted && !read.IsCanceled)
            {
                deadline?.AwaitHead();
                input.AdvanceTo(buffer.Start, buffer.End);
                result = default;
                return false;
            }

            _bytesBeforeHead = Unknown;
            if (head is not null)
            {
                input.AdvanceTo(end);
                _isHeadReplaced = true;
                result = new ReadResult(new ReadOnlySequence<byte>(head), read.IsCanceled, isCompleted: false);
                return true;
            }
        }

        _current = read;
        result = new ReadResult(buffer, read.IsCanceled, read.IsCompleted && (_isExhausted || buffer.IsEmpty));
        return true;
    }
}
