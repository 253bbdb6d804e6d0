using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Transport;

/// <summary>The file descriptors of a process, from the system.</summary>
internal interface IDescriptorTable
{
    /// <summary>Descriptors have numbers below this; it may be changed from outside at any time.</summary>
    int Limit { get; }

    /// <summary>The number that the next descriptor gets, always the lowest that is free; negative when there is none.</summary>
    int NextFree();
}

/// <summary>The table of this process on Linux. Elsewhere it counts as endless.</summary>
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
        // The cheapest thing that has a descriptor.
        int number = Epoll.CreateEvent(0, CloseOnExec);
        if (number >= 0) _ = CloseDescriptor(number);
        return number;
    }

    /// <summary>Raises the soft limit to the hard one, as far as this process may go by itself.</summary>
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
