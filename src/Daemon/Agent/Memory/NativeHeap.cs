using System.Runtime.InteropServices;

namespace Consul.Fast.Daemon.Agent.Memory;

/// <summary>The heap of glibc's allocator, which zlib and OpenSSL use.</summary>
internal static partial class NativeHeap
{
    /// <summary>Returns free pages to the OS. On its own, glibc returns only the free pages at the end of an arena.</summary>
    public static void Trim()
    {
        if (OperatingSystem.IsLinux()) _ = MallocTrim(0);
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int MallocTrim(nuint padding);
}
