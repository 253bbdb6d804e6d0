using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Buffers;

/// <summary>Returns unused memory pages to the OS.</summary>
internal static unsafe partial class UnusedPages
{
    private const int DontNeed = 4;

    /// <summary>
    /// Releases the array's physical pages. The array stays usable, and reads as zeros or its old contents. The GC would free such an array
    /// only in a full collection, which an idle process may never run, and would then retain the memory.
    /// </summary>
    /// <param name="array">An array that is not in use.</param>
    public static void Release(byte[] array)
    {
        if (!OperatingSystem.IsLinux()) return;
        nuint page = (nuint)Environment.SystemPageSize;
        fixed (byte* first = array)
        {
            // Release only the pages that lie fully inside the array; the outer pages are shared with its header and adjacent objects.
            nuint start = ((nuint)first + page - 1) & ~(page - 1);
            nuint end = ((nuint)first + (nuint)array.Length) & ~(page - 1);
            if (start < end) Release(start, end);
        }
    }

    /// <summary>Calls <c>madvise(MADV_DONTNEED)</c>. A failure is harmless and is ignored.</summary>
    public static void Release(nuint start, nuint end) => _ = Advise((void*)start, end - start, DontNeed);

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(void* start, nuint length, int advice);
}
