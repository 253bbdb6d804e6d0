using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Transport;

/// <summary>The OS file descriptor table of a process.</summary>
internal interface IDescriptorTable
{
    /// <summary>The exclusive upper bound on descriptor numbers. It can be changed externally at any time.</summary>
    int Limit { get; }

    /// <summary>Returns the lowest free descriptor number, which the OS assigns next, or a negative number if none is free.</summary>
    int NextFree();
}

/// <summary>This process's descriptor table on Linux. On other platforms it is treated as unlimited.</summary>
internal sealed partial class DescriptorTable : IDescriptorTable
{
    private const int OpenFilesResource = 7;
    private const int CloseOnExec = 0x80000;

    public int Limit => OperatingSystem.IsLinux() && GetLimit(OpenFilesResource, out ResourceLimit limit) == 0
        ? (int)Math.Min(limit.Soft, int.MaxValue)
        : int.MaxValue;

    public int NextFree()
    {
        if (!OperatingSystem.IsLinux()) return 0;
        // An eventfd is the cheapest way to allocate a descriptor.
        int number = Epoll.CreateEvent(0, CloseOnExec);
        if (number >= 0) _ = CloseDescriptor(number);
        return number;
    }

    /// <summary>Raises the soft limit to the hard limit, the most that an unprivileged process may set.</summary>
    public static void Raise()
    {
        if (!OperatingSystem.IsLinux() || GetLimit(OpenFilesResource, out ResourceLimit limit) != 0 || limit.Soft == limit.Hard) return;
        limit.Soft = limit.Hard;
        _ = SetLimit(OpenFilesResource, limit);
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out ResourceLimit limit);

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    private static partial int SetLimit(int resource, in ResourceLimit limit);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int CloseDescriptor(int number);

    private struct ResourceLimit
    {
        public ulong Soft;
        public ulong Hard;
    }
}
