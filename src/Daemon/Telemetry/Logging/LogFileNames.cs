using System.Globalization;

namespace Consul.Fast.Daemon.Telemetry.Logging;

/// <summary>
/// Generates log file names: the configured name with the creation time, in Unix nanoseconds, before the extension. The names sort by age,
/// and do not match any other file in the directory.
/// </summary>
internal sealed class LogFileNames
{
    /// <summary>Timestamps have had 19 digits since 2001. Earlier times, from a clock that was never set, are zero-padded.</summary>
    private const int TimeDigits = 19;

    private readonly string _start;
    private readonly string _extension;

    /// <param name="path">The configured path. A trailing slash means <c>consul.log</c> in that directory.</param>
    public LogFileNames(string path)
    {
        string file = path.EndsWith('/') ? path + "consul.log" : path;
        Folder = Path.GetDirectoryName(Path.GetFullPath(file)) ?? "/";
        _extension = Path.GetExtension(file) is { Length: > 0 } extension ? extension : ".log";
        _start = Path.GetFileNameWithoutExtension(file) + "-";
    }

    public string Folder { get; }

    /// <summary>Returns a new path that sorts after the existing files, even if the clock was set back.</summary>
    public string New(DateTimeOffset created)
    {
        long time = (created.UtcTicks - DateTime.UnixEpoch.Ticks) * 100;
        if (Existing() is [.., string newest] && TryReadTime(Path.GetFileName(newest), out long last)) time = Math.Max(time, last + 1);
        return Path.Combine(Folder, $"{_start}{time.ToString($"D{TimeDigits}", CultureInfo.InvariantCulture)}{_extension}");
    }

    /// <summary>Returns the existing log files, oldest first.</summary>
    public string[] Existing() => Directory.Exists(Folder)
        ? [.. Directory.EnumerateFiles(Folder).Where(path => TryReadTime(Path.GetFileName(path), out _)).Order(StringComparer.Ordinal)]
        : [];

    /// <summary>Parses the timestamp in a file name. Returns false if the name does not match the log file pattern.</summary>
    private bool TryReadTime(string name, out long time)
    {
        time = 0;
        return name.Length == _start.Length + TimeDigits + _extension.Length
            && name.StartsWith(_start, StringComparison.Ordinal) && name.EndsWith(_extension, StringComparison.Ordinal)
            && long.TryParse(name.AsSpan(_start.Length, TimeDigits), NumberStyles.None, CultureInfo.InvariantCulture, out time);
    }
}
