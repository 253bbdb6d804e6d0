using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>Helpers for the three standard file descriptors.</summary>
internal static partial class StandardStreams
{
    private const int Output = 1;
    private const int Last = 2;
    private const int ReadAndWrite = 2;

    /// <summary>POLLERR, which <c>poll</c> reports for a pipe whose read end is closed.</summary>
    private const short Broken = 8;

    /// <summary>
    /// Opens <c>/dev/null</c> on any standard descriptor that the parent closed. Must be called before anything else is opened. Uses libc
    /// directly, because the .NET file APIs open additional descriptors on first use.
    /// </summary>
    public static void ReplaceClosed()
    {
        int descriptor;
        // open always returns the lowest unused descriptor.
        do descriptor = Open("/dev/null", ReadAndWrite);
        while (descriptor is >= 0 and <= Last);
        if (descriptor > Last) _ = Close(descriptor);
    }

    /// <summary>Returns false if standard output is a pipe that its reader has closed, as <c>head</c> does.</summary>
    public static unsafe bool IsOutputRead()
    {
        var output = new PollDescriptor { Descriptor = Output };
        return Poll(&output, 1, 0) <= 0 || (output.Found & Broken) == 0;
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int descriptor);

    [LibraryImport("libc", EntryPoint = "poll")]
    private static unsafe partial int Poll(PollDescriptor* descriptors, nuint count, int timeout);

    private struct PollDescriptor
    {
        public int Descriptor;
        public short Wanted;
        public short Found;
    }
}
