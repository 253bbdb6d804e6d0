using System.Collections.Immutable;
using System.Globalization;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server;

/// <summary>
/// The cluster's record of servers that support a lower state level than this release: for each such level, when the last of them was
/// replaced. The record is replicated, so it survives restarts and leader changes. Immutable.
/// </summary>
internal sealed class OlderServers
{
    /// <summary>How long after an older server was replaced no write raises the level above what that server supports.</summary>
    public static readonly TimeSpan HoldTime = TimeSpan.FromHours(1);

    public static readonly OlderServers None = new(ImmutableSortedDictionary<int, long>.Empty);

    /// <summary>Takes the place of the time while such a server is still a member.</summary>
    private const long StillMember = 0;

    private const long LongAgo = 1;

    /// <summary>The highest level of the first release that had state levels, and that did not write this record.</summary>
    private const int UnrecordedReleaseLevel = 2;

    /// <summary>Unix seconds by supported level.</summary>
    private readonly ImmutableSortedDictionary<int, long> _replacedAt;

    private OlderServers(ImmutableSortedDictionary<int, long> replacedAt) => _replacedAt = replacedAt;

    /// <summary>
    /// Reads the record. If no release of this level has created the state or written the record, older servers were members until now.
    /// A leader never sees them if all servers were upgraded together, as a single server is.
    /// </summary>
    public static OlderServers Read(ClusterState state)
    {
        int creator = GetCreatorLevel(state);
        OlderServers record = state.SystemMetadata(SystemMetadataEntry.OlderServers, watches: null) is { } text ? Parse(text)
            : creator > 0 ? None : None.WithMembers([state.Level == 0 ? 0 : UnrecordedReleaseLevel]);
        int newest = record._replacedAt.Keys.Concat([creator, state.Level, UnrecordedReleaseLevel + 1]).Max();
        return newest >= StateFeature.SupportedLevel ? record : record.WithMembers([newest]).WithThisRelease();
    }

    /// <summary>Returns whether a version that may not support a level has created the state, or has been a member.</summary>
    public static bool IsInherited(ClusterState state, int level)
    {
        // Without a record of its creator, a state at level 0 may be Consul's. Only a release with state levels raises the level.
        int creator = Math.Max(GetCreatorLevel(state), state.Level > 0 ? UnrecordedReleaseLevel : 0);
        return creator < level || Read(state)._replacedAt.Keys.Any(supported => supported < level);
    }

    /// <summary>Returns whether no leader has initialized the state. The leaders of all versions store at least one of these two.</summary>
    public static bool IsUninitialized(ClusterState state) =>
        state.Autopilot is null && state.SystemMetadata(SystemMetadataEntry.ClusterId, watches: null) is null;

    /// <summary>Marks the older ones among the given levels as members.</summary>
    public OlderServers WithMembers(IEnumerable<int> levels) => new(_replacedAt.SetItems(
        levels.Where(static level => level < StateFeature.SupportedLevel).Select(static level => KeyValuePair.Create(level, StillMember))));

    /// <summary>Adds a row for this release's level, which holds nothing back, and shows that the upgrade to it is recorded.</summary>
    public OlderServers WithThisRelease() => new(_replacedAt.SetItem(StateFeature.SupportedLevel, LongAgo));

    /// <summary>Marks all members as replaced.</summary>
    public OlderServers WithMembersReplaced(DateTimeOffset now) => new(_replacedAt.SetItems(
        _replacedAt.Where(static row => row.Value == StillMember).Select(row => KeyValuePair.Create(row.Key, now.ToUnixTimeSeconds()))));

    /// <summary>Returns the time until which no write may raise the cluster to a level, or null if one may now.</summary>
    public DateTimeOffset? FindHold(int level, DateTimeOffset now)
    {
        DateTimeOffset? end = _replacedAt.Where(row => row.Key < level)
            .Max(row => (DateTimeOffset?)(row.Value == StillMember ? now : DateTimeOffset.FromUnixTimeSeconds(row.Value)) + HoldTime);
        return end > now ? end : null;
    }

    /// <summary>Formats the record as <c>LEVEL=SECONDS</c> pairs, separated by spaces.</summary>
    public string Format() => string.Join(' ', _replacedAt.Select(static row => FormattableString.Invariant($"{row.Key}={row.Value}")));

    /// <summary>Returns the highest level of the release that created the state, or 0 if that version did not record it.</summary>
    private static int GetCreatorLevel(ClusterState state) =>
        int.TryParse(state.SystemMetadata(SystemMetadataEntry.CreatedAtLevel, watches: null), CultureInfo.InvariantCulture, out int level)
            ? level : IsUninitialized(state) ? StateFeature.SupportedLevel : 0;

    /// <remarks>A malformed pair counts as a member of level 0, which errs on the side of holding the level.</remarks>
    private static OlderServers Parse(string text)
    {
        ImmutableSortedDictionary<int, long> rows = None._replacedAt;
        foreach (string pair in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            rows = pair.Split('=') is [string name, string value] && int.TryParse(name, CultureInfo.InvariantCulture, out int level)
                && uint.TryParse(value, CultureInfo.InvariantCulture, out uint seconds)
                ? rows.SetItem(level, seconds) : rows.SetItem(0, StillMember);
        }

        return new OlderServers(rows);
    }
}
