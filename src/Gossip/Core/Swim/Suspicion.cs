using Consul.Fast.Gossip.Core.Members;

namespace Consul.Fast.Gossip.Core.Swim;

/// <summary>A suspected member: the nodes that suspect it, and its deadline to refute.</summary>
internal sealed class Suspicion
{
    /// <summary>
    /// The hashed names of the nodes that suspect the member. The first is the original sender, which does not count as a confirmation.
    /// </summary>
    private ulong[] _accusers = [];
    private int _accuserCount;
    private TimeSpan _start;
    private TimeSpan _min;
    private TimeSpan _max;
    private int _expected;

    public int Slot { get; private set; }

    public int Timer { get; set; } = TimerHeap.None;

    /// <summary>The number of independent confirmations, excluding the original sender.</summary>
    public int Confirmations => _accuserCount - 1;

    /// <summary>When the suspicion times out.</summary>
    public TimeSpan Deadline { get; private set; }

    /// <summary>The next entry in the pool's free list.</summary>
    public int NextFree { get; set; }

    /// <param name="expected">
    /// The number of confirmations that reduces the timeout to <paramref name="min"/>. If 0, the timeout starts at the minimum.
    /// </param>
    public void Start(int slot, ulong accuser, int expected, TimeSpan now, TimeSpan min, TimeSpan max)
    {
        Slot = slot;
        (_start, _min, _max, _expected) = (now, min, max, expected);
        if (_accusers.Length <= expected) _accusers = new ulong[Math.Max(4, expected + 1)];
        _accusers[0] = accuser;
        _accuserCount = 1;
        Deadline = now + (expected >= 1 ? max : min);
    }

    /// <summary>
    /// Records a confirmation and shortens the deadline. Returns false if it is a duplicate or no more confirmations are needed.
    /// </summary>
    public bool Confirm(ulong accuser)
    {
        if (Confirmations >= _expected || _accusers.AsSpan(0, _accuserCount).Contains(accuser)) return false;
        _accusers[_accuserCount++] = accuser;
        Deadline = _start + Formulas.SuspicionTotal(Confirmations, _expected, _min, _max);
        return true;
    }
}

/// <summary>The pool of one core's active suspicions, addressed by index.</summary>
internal sealed class SuspicionPool
{
    private Suspicion[] _all = [];
    private int _used;
    private int _free = MemberSlot.None;

    public int Count { get; private set; }

    public Suspicion this[int handle] => _all[handle];

    public int Rent()
    {
        Count++;
        if (_free != MemberSlot.None)
        {
            int handle = _free;
            _free = _all[handle].NextFree;
            return handle;
        }

        if (_used == _all.Length) Array.Resize(ref _all, Math.Max(4, _used * 2));
        _all[_used] = new Suspicion();
        return _used++;
    }

    public void Return(int handle)
    {
        Count--;
        _all[handle].NextFree = _free;
        _free = handle;
    }
}
