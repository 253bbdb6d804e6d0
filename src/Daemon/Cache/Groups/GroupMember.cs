using Consul.Fast.Net.Metrics;

namespace Consul.Fast.Daemon.Cache.Groups;

/// <summary>A datacenter of a group, and why recent lookups have omitted it. Thread safe.</summary>
/// <param name="missing">Counts the lookups that omit the member.</param>
internal sealed class GroupMember(string name, IMetricSeries missing, TimeProvider time)
{
    /// <summary>How long an omission is reported.</summary>
    private static readonly TimeSpan s_reportTime = TimeSpan.FromMinutes(1);

    private volatile Omission? _unavailable;
    private volatile Omission? _denied;

    public string Name => name;

    /// <summary>The time on the cache's clock of the latest successful fetch that any lookup has seen. Requires the cache's lock.</summary>
    public TimeSpan FetchedAt { get; set; }

    /// <summary>Whether a recent lookup has omitted the member because it did not respond, and none has included it since.</summary>
    public bool IsUnavailable => IsRecent(_unavailable);

    /// <summary>Whether a recent lookup had a token that is not valid in the member.</summary>
    public bool HasDenied => IsRecent(_denied);

    public void NotePresent()
    {
        if (_unavailable is not null) _unavailable = null;
    }

    public void NoteMissing(bool isDenied)
    {
        var omission = new Omission(time.GetTimestamp());
        if (isDenied) _denied = omission;
        else _unavailable = omission;
    }

    public void CountMissing() => missing.Record(1);

    private bool IsRecent(Omission? omission) => omission is not null && time.GetElapsedTime(omission.Timestamp) < s_reportTime;

    private sealed record Omission(long Timestamp);
}
