using System.Text.Json;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Reports the host's memory usage.</summary>
internal static class HostMemory
{
    /// <summary>
    /// Maps JSON fields, reported in bytes, to their <c>/proc/meminfo</c> names; <c>null</c> for fields that Linux does not provide.
    /// </summary>
    private static readonly (string Member, string? Kernel)[] s_members =
    [
        ("free", "MemFree"), ("active", "Active"), ("inactive", "Inactive"), ("wired", null), ("laundry", null), ("buffers", "Buffers"),
        ("cached", "Cached"), ("writeBack", "Writeback"), ("dirty", "Dirty"), ("writeBackTmp", "WritebackTmp"), ("shared", "Shmem"),
        ("slab", "Slab"), ("sreclaimable", "SReclaimable"), ("sunreclaim", "SUnreclaim"), ("pageTables", "PageTables"),
        ("swapCached", "SwapCached"), ("commitLimit", "CommitLimit"), ("committedAS", "Committed_AS"), ("highTotal", "HighTotal"),
        ("highFree", "HighFree"), ("lowTotal", "LowTotal"), ("lowFree", "LowFree"), ("swapTotal", "SwapTotal"), ("swapFree", "SwapFree"),
        ("mapped", "Mapped"), ("vmallocTotal", "VmallocTotal"), ("vmallocUsed", "VmallocUsed"), ("vmallocChunk", "VmallocChunk"),
        ("hugePagesTotal", "HugePages_Total"), ("hugePagesFree", "HugePages_Free"), ("hugePageSize", "Hugepagesize"),
    ];

    public static Action<Utf8JsonWriter> Read()
    {
        Usage usage = Measure();
        return writer => Write(writer, usage);
    }

    /// <exception cref="IOException">The kernel's statistics cannot be read.</exception>
    public static Usage Measure() => new(CurrentPlatform.Host.ReadMemory());

    private static void Write(Utf8JsonWriter writer, Usage usage)
    {
        writer.WriteStartObject();
        writer.WriteNumber("total", usage.Total);
        writer.WriteNumber("available", usage.Available);
        writer.WriteNumber("used", usage.Used);
        writer.WriteNumber("usedPercent", usage.UsedPercent);
        foreach ((string member, string? kernel) in s_members) writer.WriteNumber(member, kernel is null ? 0 : usage[kernel]);
        writer.WriteEndObject();
    }

    /// <summary>The values of <c>/proc/meminfo</c>, in bytes.</summary>
    internal sealed class Usage(IReadOnlyDictionary<string, long> values)
    {
        public long Total => this["MemTotal"];

        public long Available => this["MemAvailable"];

        public long Free => this["MemFree"];

        public long Used => Total - Free - this["Buffers"] - this["Cached"];

        public double UsedPercent => Total == 0 ? 0 : 100.0 * Used / Total;

        public long this[string name] => values.GetValueOrDefault(name);
    }
}
