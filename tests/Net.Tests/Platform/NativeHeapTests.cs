using System.Runtime.InteropServices;
using Consul.Fast.Net.Platform.Linux;

namespace Consul.Fast.Net.Tests.Platform;

/// <summary>Each test runs in its own process, because the settings of <c>malloc</c> are global.</summary>
public sealed partial class NativeHeapTests
{
    private const int CompressorBytes = 340 * 1024;

    private static readonly byte[] s_content = new byte[CompressorBytes];

    [Fact]
    public Task Memory_of_a_compressor_stays_resident_until_the_next_trim() => OwnProcess.RunAsync(static () =>
    {
        var rounds = new (bool BeforeTrim, bool AfterTrim)[3];
        // Only the main thread's arena shrinks without a marker.
        var thread = new Thread(() =>
        {
            for (int i = 0; i < rounds.Length; i++) rounds[i] = UseAndTrim();
        });
        thread.Start();
        thread.Join();

        // In the first round, the runtime compiles methods, and allocates in the same arena.
        Assert.Equal([(true, false), (true, false)], rounds[1..]);
        return Task.CompletedTask;
    });

    /// <summary>Returns whether the last page of a freed block was resident.</summary>
    private static (bool BeforeTrim, bool AfterTrim) UseAndTrim()
    {
        NativeHeap.MarkArena();
        nint block = Marshal.AllocHGlobal(CompressorBytes);
        Marshal.Copy(s_content, 0, block, CompressorBytes);
        Marshal.FreeHGlobal(block);
        nint page = ((block + CompressorBytes) & -Environment.SystemPageSize) - Environment.SystemPageSize;
        bool beforeTrim = IsResident(page);
        NativeHeap.Trim();
        return (beforeTrim, IsResident(page));
    }

    /// <summary>The call fails for a page that is no longer mapped.</summary>
    private static bool IsResident(nint page) => GetResidency(page, 1, out byte state) == 0 && (state & 1) != 0;

    [LibraryImport("libc", EntryPoint = "mincore")]
    private static partial int GetResidency(nint start, nuint length, out byte state);
}
