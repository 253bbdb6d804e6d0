using Consul.Fast.Gossip.Core.Members;

namespace Consul.Fast.Gossip.Core.Swim;

/// <summary>A suspected member: the nodes that suspect it, its deadline to refute, and the schedule of its challenges.</summary>
internal sealed class Suspicion
{
    /// <summary>The number of challenges that must fail before the member is considered dead.</summary>
    private const int ChallengesRequired = 3;

    /// <summary>How many challenge intervals before the minimum timeout the challenges begin, so that they have failed by then.</summary>
    private const int LeadIntervals = ChallengesRequired + 2;

    /// <summary>
    /// The hashed names of the nodes that suspect the member. The first is the original sender, which does not count as a confirmation.
    /// </summary>
    private ulong[] _accusers = [];
    private int _accuserCount;
    private TimeSpan _start;
    private TimeSpan _min;
    private TimeSpan _max;
    private int _expected;
    private TimeSpan _timeoutAt;
    private int _challenges;
    private TimeSpan _challengePhase;
    private TimeSpan _nextChallenge;
    private TimeSpan _challengesFailAt;

    public int Slot { get; private set; }

    public int Timer { get; set; } = TimerHeap.None;

    /// <summary>The number of independent confirmations, excluding the original sender.</summary>
    public int Confirmations => _accuserCount - 1;

    public bool LacksConfirmations => Confirmations < _expected;

    /// <summary>When the member is considered dead: the suspicion has timed out, and the required challenges have failed.</summary>
    public TimeSpan Deadline => DeclaredBy is null && _timeoutAt > _challengesFailAt ? _timeoutAt : _challengesFailAt;

    /// <summary>The deadline or the time of the next challenge, whichever is earlier.</summary>
    public TimeSpan NextDue => Min(Deadline, _nextChallenge);

    public TimeSpan ChallengeInterval { get; private set; }

    /// <summary>The sequence number of all challenges, or null before the first.</summary>
    public uint? SeqNo { get; set; }

    /// <summary>The name of another node that has declared the member dead, or null.</summary>
    public byte[]? DeclaredBy { get; private set; }

    /// <summary>The next entry in the pool's free list.</summary>
    public int NextFree { get; set; }

    private TimeSpan ChallengesBeginAt => _start + _min - (ChallengeInterval * LeadIntervals);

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
        _timeoutAt = now + (expected >= 1 ? max : min);
        (_challenges, _nextChallenge, _challengesFailAt) = (0, TimeSpan.MaxValue, now);
        (SeqNo, DeclaredBy) = (null, null);
    }

    /// <param name="hash">Spreads the challenges of members that are suspected together over one interval.</param>
    public void RequireChallenges(TimeSpan probeTimeout, ulong hash)
    {
        ChallengeInterval = TimeSpan.FromTicks(Math.Clamp(_min.Ticks / LeadIntervals, 1, probeTimeout.Ticks));
        _challengePhase = TimeSpan.FromTicks((long)(hash % (ulong)ChallengeInterval.Ticks));
        _nextChallenge = ChallengesBeginAt + _challengePhase;
        _challengesFailAt = TimeSpan.MaxValue;
    }

    /// <param name="isSent">False if the challenge was skipped. Skipped challenges count only toward the end of the timeout.</param>
    public void CountChallenge(TimeSpan now, bool isSent)
    {
        _nextChallenge = now + ChallengeInterval;
        if ((isSent || now >= ChallengesBeginAt) && ++_challenges == ChallengesRequired) _challengesFailAt = _nextChallenge;
    }

    /// <summary>Ends the timeout early because of another node's dead message. The challenges are still required.</summary>
    public void Expire(byte[] declaredBy, TimeSpan now)
    {
        if (DeclaredBy is not null) return;
        DeclaredBy = declaredBy;
        if (_challenges == 0) _nextChallenge = Min(_nextChallenge, now + _challengePhase);
    }

    /// <summary>
    /// Records a confirmation and shortens the deadline. Returns false if it is a duplicate or no more confirmations are needed.
    /// </summary>
    public bool Confirm(ulong accuser)
    {
        if (Confirmations >= _expected || _accusers.AsSpan(0, _accuserCount).Contains(accuser)) return false;
        _accusers[_accuserCount++] = accuser;
        _timeoutAt = _start + Formulas.SuspicionTotal(Confirmations, _expected, _min, _max);
        return true;
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;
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
