using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.IO.Enumeration;
using System.Runtime.InteropServices;
using System.Text;

namespace Consul.Fast.Daemon.Telemetry.Metrics;

/// <summary>
/// The standard Prometheus process metrics, and the Go runtime metrics that have a .NET equivalent. Values are read on demand. A value that
/// cannot be read, for example because file descriptors are exhausted, is NaN.
/// </summary>
internal static partial class ProcessFigures
{
    private const string Descriptors = "/proc/self/fd";
    private const string Threads = "/proc/self/task";
    private const string Limits = "/proc/self/limits";

    public static void Append(StringBuilder text)
    {
        GCMemoryInfo heap = GC.GetGCMemoryInfo();
        Append(text, "go_gc_duration_seconds", "GC pause duration in seconds", "summary");
        AppendValue(text, "go_gc_duration_seconds_sum", GC.GetTotalPauseDuration().TotalSeconds);
        AppendValue(text, "go_gc_duration_seconds_count", GC.CollectionCount(0));
        Gauge(text, "go_goroutines", "Thread pool threads plus queued work items", WorkCount());
        Gauge(text, "go_memstats_alloc_bytes", "Bytes allocated to heap objects", GC.GetTotalMemory(false));
        Counter(text, "go_memstats_alloc_bytes_total", "Total bytes allocated since startup", GC.GetTotalAllocatedBytes());
        Gauge(text, "go_memstats_heap_alloc_bytes", "Bytes allocated to heap objects", GC.GetTotalMemory(false));
        Gauge(text, "go_memstats_heap_idle_bytes", "Committed heap bytes not in use", heap.TotalCommittedBytes - heap.HeapSizeBytes);
        Gauge(text, "go_memstats_heap_inuse_bytes", "Heap bytes in use, including fragmentation", heap.HeapSizeBytes);
        Gauge(text, "go_memstats_heap_sys_bytes", "Committed heap bytes", heap.TotalCommittedBytes);
        Gauge(text, "go_memstats_sys_bytes", "Working set of the process in bytes", Environment.WorkingSet);
        Gauge(text, "go_threads", "Number of OS threads", Count(Threads));
        Counter(text, "process_cpu_seconds_total", "CPU time in seconds", Environment.CpuUsage.TotalTime.TotalSeconds);
        Gauge(text, "process_max_fds", "Maximum number of open file descriptors", Limit("Max open files"));
        Gauge(text, "process_open_fds", "File descriptors in use", OpenDescriptors());
        Gauge(text, "process_resident_memory_bytes", "Bytes of memory in use", Environment.WorkingSet);
        Gauge(text, "process_start_time_seconds", "Process start time in seconds since 1970",
            OfProcess(static process => (process.StartTime.ToUniversalTime() - DateTime.UnixEpoch).TotalSeconds));
        Gauge(text, "process_virtual_memory_bytes", "Virtual memory size in bytes",
            OfProcess(static process => process.VirtualMemorySize64));
        Gauge(text, "process_virtual_memory_max_bytes", "Maximum virtual memory size in bytes; -1 if unlimited",
            Limit("Max address space"));
    }

    /// <summary>Returns the substitute for the goroutine count: thread pool threads plus queued work items.</summary>
    public static long WorkCount() => ThreadPool.ThreadCount + ThreadPool.PendingWorkItemCount;

    /// <summary>
    /// Returns the number of open file descriptors. Linux 6.2 and later report it as the size of <c>/proc/self/fd</c>. The fallback,
    /// counting the entries, costs a call per descriptor and uses a descriptor itself.
    /// </summary>
    public static double OpenDescriptors() => SizeOf(Descriptors) is > 0 and var told ? told : Count(Descriptors) - 1;

    private static void Gauge(StringBuilder text, string name, string help, double value) => Append(text, name, help, "gauge", value);

    private static void Counter(StringBuilder text, string name, string help, double value) => Append(text, name, help, "counter", value);

    private static void Append(StringBuilder text, string name, string help, string type, double? value = null)
    {
        PrometheusText.AppendHead(text, name, help, type);
        if (value is { } number) AppendValue(text, name, number);
    }

    private static void AppendValue(StringBuilder text, string name, double value) =>
        text.Append(name).Append(' ').Append(PrometheusText.Number(value)).Append('\n');

    /// <summary>Counts a directory's entries without allocating a string for each.</summary>
    private static double Count(string folder) => Read(() =>
        new FileSystemEnumerable<byte>(folder, static (ref FileSystemEntry _) => 0, new EnumerationOptions { AttributesToSkip = 0 })
            .LongCount());

    /// <summary>Returns a directory's size, or 0 if the OS does not report it.</summary>
    private static long SizeOf(string folder)
    {
        const uint SizeWanted = 0x200;
        const int SizeField = 5;
        Span<long> status = stackalloc long[32];
        return Status(0, folder, 0, SizeWanted, status) == 0 ? status[SizeField] : 0;
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Status(int directory, string path, int flags, uint wanted, Span<long> status);

    /// <summary>Returns a soft resource limit, or -1 if it is unlimited.</summary>
    private static double Limit(string row) => Read(() =>
    {
        string line = File.ReadLines(Limits).First(line => line.StartsWith(row, StringComparison.Ordinal));
        string soft = line[row.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0];
        return long.TryParse(soft, NumberStyles.None, CultureInfo.InvariantCulture, out long limit) ? limit : -1;
    });

    private static double OfProcess(Func<Process, double> figure) => Read(() =>
    {
        using Process process = Process.GetCurrentProcess();
        return figure(process);
    });

    private static double Read(Func<double> figure)
    {
        try
        {
            return figure();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or Win32Exception or InvalidOperationException)
        {
            return double.NaN;
        }
    }
}
