using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace Consul.Fast.Storage.Tables;

/// <summary>Issues CPU prefetch hints for memory that will be read soon.</summary>
internal static class ProcessorCache
{
    private const int LineBytes = 64;

    public static bool CanPrefetch => Sse.IsSupported;

    /// <summary>
    /// Prefetches the first cache lines of an object. This is only a hint, so a null reference or an object moved by the GC is harmless.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static unsafe void Prefetch(object? instance, int lines)
    {
        if (!CanPrefetch) return;
        byte* start = (byte*)Unsafe.As<object?, nint>(ref instance);
        for (int line = 0; line < lines; line++) Sse.Prefetch0(start + (line * LineBytes));
    }
}
