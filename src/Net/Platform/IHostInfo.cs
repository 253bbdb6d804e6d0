using System.Net;
using System.Net.NetworkInformation;

namespace Consul.Fast.Net.Platform;

/// <summary>
/// What the operating system reports about the host and its processes. Any method may throw <see cref="IOException"/> or
/// <see cref="UnauthorizedAccessException"/>.
/// </summary>
public interface IHostInfo
{
    SystemInfo ReadSystem();

    /// <summary>Returns the seconds since the host booted.</summary>
    long ReadUptime();

    /// <summary>Returns an ID that changes when the host reboots, or null if the platform has none.</summary>
    string? ReadBootId();

    /// <summary>Returns the most stable UUID that the host has, in lowercase, or null.</summary>
    string? ReadHostId();

    /// <summary>Returns the known memory figures by their names in Linux's <c>meminfo</c>, in bytes.</summary>
    IReadOnlyDictionary<string, long> ReadMemory();

    /// <summary>Returns one entry per logical processor.</summary>
    IReadOnlyList<ProcessorInfo> ReadProcessors();

    /// <summary>Returns one entry per logical processor, or none if the times are unknown.</summary>
    IReadOnlyList<CpuTimes> ReadCpuTimes();

    /// <summary>Counts the inodes of the file system that contains a path. Both values are 0 if they are unknown.</summary>
    (ulong Total, ulong Free) CountInodes(string path);

    /// <summary>
    /// Returns the directory of its file system that is mounted at a path, or null if that is unknown or the path is no mount point.
    /// </summary>
    string? FindMountedDirectory(string mountPoint);

    /// <summary>Returns the name of the network interface that has the default route, or null.</summary>
    string? FindDefaultInterface();

    /// <summary>Returns the addresses of all network interfaces, grouped by interface.</summary>
    /// <exception cref="NetworkInformationException">The operating system cannot list the interfaces.</exception>
    IReadOnlyList<HostAddress> ListAddresses();

    /// <summary>Returns the CPU time and resident bytes of a process, or null if it does not exist.</summary>
    (TimeSpan Cpu, long Memory)? MeasureProcess(long id);

    /// <summary>Returns the name and the CPU time in nanoseconds of each thread of this process, by thread ID.</summary>
    IReadOnlyDictionary<string, (string Name, long Time)> ReadThreads();

    /// <summary>Returns how much this process has waited for a core. Does not throw; unknown values are 0.</summary>
    CpuContention ReadCpuContention();

    long CountThreads();

    /// <summary>Returns the number of file descriptors or handles that this process has open.</summary>
    long CountDescriptors();

    /// <summary>Returns a soft limit of this process: -1 if it is unlimited, and null if it is unknown.</summary>
    long? ReadLimit(ProcessLimit limit);
}

/// <summary>An address, without its scope ID, and the state of its network interface.</summary>
public sealed record HostAddress(string InterfaceName, IPAddress Address, int PrefixLength)
{
    /// <summary>Whether the interface is enabled and has a carrier.</summary>
    public bool IsUp { get; init; }

    public bool IsLoopback { get; init; }

    public bool IsPointToPoint { get; init; }

    public bool SupportsMulticast { get; init; }
}

/// <summary>Totals that only serve to compute differences, and the current CPU quota.</summary>
/// <param name="Waited">The time for which threads were ready to run, but had no core.</param>
/// <param name="Waits">The number of times that a thread got a core.</param>
/// <param name="Throttled">The length of the scheduler's periods in which the quota ran out.</param>
/// <param name="QuotaCores">0 if there is no quota.</param>
/// <param name="BusiestThread">Grows with each reading by the CPU time of the thread that ran longest since the previous one.</param>
public readonly record struct CpuContention(TimeSpan Waited, long Waits, TimeSpan Throttled, double QuotaCores, TimeSpan BusiestThread);

public enum ProcessLimit
{
    OpenFiles,
    AddressSpace,
}

/// <summary>The operating system. Unknown values are empty.</summary>
/// <param name="BootTime">Seconds since 1970.</param>
/// <param name="Distribution">Such as <c>debian</c>; <paramref name="Family"/> and <paramref name="Version"/> refer to it.</param>
/// <param name="IsGuest">Whether the host is known to be a virtual machine.</param>
public sealed record SystemInfo(
    string HostName, long BootTime, int Processes, string Distribution, string Family, string Version, string KernelVersion, bool IsGuest);

/// <summary>A logical processor. Unknown values are empty or 0.</summary>
public sealed record ProcessorInfo(long Number)
{
    public string Vendor { get; init; } = "";

    public string Family { get; init; } = "";

    public string Model { get; init; } = "";

    public string ModelName { get; init; } = "";

    public long Stepping { get; init; }

    public string PhysicalId { get; init; } = "";

    public string CoreId { get; init; } = "";

    public double Megahertz { get; init; }

    public long CacheKibibytes { get; init; }

    public IReadOnlyList<string> Flags { get; init; } = [];

    public string Microcode { get; init; } = "";
}

/// <summary>The clock ticks that one processor has spent in each state since the host booted.</summary>
public readonly record struct CpuTimes(string Name, long User, long Kernel, long Idle, long IoWait, long Total)
{
    public long Busy => Total - Idle - IoWait;
}
