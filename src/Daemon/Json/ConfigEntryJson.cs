using System.Buffers;
using System.Text.Json;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Json;

/// <summary>Encodes config entries of any kind in the HTTP API's format.</summary>
internal static class ConfigEntryJson
{
    public static void Write(Utf8JsonWriter writer, IConfigEntry entry)
    {
        // Consul stores these two kinds without the Kind field.
        if (entry is MeshConfigEntry mesh) RecordJson.Write(writer, new MeshEntry { Entry = mesh });
        else if (entry is ExportedServicesConfigEntry exports) RecordJson.Write(writer, exports with { Kind = entry.EntryKind });
        else RecordJson.WriteConfigEntry(writer, entry);
    }

    public static byte[] Encode(IConfigEntry entry)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, JsonLayout.Compact)) Write(writer, entry);
        return buffer.WrittenSpan.ToArray();
    }
}
