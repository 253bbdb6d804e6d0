using System.Text.Json;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Reports the host's CPUs, with one entry per logical processor.</summary>
internal static class HostProcessors
{
    public static Action<Utf8JsonWriter> Read()
    {
        IReadOnlyList<ProcessorInfo> processors = CurrentPlatform.Host.ReadProcessors();
        return writer =>
        {
            writer.WriteStartArray();
            foreach (ProcessorInfo processor in processors) Write(writer, processor);
            writer.WriteEndArray();
        };
    }

    private static void Write(Utf8JsonWriter writer, ProcessorInfo processor)
    {
        writer.WriteStartObject();
        writer.WriteNumber("cpu", processor.Number);
        writer.WriteString("vendorId", processor.Vendor);
        writer.WriteString("family", processor.Family);
        writer.WriteString("model", processor.Model);
        writer.WriteNumber("stepping", processor.Stepping);
        writer.WriteString("physicalId", processor.PhysicalId);
        writer.WriteString("coreId", processor.CoreId);
        writer.WriteNumber("cores", 1);
        writer.WriteString("modelName", processor.ModelName);
        writer.WriteNumber("mhz", processor.Megahertz);
        writer.WriteNumber("cacheSize", processor.CacheKibibytes);
        writer.WriteStartArray("flags");
        foreach (string flag in processor.Flags) writer.WriteStringValue(flag);
        writer.WriteEndArray();
        writer.WriteString("microcode", processor.Microcode);
        writer.WriteEndObject();
    }
}
