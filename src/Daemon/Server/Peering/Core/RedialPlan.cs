using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>How an attempt ended. A later value says more about the state of the peering.</summary>
internal enum DialOutcome
{
    /// <summary>A server replied that it is not the leader.</summary>
    NotLeader,

    /// <summary>No connection, or one that broke at the start of the stream.</summary>
    Unreachable,

    /// <summary>The leader rejected the stream, or ended it at its start.</summary>
    Rejected,

    /// <summary>The stream worked for a while.</summary>
    Worked,
}

/// <summary>
/// Chooses a dialer's next address and its backoff. A round tries the local gateways and then the peer's addresses in quick succession;
/// the backoff is between rounds, so that a dead server does not delay the search for the leader.
/// </summary>
internal sealed class RedialPlan
{
    private const int QuickRounds = 5;

    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(8), s_leaderBackoffMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_firstBackoff = TimeSpan.FromSeconds(2), s_backoffMax = TimeSpan.FromSeconds(64);

    private readonly Queue<string> _round = [];
    private IReadOnlyList<string> _gateways = [];
    private string _current = "";
    private string _lastWorking = "";
    private string? _hint;
    private bool _hasFollowedHint;
    private bool _hasFoundFollower;
    private int _leaderlessRounds;
    private int _failedRounds;

    /// <summary>Whether a whole round has reached no server that would accept the stream, since the last stream that worked.</summary>
    public bool HasFailed => _failedRounds > 0 || _leaderlessRounds > QuickRounds;

    public bool IsRoundOver => _round.Count == 0 && _hint is null;

    /// <param name="addresses">The peer's addresses; not empty.</param>
    public string Next(IReadOnlyList<string> gateways, IReadOnlyList<string> addresses)
    {
        if (_hint is { } hint)
        {
            (_hint, _hasFollowedHint) = (null, true);
            return _current = hint;
        }

        if (_round.Count == 0)
        {
            // The server of the last stream has probably lost leadership or failed.
            foreach (string address in gateways.Concat(addresses.OrderBy(address => address == _lastWorking))) _round.Enqueue(address);
            (_gateways, _hasFollowedHint, _hasFoundFollower) = (gateways, false, false);
        }

        return _current = _round.Dequeue();
    }

    /// <summary>Records the outcome of the last address, and returns the time to wait before the next.</summary>
    /// <param name="leader">The address that a follower has named, or null. One is followed per round.</param>
    public TimeSpan Record(DialOutcome outcome, string? leader = null)
    {
        if (outcome == DialOutcome.Worked)
        {
            _round.Clear();
            (_lastWorking, _leaderlessRounds, _failedRounds) = (_current, 0, 0);
            return s_step;
        }

        if (outcome == DialOutcome.NotLeader)
        {
            _hasFoundFollower = true;
            // A gateway selects another server for each connection, and the peer's own addresses may be unreachable.
            if (_gateways.Contains(_current)) _round.Clear();
            else if (!_hasFollowedHint) _hint = leader;
        }

        if (outcome == DialOutcome.Rejected) _round.Clear();
        if (!IsRoundOver) return s_step;
        return _hasFoundFollower && outcome != DialOutcome.Rejected
            ? Backoff.ForRetry(++_leaderlessRounds - QuickRounds + 1, s_step, s_leaderBackoffMax)
            : Backoff.ForRetry(++_failedRounds, s_firstBackoff, s_backoffMax);
    }
}
