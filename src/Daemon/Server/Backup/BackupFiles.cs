using System.Globalization;

namespace Consul.Fast.Daemon.Server.Backup;

/// <summary>
/// Manages one server's snapshot files, such as <c>server-1-20261224T203000Z.snap</c>, in a directory that may be shared. Other files are
/// ignored.
/// </summary>
internal sealed class BackupFiles(string directory, string node)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";
    private const string Extension = ".snap";
    private const string Unfinished = ".part";

    private readonly string _prefix = node + "-";

    public string PathAt(DateTime time) =>
        Path.Combine(directory, _prefix + time.ToString(TimeFormat, CultureInfo.InvariantCulture) + Extension);

    /// <summary>The path that a snapshot is written to until it has been verified.</summary>
    public string Temporary => Path.Combine(directory, "." + _prefix + "next" + Extension + Unfinished);

    /// <summary>Lists this server's snapshots, newest first.</summary>
    public IReadOnlyList<(string Path, DateTime Time)> List()
    {
        if (!Directory.Exists(directory)) return [];
        var found = new List<(string Path, DateTime Time)>();
        foreach (string path in Directory.EnumerateFiles(directory, "*" + Extension))
        {
            string name = Path.GetFileNameWithoutExtension(path);
            if (!name.StartsWith(_prefix, StringComparison.Ordinal)) continue;
            bool isOurs = DateTime.TryParseExact(
                name.AsSpan(_prefix.Length), TimeFormat, CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, out DateTime time);
            if (isOurs) found.Add((path, time));
        }

        return [.. found.OrderByDescending(static each => each.Time)];
    }

    /// <summary>
    /// Returns the snapshots that exceed the retention count or age. Never includes the newest snapshot. Those from a time when the clock
    /// was ahead count separately, or they would displace every new snapshot.
    /// </summary>
    /// <param name="files">The snapshots, newest first.</param>
    /// <param name="retain">The number of snapshots to retain, or 0 for no limit.</param>
    /// <param name="retainTime">The maximum age, or zero for no limit.</param>
    /// <param name="retentionNow">The time of the <see cref="RetentionClock"/>, from which ages are measured.</param>
    public static IEnumerable<string> Outdated(
        IReadOnlyList<(string Path, DateTime Time)> files, int retain, TimeSpan retainTime, DateTime now, DateTime retentionNow) =>
        from series in files.GroupBy(each => each.Time > now)
        from file in series.Index().Skip(1)
        where (retain > 0 && file.Index >= retain) || (retainTime > TimeSpan.Zero && retentionNow - file.Item.Time > retainTime)
        select file.Item.Path;
}
