using System.Globalization;
using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Buffers;

/// <summary>Gives pages of memory back to the system.</summary>
public static unsafe partial class UnusedPages
{
    private const int DontNeed = 4;

    /// <summary>
    /// Unmaps the unchanged pages of the program's own file. Most were needed by the start alone; the others come back from the page
    /// cache when they are used. Other files are left alone: their addresses may be something else's a moment later.
    /// </summary>
    /// <exception cref="IOException">The system does not list them.</exception>
    public static void ReleaseProgram()
    {
        (nuint Start, nuint End)? readOnly = null;
        foreach (string line in File.ReadAllLines("/proc/self/smaps"))
        {
            switch (line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            {
                case [var range, var rights, ..] when !range.EndsWith(':'):
                    bool isProgram = line.EndsWith($" {Environment.ProcessPath ?? "/"}", StringComparison.Ordinal);
                    readOnly = isProgram && rights is "r--p" or "r-xp" ? RangeOf(range) : null;
                    break;
                // The loader writes into some before it protects them: those exist nowhere else.
                case ["Anonymous:", "0", _] when readOnly is var (start, end):
                    _ = Advise((void*)start, end - start, DontNeed);
                    break;
            }
        }
    }

    /// <summary>
    /// Forgets what the array holds; it stays usable and reads as zero or as before. The collector frees an array of this size only with
    /// its next full run, which an idle process may never see, and keeps the memory then for its own use.
    /// </summary>
    /// <param name="array">A pinned array that is not in use.</param>
    internal static void Release(byte[] array)
    {
        if (!OperatingSystem.IsLinux()) return;
        nuint page = (nuint)Environment.SystemPageSize;
        // Only pages that are the array's alone: its head and its neighbours share the outer ones.
        nuint start = (nuint)Marshal.UnsafeAddrOfPinnedArrayElement(array, 0);
        nuint end = (start + (nuint)array.Length) & ~(page - 1);
        start = (start + page - 1) & ~(page - 1);
        // Advice: a kernel that does not take it leaves everything as it was.
        if (start < end) _ = Advise((void*)start, end - start, DontNeed);
    }

    private static (nuint Start, nuint End) RangeOf(string text)
    {
        nuint[] ends = [.. text.Split('-').Select(static end => nuint.Parse(end, NumberStyles.HexNumber, CultureInfo.InvariantCulture))];
        return (ends[0], ends[1]);
    }

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(void* start, nuint length, int advice);
}
