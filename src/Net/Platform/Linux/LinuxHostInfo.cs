using System.Globalization;
using System.IO.Enumeration;
using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>Reads the facts from <c>/proc</c>, <c>/sys</c> and <c>/etc</c>.</summary>
internal sealed partial class LinuxHostInfo : IHostInfo
{
    private const string Descriptors = "/proc/self/fd";
    private const string Threads = "/proc/self/task";
    private const string Limits = "/proc/self/limits";
    private const string Routes = "/proc/net/route";
    private const string Statistics = "/proc/stat";
    private const string Processors = "/proc/cpuinfo";

    private const string BootId = "/proc/sys/kernel/random/boot_id";

    /// <summary>The hardware UUID, which only root may read, the installation's ID, and the ID of this boot.</summary>
    private static readonly string[] s_hostIdFiles =
        ["/sys/class/dmi/id/product_uuid", "/etc/machine-id", BootId];

    private readonly ThreadWaits _waits = new(Threads);

    public SystemInfo ReadSystem()
    {
        Dictionary<string, string> release = ReadRelease();
        string distribution = release.GetValueOrDefault("ID", "");
        string version = release.GetValueOrDefault("VERSION_ID", "");
        return new SystemInfo(
            HostName: TryRead("/proc/sys/kernel/hostname") ?? Environment.MachineName,
            BootTime: ParseNumber(FindRow(Statistics, "btime") ?? ""),
            Processes: Directory.EnumerateDirectories("/proc").Count(static path => char.IsAsciiDigit(Path.GetFileName(path)[0])),
            distribution,
            Family: release.GetValueOrDefault("ID_LIKE", "").Split(' ')[0] is { Length: > 0 } like ? like : distribution,
            // Debian stores its point release in a separate file.
            Version: distribution == "debian" ? TryRead("/etc/debian_version") ?? version : version,
            KernelVersion: TryRead("/proc/sys/kernel/osrelease") ?? "",
            IsGuest: ReadPairs(Processors).Any(static pair => pair.Name == "flags" && pair.Value.Split(' ').Contains("hypervisor")));
    }

    public long ReadUptime() => ParseNumber(File.ReadAllText("/proc/uptime"));

    public string? ReadBootId() => TryRead(BootId)?.Trim();

    public string? ReadHostId() =>
        s_hostIdFiles.Select(static file => Guid.TryParse(TryRead(file), out Guid id) ? id.ToString("D") : null).OfType<string>()
            .FirstOrDefault();

    /// <summary>The last mount at a path hides the earlier ones.</summary>
    public string? FindMountedDirectory(string mountPoint) => TryRead("/proc/self/mountinfo")?.Split('\n')
        .Select(static line => line.Split(' ')).LastOrDefault(fields => fields is [_, _, _, _, var path, ..] && path == mountPoint)?[3];

    public IReadOnlyDictionary<string, long> ReadMemory()
    {
        var values = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach ((string name, string value) in ReadPairs("/proc/meminfo"))
            values[name] = ParseNumber(value) * (value.EndsWith("kB", StringComparison.Ordinal) ? 1024 : 1);
        return values;
    }

    public IReadOnlyList<ProcessorInfo> ReadProcessors()
    {
        var processors = new List<Dictionary<string, string>>();
        foreach ((string name, string value) in ReadPairs(Processors))
        {
            if (name == "processor") processors.Add(new Dictionary<string, string>(StringComparer.Ordinal));
            if (processors.Count > 0) processors[^1][name] = value;
        }

        return processors.ConvertAll(ToProcessor);
    }

    public IReadOnlyList<CpuTimes> ReadCpuTimes()
    {
        // The columns that add up to the total. Later columns count guest time again.
        const int Columns = 8;
        List<CpuTimes> times = [];
        foreach (string line in (TryRead(Statistics) ?? "").Split('\n'))
        {
            // The line without a number is the sum of all CPUs.
            if (line is not ['c', 'p', 'u', >= '0' and <= '9', ..]) continue;
            if (line.Split(' ') is not [var name, .. { Length: >= Columns } columns]) continue;
            long[] ticks = [.. columns.Take(Columns).Select(ParseNumber)];
            times.Add(new CpuTimes(name, User: ticks[0], Kernel: ticks[2], Idle: ticks[3], IoWait: ticks[4], ticks.Sum()));
        }

        return times;
    }

    public (ulong Total, ulong Free) CountInodes(string path)
    {
        // struct statvfs, with room to spare: the sixth and seventh words are the inode counts.
        Span<ulong> statistics = stackalloc ulong[32];
        return ReadFileSystem(path, statistics) == 0 ? (statistics[5], statistics[6]) : throw new IOException($"statvfs {path} failed");
    }

    /// <summary>Selects the default route with the lowest metric.</summary>
    public string? FindDefaultInterface() => !File.Exists(Routes) ? null : File.ReadLines(Routes).Skip(1)
        .Select(static line => line.Split('\t', StringSplitOptions.TrimEntries))
        .Where(static fields => fields.Length > 7 && fields[1] == "00000000" && fields[7] == "00000000")
        .OrderBy(static fields => int.Parse(fields[6], CultureInfo.InvariantCulture))
        .Select(static fields => fields[0])
        .FirstOrDefault();

    public IReadOnlyList<HostAddress> ListAddresses() => InterfaceList.Read();

