using System.Diagnostics.CodeAnalysis;

namespace Consul.Fast.Net.Buffers;

/// <summary>
/// The unused objects of a pool, in LIFO order for cache locality. The list grows with the load, and drops the objects that stay idle, so
/// a burst uses memory only while it lasts. Thread safe.
/// </summary>
/// <param name="retainedMax">The number of objects that are never dropped.</param>
/// <param name="time">The clock used for trimming; defaults to the system clock.</param>
/// <param name="discard">Receives each dropped object; null if the GC is enough.</param>
public sealed class FreeList<T>(int retainedMax, TimeProvider? time = null, Action<T>? discard = null) : IDisposable
    where T : class
{
    private readonly Lock _gate = new();
    private readonly Stack<T> _free = [];

    /// <summary>The minimum count since the last trim, which is the number of objects that stayed idle.</summary>
    private int _idle;
    private bool _isTrimming;
    private ITimer? _timer;

    public int Count => _free.Count;

    public bool TryTake([NotNullWhen(true)] out T? item)
    {
        lock (_gate)
        {
            bool isTaken = _free.TryPop(out item);
            _idle = Math.Min(_idle, _free.Count);
            return isTaken;
        }
    }

    public void Return(T item)
    {
        lock (_gate)
        {
            _free.Push(item);
            if (!_isTrimming) ScheduleTrim();
        }
    }

    public void Dispose() => _timer?.Dispose();

    private void ScheduleTrim()
    {
        _isTrimming = _free.Count > retainedMax;
        if (!_isTrimming) return;
        _timer ??= (time ?? TimeProvider.System).CreateTimer(
            static state => ((FreeList<T>)state!).Trim(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _idle = _free.Count;
        _timer.Change(PinnedBlockPool.TrimInterval, Timeout.InfiniteTimeSpan);
    }

    private void Trim()
    {
        List<T> unused = [];
        lock (_gate)
        {
            while (unused.Count < _idle - retainedMax) unused.Add(_free.Pop());
            if (unused.Count > _free.Count) _free.TrimExcess();
            ScheduleTrim();
        }

        if (discard is not null) unused.ForEach(discard);
    }
}
