using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Telemetry.Metrics;

/// <summary>
/// The standard Prometheus process metrics, and the Go runtime metrics that have a .NET equivalent. Values are read on demand. A value that
/// cannot be read, for example because file descriptors are exhausted, is NaN.
/// </summary>
internal static class ProcessMetrics
{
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
        Gauge(text, "go_threads", "Number of OS threads", Read(static () => CurrentPlatform.Host.CountThreads()));
        Counter(text, "process_cpu_seconds_total", "CPU time in seconds", Environment.CpuUsage.TotalTime.TotalSeconds);
        Gauge(text, "process_max_fds", "Maximum number of open file descriptors", Limit(ProcessLimit.OpenFiles));
        Gauge(text, "process_open_fds", "File descriptors in use", OpenDescriptors());
        Gauge(text, "process_resident_memory_bytes", "Bytes of memory in use", Environment.WorkingSet);
        Gauge(text, "process_start_time_seconds", "Process start time in seconds since 1970",
            ForProcess(static process => (process.StartTime.ToUniversalTime() - DateTime.UnixEpoch).TotalSeconds));
        Gauge(text, "process_virtual_memory_bytes", "Virtual memory size in bytes",
            ForProcess(static process => process.VirtualMemorySize64));
        Gauge(text, "process_virtual_memory_max_bytes", "Maximum virtual memory size in bytes; -1 if unlimited",
            Limit(ProcessLimit.AddressSpace));
    }

    /// <summary>Returns the substitute for the goroutine count: thread pool threads plus queued work items.</summary>
    public static long WorkCount() => ThreadPool.ThreadCount + ThreadPool.PendingWorkItemCount;

    public static double OpenDescriptors() => Read(static () => CurrentPlatform.Host.CountDescriptors());

    private static void Gauge(StringBuilder text, string name, string help, double value) => Append(text, name, help, "gauge", value);

    private static void Counter(StringBuilder text, string name, string help, double value) => Append(text, name, help, "counter", value);

    private static void Append(StringBuilder text, string name, string help, string type, double? value = null)
    {
        PrometheusText.AppendHead(text, name, help, type);
        if (value is { } number) AppendValue(text, name, number);
    }

    private static void AppendValue(StringBuilder text, string name, double value) =>
        text.Append(name).Append(' ').Append(PrometheusText.Number(value)).Append('\n');

    private static double Limit(ProcessLimit limit) => Read(() => CurrentPlatform.Host.ReadLimit(limit) ?? double.NaN);

    private static double ForProcess(Func<Process, double> figure) => Read(() =>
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