    public (TimeSpan Cpu, long Memory)? MeasureProcess(long id)
    {
        string file = string.Create(CultureInfo.InvariantCulture, $"/proc/{id}/statm");
        Span<long> time = stackalloc long[2];
        // Use the process's CPU clock, because the times in /proc have only 10 ms resolution.
        if (!File.Exists(file) || FindClock((int)id, out int clock) != 0 || ReadClock(clock, time) != 0) return null;
        TimeSpan cpu = TimeSpan.FromSeconds(time[0]) + TimeSpan.FromTicks(time[1] / TimeSpan.NanosecondsPerTick);
        return (cpu, ParseNumber(File.ReadAllText(file).Split(' ')[1]) * Environment.SystemPageSize);
    }

    public IReadOnlyDictionary<string, (string Name, long Time)> ReadThreads()
    {
        Dictionary<string, (string Name, long Time)> threads = [];
        foreach (string folder in Directory.EnumerateDirectories(Threads))
        {
            // A thread that has just exited has no files.
            if (TryRead(folder + "/schedstat") is { } time && TryRead(folder + "/comm") is { } name)
                threads[Path.GetFileName(folder)] = (name, ParseNumber(time));
        }

        return threads;
    }

    public CpuContention ReadCpuContention()
    {
        (TimeSpan waited, long waits, TimeSpan busiest) = _waits.Read();
        CpuQuota quota = CpuQuota.Read("/proc/self/cgroup", "/sys/fs/cgroup");
        return new CpuContention(waited, waits, quota.Throttled, quota.Cores, busiest);
    }

    public long CountThreads() => CountEntries(Threads);

    /// <summary>
    /// Linux 6.2 and later report the count as the size of <c>/proc/self/fd</c>. The fallback, counting the entries, costs a call per
    /// descriptor and uses a descriptor itself.
    /// </summary>
    public long CountDescriptors()
    {
        const uint SizeWanted = 0x200;
        const int SizeField = 5;
        Span<long> status = stackalloc long[32];
        bool hasSize = ReadStatus(0, Descriptors, 0, SizeWanted, status) == 0 && status[SizeField] > 0;
        return hasSize ? status[SizeField] : CountEntries(Descriptors) - 1;
    }

    public long? ReadLimit(ProcessLimit limit)
    {
        string name = limit == ProcessLimit.OpenFiles ? "Max open files" : "Max address space";
        if (!File.Exists(Limits) || FindRow(Limits, name) is not { } row) return null;
        return long.TryParse(row.Split(' ')[0], NumberStyles.None, CultureInfo.InvariantCulture, out long soft) ? soft : -1;
    }

    private static ProcessorInfo ToProcessor(Dictionary<string, string> facts)
    {
        string Text(string name) => facts.GetValueOrDefault(name, "");

        // The maximum frequency if the CPU supports frequency scaling, or else the current frequency.
        double megahertz = TryRead($"/sys/devices/system/cpu/cpu{Text("processor")}/cpufreq/cpuinfo_max_freq") is { } highest
            ? ParseNumber(highest) / 1000.0
            : double.TryParse(Text("cpu MHz"), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double now) ? now : 0;
        return new ProcessorInfo(ParseNumber(Text("processor")))
        {
            Vendor = Text("vendor_id"),
            Family = Text("cpu family"),
            Model = Text("model"),
            ModelName = Text("model name"),
            Stepping = ParseNumber(Text("stepping")),
            PhysicalId = Text("physical id"),
            CoreId = Text("core id"),
            Megahertz = megahertz,
            CacheKibibytes = ParseNumber(Text("cache size")),
            // On arm64, the flags are named features.
            Flags = facts.GetValueOrDefault("flags", Text("Features")).Split(' ', StringSplitOptions.RemoveEmptyEntries),
            Microcode = Text("microcode"),
        };
    }

    private static Dictionary<string, string> ReadRelease()
    {
        var facts = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string line in (TryRead("/etc/os-release") ?? "").Split('\n'))
        {
            if (line.Split('=', 2) is [var name, var value]) facts[name] = value.Trim('"', '\'');
        }

        return facts;
    }

    /// <summary>Counts a directory's entries without allocating a string for each.</summary>
    private static long CountEntries(string folder) =>
        new FileSystemEnumerable<byte>(folder, static (ref FileSystemEntry _) => 0, new EnumerationOptions { AttributesToSkip = 0 })
            .LongCount();

    /// <summary>Returns the rest of the first line that starts with a name, or null.</summary>
    private static string? FindRow(string path, string name) =>
        File.ReadLines(path).FirstOrDefault(line => line.StartsWith(name, StringComparison.Ordinal))?[name.Length..].TrimStart();

    /// <summary>Parses the <c>name : value</c> lines of a file.</summary>
    private static IEnumerable<(string Name, string Value)> ReadPairs(string path)
    {
        foreach (string line in File.ReadLines(path))
        {
            int colon = line.IndexOf(':', StringComparison.Ordinal);
            if (colon > 0) yield return (line[..colon].Trim(), line[(colon + 1)..].Trim());
        }
    }

    /// <summary>Parses the leading digits of a string. Returns 0 if there are none.</summary>
    private static long ParseNumber(string text)
    {
        ReadOnlySpan<char> digits = text;
        int end = digits.IndexOfAnyExceptInRange('0', '9');
        if (end >= 0) digits = digits[..end];
        return long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : 0;
    }

    /// <summary>Returns the trimmed contents of a small file, or null if it is missing or unreadable.</summary>
    private static string? TryRead(string path)
    {
        try
        {
            return File.ReadAllText(path).Trim();
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ReadStatus(int directory, string path, int flags, uint wanted, Span<long> status);

    [LibraryImport("libc", EntryPoint = "statvfs", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ReadFileSystem(string path, Span<ulong> statistics);

    [LibraryImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static partial int FindClock(int process, out int clock);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ReadClock(int clock, Span<long> secondsAndNanoseconds);
}
