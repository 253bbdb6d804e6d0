using System.Text.Json;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Writes host information from the operating system, with the fields that Consul's tools expect. Performs file I/O.</summary>
internal static class HostInfoJson
{
    public static void Write(Utf8JsonWriter writer)
    {
        var errors = new List<string>();
        writer.WriteStartObject();
        WritePart(writer, "Memory", HostMemory.Read, errors);
        WritePart(writer, "CPU", HostProcessors.Read, errors);
        WritePart(writer, "Host", HostPlatform.Read, errors);
        WritePart(writer, "Disk", HostDisk.Read, errors);
        writer.WriteNumber("CollectionTime", (DateTime.UtcNow - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick);
        if (errors.Count == 0)
        {
            writer.WriteNull("Errors");
        }
        else
        {
            writer.WriteStartArray("Errors");
            foreach (string error in errors) writer.WriteStringValue(error);
            writer.WriteEndArray();
        }

        writer.WriteEndObject();
    }

    /// <summary>Writes one section, or null if its data cannot be read.</summary>
    private static void WritePart(Utf8JsonWriter writer, string name, Func<Action<Utf8JsonWriter>> read, List<string> errors)
    {
        writer.WritePropertyName(name);
        try
        {
            read()(writer);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            errors.Add(ex.Message);
            writer.WriteNullValue();
        }
    }
}
