using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Consul.Fast.Daemon.Config.Entries;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Decodes the body of <c>PUT /v1/config</c>, and other bodies that use the same lenient decoding.</summary>
internal static class ConfigEntryInput
{
    /// <summary>Far deeper than any real config entry, but shallow enough to avoid a stack overflow.</summary>
    private const int MaxDepth = 256;

    public static bool TryRead(ReadOnlyMemory<byte> body, [NotNullWhen(true)] out IConfigEntry? entry, out string error)
    {
        entry = null;
        return TryReadObject(body, out ConfigObject? written, out error)
            && EntryDecoder.TryDecode(written, EntryAuthor.Program, out entry, out error);
    }

    /// <summary>Decodes a body that consists of one JSON object. <c>null</c> is treated as an empty object.</summary>
    public static bool TryReadObject(ReadOnlyMemory<byte> body, [NotNullWhen(true)] out ConfigObject? written, out string error)
    {
        written = null;
        if (!JsonInput.TryParse(body, out JsonElement root, out error)) return false;
        bool isShallow = TryConvert(root, MaxDepth, out object? value);
        written = value as ConfigObject ?? (value is null ? new ConfigObject() : null);
        if (!isShallow) error = $"nested more than {MaxDepth} levels deep";
        else if (written is null) error = $"'' expected a map, got '{GoValueText.GetKind(value!)}'";
        return error.Length == 0;
    }

    private static bool TryConvert(JsonElement element, int levels, out object? value)
    {
        value = null;
        if (levels == 0) return false;
        switch (element.ValueKind)
        {
            case JsonValueKind.Object:
                var map = new ConfigObject();
                foreach (JsonProperty property in element.EnumerateObject())
                {
                    if (!TryConvert(property.Value, levels - 1, out object? item)) return false;
                    map[property.Name] = item;
                }

                value = map;
                return true;
            case JsonValueKind.Array:
                var list = new List<object?>(element.GetArrayLength());
                foreach (JsonElement each in element.EnumerateArray())
                {
                    if (!TryConvert(each, levels - 1, out object? item)) return false;
                    list.Add(item);
                }

                value = list;
                return true;
            default:
                value = element.ValueKind switch
                {
                    JsonValueKind.String => element.GetString(),
                    JsonValueKind.Number => element.GetDouble(),
                    JsonValueKind.True => true,
                    JsonValueKind.False => false,
                    _ => null,
                };
                return true;
        }
    }
}
