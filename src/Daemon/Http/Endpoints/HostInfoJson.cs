using System.Globalization;
using System.Text.Json;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Writes host information from the kernel, with the fields that Consul's tools expect. Performs file I/O.</summary>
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
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            errors.Add(fault.Message);
            writer.WriteNullValue();
        }
    }

    /// <summary>Parses the <c>name : value</c> lines of a <c>/proc</c> file.</summary>
    internal static IEnumerable<(string Name, string Value)> Lines(string path)
    {
        foreach (string line in File.ReadLines(path))
        {
            int colon = line.IndexOf(':', StringComparison.Ordinal);
            if (colon > 0) yield return (line[..colon].Trim(), line[(colon + 1)..].Trim());
        }
    }

    /// <summary>Parses the leading digits of a string. Returns 0 if there are none.</summary>
    internal static long Number(string text)
    {
        ReadOnlySpan<char> digits = text;
        int end = digits.IndexOfAnyExceptInRange('0', '9');
        if (end >= 0) digits = digits[..end];
        return long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : 0;
    }

    /// <summary>Returns the trimmed contents of a small file, or null if it is missing or unreadable.</summary>
    internal static string? Content(string path)
    {
        try
        {
            return File.ReadAllText(path).Trim();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
