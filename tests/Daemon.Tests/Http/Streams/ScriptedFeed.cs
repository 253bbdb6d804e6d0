using System.Text.Json;
using Consul.Fast.Daemon.Http.Streams;

namespace Consul.Fast.Daemon.Tests.Http.Streams;

/// <summary>A feed whose commits and failures the test controls. It retains all commits, and starts at index 1.</summary>
internal sealed class ScriptedFeed : IEventFeed
{
    private readonly Lock _gate = new();
    private readonly List<EncodedEvent> _log = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ulong _index = 1;
    private ulong _oldest = 1;
    private string? _error;
    private int _catchUps;
    private int _followers;
    private ulong _followedIndex;

    public string View { get; set; } = "";

    public Staleness? Staleness { get; set; }

    public int CatchUps => Volatile.Read(ref _catchUps);

    /// <summary>The number of calls that are waiting for a commit.</summary>
    public int Followers => Volatile.Read(ref _followers);

    /// <summary>The index of the latest <see cref="FollowAsync"/> call.</summary>
    public ulong FollowedIndex => Volatile.Read(ref _followedIndex);

    public void Commit(int bytes = 1) => Change(() =>
        _log.Add(EventEncoder.Change(new StreamPosition(++_index, View), new string('x', bytes), WriteText)));

    /// <summary>Advances the index without an event.</summary>
    public void Skip() => Change(() => _index++);

    /// <summary>Makes all earlier indexes invalid.</summary>
    public void Restore() => Change(() => _oldest = ++_index);

    /// <param name="error">Null ends the failure.</param>
    public void Fail(string? error) => Change(() => _error = error);

    public ValueTask<RpcResult<EventBatch>> CatchUpAsync(StreamPosition position, CancellationToken cancellation)
    {
        Interlocked.Increment(ref _catchUps);
        lock (_gate) return new(Read(position));
    }

    public async ValueTask<RpcResult<EventBatch>> FollowAsync(StreamPosition position, TimeSpan wait, CancellationToken cancellation)
    {
        Volatile.Write(ref _followedIndex, position.Index);
        Task changed;
        lock (_gate) changed = _index > position.Index || _error is not null ? Task.CompletedTask : _changed.Task;
        Interlocked.Increment(ref _followers);
        await changed.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref _followers);
        lock (_gate) return Read(position);
    }

    public ValueTask<Staleness?> CheckAsync() => new(Staleness);

    private static void WriteText(Utf8JsonWriter writer, string text) => writer.WriteStringValue(text);

    private RpcResult<EventBatch> Read(StreamPosition position)
    {
        if (_error is not null) return RpcResult<EventBatch>.Fail(_error);
        var end = new StreamPosition(_index, View);
        return position.Index < _oldest || position.Index > _index || position.View != View
            ? EventEncoder.Resync(end, "all", WriteText)
            : new EventBatch(end, [.. _log.Where(each => each.Index > position.Index)]);
    }

    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
            _changed.SetResult();
            _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }
}
