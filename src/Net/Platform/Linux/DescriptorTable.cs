using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>This process's descriptor table.</summary>
internal sealed partial class DescriptorTable : IDescriptorTable
{
    private const int OpenFilesResource = 7;
    private const int CloseOnExec = 0x80000;

    public int Limit => GetLimit(OpenFilesResource, out ResourceLimit limit) == 0
        ? (int)Math.Min(limit.Soft, int.MaxValue)
        : int.MaxValue;

    public int NextFree()
    {
        // An eventfd is the cheapest way to allocate a descriptor.
        int number = Epoll.CreateEvent(0, CloseOnExec);
        if (number >= 0) _ = CloseDescriptor(number);
        return number;
    }

    /// <summary>Raises the soft limit to the hard limit, the most that an unprivileged process may set.</summary>
    public static void Raise()
    {
        if (GetLimit(OpenFilesResource, out ResourceLimit limit) != 0 || limit.Soft == limit.Hard) return;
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
