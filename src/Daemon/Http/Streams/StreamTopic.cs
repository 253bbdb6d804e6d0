using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Cache.Changes;
using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Http.Streams;

/// <summary>Identifies the streams that receive the same events.</summary>
/// <param name="Subject">The kind of stream, its key or service, and all options that affect its events.</param>
/// <param name="Permissions">The token's <see cref="ResolvedToken.PermissionsVersion"/>; null if the agent does not know it.</param>
internal readonly record struct TopicKey(string Subject, string Datacenter, string Token, string? Permissions);

/// <summary>
/// Follows one feed for all streams with the same <see cref="TopicKey"/>, and retains each batch until they have sent it. A stream that is
/// new, or has fallen behind the retained batches, catches up from the feed. The topic's end discards unsent events. Thread safe.
/// </summary>
internal sealed class StreamTopic(EventStreams hub, TopicKey key, IEventFeed feed) : SharedQuery<TopicKey>(key)
{
    /// <summary>The limits on the retained batches. The newest batch is retained regardless of its size.</summary>
    internal const int BatchesMax = 256, BytesMax = 1024 * 1024;

    internal const string TooStale = "the stream's server has been out of contact with the leader for longer than max_stale";

    /// <summary>A topic ends once its feed has failed for this long, so that clients can turn to another agent.</summary>
    internal static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(30);

    /// <summary>A wait that times out advances the position, which keeps a quiet stream within the retained history.</summary>
    private static readonly TimeSpan s_wait = TimeSpan.FromSeconds(30);

    /// <summary>The wait time after a failure. It is short, because only a result shows that the feed has recovered.</summary>
    private static readonly TimeSpan s_retryWait = TimeSpan.FromSeconds(2);

    private static readonly BackoffPolicy s_backoff = new(TimeSpan.FromMilliseconds(50), s_retryWait);

    private readonly HashSet<EventStream> _streams = [];
    private readonly ChangeBuffer<EventBatch> _batches = new(BatchesMax, BytesMax);

    /// <summary>A copy of <see cref="_streams"/> for use outside the lock; null after a change.</summary>
    private EventStream[]? _streamsCopy;

    /// <summary>The latest catch-up, which streams at the same position share.</summary>
    private (StreamPosition From, Task<RpcResult<EventBatch>> Result)? _catchUp;

    /// <summary>The position that the loop continues from; none until the loop starts.</summary>
    private StreamPosition _head = StreamPosition.None;
    private volatile int _resyncs;
    private volatile byte[]? _staleEvent;
    private int _isAuthorizing;
    private int _isChecking;

    /// <summary>The number of resyncs from the feed. Each one invalidates the positions of all streams.</summary>
    public int Resyncs => _resyncs;

    /// <summary>The event that reports the feed as stale; null while the feed is current.</summary>
    public byte[]? StaleEvent => _staleEvent;

    public void Add(EventStream stream)
    {
        lock (Gate)
        {
            _streams.Add(stream);
            _streamsCopy = null;
        }
    }

    /// <returns>Whether that was the last stream.</returns>
    public bool Remove(EventStream stream)
    {
        lock (Gate)
        {
            _streams.Remove(stream);
            _streamsCopy = null;
            return _streams.Count == 0;
        }
    }

    /// <summary>Finds the retained batch that continues from a position. The batch may begin with events before that position.</summary>
    /// <param name="resyncs">The value of <see cref="Resyncs"/> that the position belongs to.</param>
    /// <param name="batch">Null if there are no newer events yet.</param>
    /// <returns>False if the stream must catch up from the feed.</returns>
    public bool TryRead(StreamPosition position, int resyncs, out EventBatch? batch)
    {
        batch = null;
        lock (Gate)
        {
            if (resyncs != _resyncs || position.View != _head.View || position.Index < _batches.Floor) return false;
            batch = _batches.FindAfter(position.Index);
            return true;
        }
    }

    /// <summary>Reads the events after a position from the feed. The first result also starts the loop that follows the feed.</summary>
    public Task<RpcResult<EventBatch>> CatchUpAsync(StreamPosition position)
    {
        lock (Gate)
        {
            if (_catchUp is { } latest && latest.From == position && IsCurrent(latest.Result)) return latest.Result;
            _catchUp = (position, Task.Run(() => ReadFeedAsync(position)));
            return _catchUp.Value.Result;
        }
    }

