using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Consul.Fast.Tests;

/// <summary>
/// Lowers the priority of a CPU-bound test project so that it does not starve timing-sensitive tests running in parallel.
/// </summary>
internal static partial class Background
{
    private const int LowestPriority = 19;

    /// <summary>Lowers the priority of every thread. Priority is per thread, and new threads inherit it from their creator.</summary>
    [ModuleInitializer]
    public static void StepBack()
    {
        foreach (string thread in Directory.GetDirectories("/proc/self/task"))
            _ = SetPriority(0, int.Parse(Path.GetFileName(thread), CultureInfo.InvariantCulture), LowestPriority);
    }

    [LibraryImport("libc", EntryPoint = "setpriority")]
    private static partial int SetPriority(int kind, int thread, int priority);
}
