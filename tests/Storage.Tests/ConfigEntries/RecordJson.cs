using System.Collections;
using System.Reflection;
using System.Text.Json.Nodes;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tests.ConfigEntries;

/// <summary>Formats discovery chain records as Consul's JSON: empty fields are omitted and durations are strings.</summary>
internal static class RecordJson
{
    /// <summary>Objects that are included even when empty.</summary>
    private static readonly string[] Always = ["MeshGateway", "Subset"];

    public static JsonNode? Format(object? value)
    {
        switch (value)
        {
            case null or "" or false or 0L or 0ul or 0f:
                return null;
            case string text:
                return text;
            case bool flag:
                return flag;
            case long number:
                return number;
            case ulong number:
                return number;
            case float number:
                // Keep the float's own decimal form instead of widening it to a double.
                return JsonNode.Parse(number.ToString("R"));
            case IEnumerable items when items.GetType().Name == typeof(SortedMap<>).Name:
                return ForMap(items);
            case IEnumerable items:
                return new JsonArray([.. items.Cast<object?>().Select(Format)]);
            default:
                return ForRecord(value);
        }
    }

    private static JsonObject ForMap(IEnumerable pairs)
    {
        var map = new JsonObject();
        foreach (object pair in pairs)
            map.Add(
                (string)pair.GetType().GetProperty("Key")!.GetValue(pair)!, Format(pair.GetType().GetProperty("Value")!.GetValue(pair)));
        return map;
    }

    private static JsonObject ForRecord(object record)
    {
        var fields = new JsonObject();
        foreach (PropertyInfo property in record.GetType().GetProperties().Where(static p => p.SetMethod is not null))
        {
            string key = property.GetCustomAttribute<FieldAttribute>()?.Name ?? property.Name;
            object? value = property.GetValue(record);
            bool isDuration = property.Name.EndsWith("Ns", StringComparison.Ordinal) && value is not 0L;
            JsonNode? shown = isDuration ? $"{(long)value! / 1_000_000_000}s" : Format(value);
            if (shown is not null && (shown is not JsonObject { Count: 0 } || Always.Contains(key))) fields.Add(key, shown);
        }

        return fields;
    }
}
