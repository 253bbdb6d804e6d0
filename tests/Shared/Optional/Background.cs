using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Consul.Fast.Tests;

/// <summary>Lets the tests of a project that only computes take no processor time from those beside it, which have deadlines.</summary>
internal static partial class Background
{
    private const int LowestPriority = 19;

    /// <summary>Each thread has a priority of its own, and passes it on to those that it starts.</summary>
    [ModuleInitializer]
    public static void StepBack()
    {
        foreach (string thread in Directory.GetDirectories("/proc/self/task"))
            _ = SetPriority(0, int.Parse(Path.GetFileName(thread), CultureInfo.InvariantCulture), LowestPriority);
    }

    [LibraryImport("libc", EntryPoint = "setpriority")]
    private static partial int SetPriority(int kind, int thread, int priority);
}
