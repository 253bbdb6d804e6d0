using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace Consul.Fast.Storage.Tables;

/// <summary>Asks the processor for memory that will be read soon, without waiting for it.</summary>
internal static class ProcessorCache
{
    private const int LineBytes = 64;

    public static bool CanPrefetch => Sse.IsSupported;

    /// <summary>The first lines of an object. Only a hint: neither null nor an object that moves meanwhile does harm.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static unsafe void Prefetch(object? instance, int lines)
    {
        if (!CanPrefetch) return;
        byte* start = (byte*)Unsafe.As<object?, nint>(ref instance);
        for (int line = 0; line < lines; line++) Sse.Prefetch0(start + (line * LineBytes));
    }
}