    /// <summary>Releases the events that no stream needs, and checks the token and the feed. Called once per second.</summary>
    public void Tick()
    {
        lock (Gate)
        {
            if (_catchUp is { Result.IsCompleted: true }) _catchUp = null;
            DropSentBatches();
        }

        if (Interlocked.Exchange(ref _isAuthorizing, 1) == 0) _ = EndOnExceptionAsync(ReauthorizeAsync());
        if (Interlocked.Exchange(ref _isChecking, 1) == 0) _ = EndOnExceptionAsync(CheckFeedAsync());
    }

    internal override void Shutdown() => End();

    protected override void OnEnded() => WakeStreams();

    private bool IsCurrent(Task<RpcResult<EventBatch>> catchUp) => !catchUp.IsCompleted
        || (catchUp is { IsCompletedSuccessfully: true, Result.Error: null } && catchUp.Result.Value.End.Index >= _head.Index);

    private async Task<RpcResult<EventBatch>> ReadFeedAsync(StreamPosition position)
    {
        RpcResult<EventBatch> result = await feed.CatchUpAsync(position, Stopping);
        if (result.Error is not null) return result;
        if (await hub.AuthorizeAsync(Key) is { } denial) return RpcResult<EventBatch>.Fail(denial);
        await ConnectionThread.LeaveAsync();
        lock (Gate)
        {
            if (_head.Index != 0) return result;
            _head = result.Value.End;
            _batches.Reset(_head.Index);
        }

        _ = EndOnExceptionAsync(FollowAsync());
        return result;
    }

    private async Task ReauthorizeAsync()
    {
        if (await hub.AuthorizeAsync(Key) is { } denial) End(denial);
        Volatile.Write(ref _isAuthorizing, 0);
    }

    private async Task CheckFeedAsync()
    {
        Staleness? staleness = await feed.CheckAsync();
        if (!Thread.CurrentThread.IsThreadPoolThread) await ConnectionThread.LeaveAsync();
        if (staleness is { ExceedsLimit: true }) End(TooStale);
        bool wasStale = _staleEvent is not null;
        _staleEvent = staleness is { } stale ? EventEncoder.Stale(stale.Contact) : null;
        if (wasStale != staleness.HasValue) WakeStreams();
        Volatile.Write(ref _isChecking, 0);
    }

    private async Task FollowAsync()
    {
        var loop = new QueryLoop(s_backoff, hub.Time, Stopping);
        long failingSince = 0;
        while (await loop.NextAsync())
        {
            RpcResult<EventBatch> result = await feed.FollowAsync(_head, loop.Failures == 0 ? s_wait : s_retryWait, Stopping);
            if (result.Error is { } failure && ChangeFetcher.IsTransient(failure))
            {
                if (loop.Fail() == 1) failingSince = hub.Time.GetTimestamp();
                if (hub.Time.GetElapsedTime(failingSince) < RetryTime) continue;
            }

            loop.ResetBackoff();
            if (!Thread.CurrentThread.IsThreadPoolThread) await ConnectionThread.LeaveAsync();
            ulong before = _head.Index;
            if ((result.Error ?? await hub.AuthorizeAsync(Key)) is { } error) End(error);
            else Publish(result.Value);
            loop.Pace(hasChanged: _head.Index != before);
        }
    }

    private async Task EndOnExceptionAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception ex)
        {
            if (!IsEnded) BackgroundTask.LogFailure(hub.Logger, ex, "event stream");
            End("internal error; see the agent's log");
        }
    }

    private void Publish(EventBatch batch)
    {
        lock (Gate)
        {
            if (batch.IsResync)
            {
                _batches.Reset(batch.End.Index);
                _catchUp = (StreamPosition.None, Task.FromResult(RpcResult<EventBatch>.Ok(batch)));
                _resyncs++;
            }
            else
            {
                if (batch.End.Index <= _head.Index && batch.End.View == _head.View) return;
                _batches.Add((batch, batch.End.Index, batch.Bytes));
            }

            _head = batch.End;
        }

        WakeStreams();
        lock (Gate) DropSentBatches();
    }

    /// <summary>The streams write on this thread. Changes that are committed meanwhile form the next batch, and share one write.</summary>
    private void WakeStreams()
    {
        EventStream[] streams;
        lock (Gate) streams = _streamsCopy ??= [.. _streams];
        foreach (EventStream stream in streams) stream.Wake();
    }

    private void DropSentBatches()
    {
        if (_batches.IsEmpty) return;
        ulong sent = _head.Index;
        foreach (EventStream stream in _streams) sent = Math.Min(sent, stream.Index);
        _batches.RemoveThrough(sent);
    }
}
