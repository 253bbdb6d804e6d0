using System.Buffers;
using System.IO.Pipelines;
using System.Threading.Tasks.Sources;

namespace Consul.Fast.Daemon.Http.Streams;

/// <summary>
/// Sends the events of a topic to one client. It holds a position and no queue, so a slow client retains only the batch that it is
/// receiving. <see cref="Wake"/> and <see cref="Tick"/> may be called from any thread.
/// </summary>
/// <param name="start">The position of the last event that the client has.</param>
#pragma warning disable CA1001 // A CancellationTokenSource without a timer needs no disposal.
internal sealed class EventStream(EventStreams hub, StreamTopic topic, StreamPosition start) : IResponseStream, IValueTaskSource
#pragma warning restore CA1001
{
    /// <summary>The seconds without a write after which a comment is sent, so that proxies do not close the connection.</summary>
    internal const int KeepAliveSeconds = 15;

    /// <summary>A client that does not accept a write within this many seconds is disconnected.</summary>
    internal const int WriteTimeoutSeconds = 30;

    private const int FlushBytes = 64 * 1024;
    private const int Running = 0, Woken = 1, Parked = 2;

    /// <summary>The interval between catch-ups from a server that is behind the topic.</summary>
    private static readonly TimeSpan s_catchUpInterval = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _writeTimeout = new();
    private ManualResetValueTaskSourceCore<bool> _wakeup;
    private int _state;
    private ulong _index = start.Index;
    private string _view = start.View;

    /// <summary>The last event ID that the client has received.</summary>
    private StreamPosition _sentId = start;

    /// <summary>Whether the client was last told that the stream is stale.</summary>
    private bool _isReportedStale;

    /// <summary>The value of <see cref="StreamTopic.Resyncs"/> that the position belongs to.</summary>
    private int _resyncs = topic.Resyncs;

    /// <summary>The batch to send next, or null.</summary>
    private EventBatch? _batch;
    private int _unflushed;
    private int _secondsSinceFlush;
    private volatile bool _isFlushing;
    private volatile bool _isClientDisconnected;

    public StreamTopic Topic => topic;

    /// <summary>All events up to this index have been sent.</summary>
    public ulong Index => Volatile.Read(ref _index);

    /// <summary>The size of the events that have been read and not yet sent.</summary>
    public long PendingBytes => _batch?.Bytes ?? 0;

    private StreamPosition Position => new(_index, _view);

    /// <summary>Reads the next batch from the feed. The first call validates the client's position.</summary>
    /// <returns>Null on success, otherwise the error.</returns>
    public async ValueTask<string?> CatchUpAsync()
    {
        int resyncs = topic.Resyncs;
        if (resyncs != _resyncs) (_index, _view, _resyncs) = (0, "", resyncs);
        RpcResult<EventBatch> result = await topic.CatchUpAsync(Position);
        if (result.Error is null) _batch = result.Value;
        return result.Error;
    }

    public async Task RunAsync(PipeWriter output, CancellationToken disconnected)
    {
        try
        {
            using CancellationTokenRegistration registration =
                disconnected.UnsafeRegister(static stream => ((EventStream)stream!).Disconnect(), this);
            if (await SendEventsAsync(output) is not { } error) return;
            output.Write(EventEncoder.Error(error));
            await FlushAsync(output);
        }
        catch (OperationCanceledException) when (_writeTimeout.IsCancellationRequested)
        {
            hub.Metrics.IncrCounter("http.stream.write_timeouts");
            throw;
        }
        finally
        {
            hub.Close(this);
        }
    }

    /// <summary>Resumes the stream on the calling thread if it is parked.</summary>
    public void Wake()
    {
        if (Interlocked.Exchange(ref _state, Woken) == Parked) _wakeup.SetResult(true);
    }

    /// <summary>Drives the keep-alive comments and the write timeout. Called once per second.</summary>
    public void Tick()
    {
        int seconds = Interlocked.Increment(ref _secondsSinceFlush);
        if (_isFlushing && seconds >= WriteTimeoutSeconds) _ = _writeTimeout.CancelAsync();
        else if (seconds >= KeepAliveSeconds) Wake();
    }

    void IValueTaskSource.GetResult(short token) => _wakeup.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _wakeup.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _wakeup.OnCompleted(continuation, state, token, flags);

    /// <returns>The error that ends the stream; null if the client has disconnected or the agent is stopping.</returns>
    private async ValueTask<string?> SendEventsAsync(PipeWriter output)
    {
        // Some clients and proxies pass on the response headers only with the first bytes of the body.
        if (_batch is { Events.Length: 0 }) Write(output, EventEncoder.KeepAlive);
        while (!_isClientDisconnected)
        {
            Interlocked.Exchange(ref _state, Running);
            if (topic.IsEnded) return topic.Error;
            if (_batch is not null)
            {
                await WriteBatchAsync(output);
            }
            else if (!topic.TryRead(Position, _resyncs, out _batch))
            {
                // A stream whose view differs from its topic's may have to catch up for a long time.
                await FlushPendingAsync(output);
                if (await CatchUpAsync() is { } error && !topic.IsEnded) return error;
                if (_batch is { IsResync: false } && _batch.End.Index <= _index) await Task.Delay(s_catchUpInterval, hub.Time);
            }
            else if (_batch is null)
            {
                await FlushPendingAsync(output);
                if (!_isClientDisconnected) await ParkAsync();
            }
        }

        return null;
    }

    /// <summary>Writes the events that the client lacks. Completes synchronously unless they exceed <see cref="FlushBytes"/>.</summary>
    private async ValueTask WriteBatchAsync(PipeWriter output)
    {
        EventBatch batch = _batch!;
        _batch = null;
        int count = 0;
        foreach (EncodedEvent each in batch.Events)
        {
            if (each.Index <= _index && !batch.IsResync) continue;
            if (topic.IsEnded) return;
            for (int written = 0; written < each.Bytes.Length;)
            {
                int length = Math.Min(each.Bytes.Length - written, FlushBytes);
                Write(output, each.Bytes.AsSpan(written, length));
                written += length;
                if (_unflushed < FlushBytes) continue;
                await FlushAsync(output);
                if (_isClientDisconnected) return;
                await ConnectionThread.LeaveAsync();
            }

            _sentId = batch.End with { Index = each.Index };
            count++;
        }

        _view = batch.End.View;
        if (batch.IsResync || batch.End.Index > _index) Volatile.Write(ref _index, batch.End.Index);
        if (count > 0) hub.Metrics.IncrCounter(batch.IsResync ? "http.stream.resyncs" : "http.stream.changes", count);
    }

    /// <summary>Flushes what has been written, together with a change in staleness or a keep-alive comment that is due.</summary>
    private ValueTask FlushPendingAsync(PipeWriter output)
    {
        WriteStaleness(output);
        if (_unflushed == 0 && Volatile.Read(ref _secondsSinceFlush) >= KeepAliveSeconds) WriteKeepAlive(output);
        return _unflushed > 0 ? FlushAsync(output) : default;
    }

    private void WriteStaleness(PipeWriter output)
    {
        byte[]? stale = topic.StaleEvent;
        if (_isReportedStale == (stale is not null)) return;
        _isReportedStale = stale is not null;
        Write(output, stale is null ? EventEncoder.Current : stale);
    }

    /// <summary>Includes the position if it has advanced without an event, so that a quiet stream can still be resumed.</summary>
    private void WriteKeepAlive(PipeWriter output)
    {
        Write(output, Position == _sentId ? EventEncoder.KeepAlive : EventEncoder.KeepAliveAt(Position));
        _sentId = Position;
    }

    private void Write(PipeWriter output, ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(output.GetSpan(bytes.Length));
        output.Advance(bytes.Length);
        _unflushed += bytes.Length;
    }

    private async ValueTask FlushAsync(PipeWriter output)
    {
        (_unflushed, _secondsSinceFlush) = (0, 0);
        _isFlushing = true;
        FlushResult result = await output.FlushAsync(_writeTimeout.Token);
        _isFlushing = false;
        if (result.IsCompleted || result.IsCanceled) _isClientDisconnected = true;
    }

    /// <summary>Completes synchronously if <see cref="Wake"/> was called since the loop last checked for work.</summary>
    private ValueTask ParkAsync()
    {
        _wakeup.Reset();
        return Interlocked.CompareExchange(ref _state, Parked, Running) == Running ? new ValueTask(this, _wakeup.Version) : default;
    }

    private void Disconnect()
    {
        _isClientDisconnected = true;
        Wake();
    }
}
