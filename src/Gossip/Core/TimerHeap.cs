using Consul.Fast.Net;

namespace Consul.Fast.Gossip.Core;

/// <summary>
/// The purpose of a timer. Timers with the same deadline fire in this order, so a probe concludes before the next probe starts.
/// </summary>
internal enum TimerKind
{
    ProbeStage,
    RelayedPing,
    Suspicion,
    ProbeTick,
    GossipTick,
    PushPull,
    Rejoin,
    Broadcast,
    Query,
    Reap,
    Reconnect,
    QueueCheck,
    Prune,
}

/// <summary>
/// A binary heap of deadlines that supports rescheduling and removal, so that cancelled and extended timeouts leave no stale entries.
/// Backed only by arrays. An ID may be reused once its timer has fired or been removed.
/// </summary>
internal sealed class TimerHeap
{
    public const int None = -1;

    private Entry[] _timers = new Entry[16];
    private int[] _heap = new int[16];
    private int _used;
    private int _free = None;

    public int Count { get; private set; }

    public TimeSpan? Next => Count == 0 ? null : _timers[_heap[0]].Deadline;

    public int Add(TimeSpan deadline, TimerKind kind, int argument = 0)
    {
        int id = Allocate();
        _timers[id] = new Entry { Deadline = deadline, Kind = kind, Argument = argument };
        if (Count == _heap.Length) Array.Resize(ref _heap, Count * 2);
        SiftUp(Count++, id);
        return id;
    }

    public void Move(int id, TimeSpan deadline)
    {
        int index = Locate(id);
        bool earlier = deadline < _timers[id].Deadline;
        _timers[id].Deadline = deadline;
        if (earlier) SiftUp(index, id);
        else SiftDown(index, id);
    }

    /// <summary>Removes the timer and resets the ID. Does nothing if the ID is <see cref="None"/>.</summary>
    public void Remove(ref int id)
    {
        if (id == None) return;
        RemoveAt(Locate(id));
        id = None;
    }

    /// <summary>Removes and returns the earliest timer, if it is due.</summary>
    public bool TryTake(TimeSpan now, out TimerKind kind, out int argument)
    {
        if (Count == 0 || _timers[_heap[0]].Deadline > now)
        {
            (kind, argument) = (default, 0);
            return false;
        }

        ref Entry first = ref _timers[_heap[0]];
        (kind, argument) = (first.Kind, first.Argument);
        RemoveAt(0);
        return true;
    }

    /// <summary>Returns a pending timer's position in the heap. A stale ID would move or remove another timer.</summary>
    private int Locate(int id)
    {
        int index = _timers[id].Position;
        Invariant.Check((uint)index < (uint)Count && _heap[index] == id, $"gossip timer {(uint)id} used after it ended");
        return index;
    }

    private void RemoveAt(int index)
    {
        int id = _heap[index];
        int last = _heap[--Count];
        if (last != id)
        {
            bool up = index > 0 && Before(last, _heap[(index - 1) / 2]);
            if (up) SiftUp(index, last);
            else SiftDown(index, last);
        }

        _timers[id].Position = _free;
        _free = id;
    }

    private int Allocate()
    {
        if (_free != None)
        {
            int id = _free;
            _free = _timers[id].Position;
            return id;
        }

        if (_used == _timers.Length) Array.Resize(ref _timers, _used * 2);
        return _used++;
    }

    private void SiftUp(int index, int id)
    {
        while (index > 0)
        {
            int parent = (index - 1) / 2;
            if (!Before(id, _heap[parent])) break;
            Put(index, _heap[parent]);
            index = parent;
        }

        Put(index, id);
    }

    private void SiftDown(int index, int id)
    {
        while (true)
        {
            int child = (2 * index) + 1;
            if (child >= Count) break;
            if (child + 1 < Count && Before(_heap[child + 1], _heap[child])) child++;
            if (!Before(_heap[child], id)) break;
            Put(index, _heap[child]);
            index = child;
        }

        Put(index, id);
    }

    private void Put(int index, int id)
    {
        _heap[index] = id;
        _timers[id].Position = index;
    }

    private bool Before(int a, int b)
    {
        ref Entry first = ref _timers[a];
        ref Entry second = ref _timers[b];
        return first.Deadline != second.Deadline ? first.Deadline < second.Deadline : first.Kind < second.Kind;
    }

    private struct Entry
    {
        public TimeSpan Deadline;
        public TimerKind Kind;
        public int Argument;

        /// <summary>The position in the heap or, for a free entry, the next free ID.</summary>
        public int Position;
    }
}
