using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Consul.Fast.Daemon.Config.Origins;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Json;

namespace Consul.Fast.Daemon.Cli;

/// <summary>Prints the output of <c>agent -print-config</c>.</summary>
internal static class ConfigPrinter
{
    private static readonly JsonWriterOptions s_readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static void PrintText(IReadOnlyList<EffectiveSetting> settings, TextWriter output)
    {
        foreach ((string key, SourcedValue value, IReadOnlyList<SourcedValue> overridden) in settings)
        {
            output.WriteLine($"{key} = {Format(value)}");
            foreach (SourcedValue other in overridden) output.WriteLine($"  overrides {Format(other)}");
        }

        static string Format(SourcedValue value) =>
            $"{Encoding.UTF8.GetString(JsonBytes.Encode(json => WriteValue(json, value.Redacted), s_readable))}  # {value.Origin}";
    }

    public static void PrintJson(IReadOnlyList<EffectiveSetting> settings, TextWriter output)
    {
        List<object?> items =
        [
            .. settings.Select(static setting => new ConfigObject
            {
                ["Key"] = setting.Key,
                ["Value"] = setting.Value.Redacted,
                ["Source"] = setting.Value.Origin,
                ["Overrides"] = new List<object?>(
                    setting.Overridden.Select(static other => new ConfigObject { ["Value"] = other.Redacted, ["Source"] = other.Origin })),
            }),
        ];
        output.WriteLine(CliJson.Text(json => WriteValue(json, items)));
    }

    private static void WriteValue(Utf8JsonWriter json, object? value)
    {
        switch (value)
        {
            case null: json.WriteNullValue(); break;
            case bool flag: json.WriteBooleanValue(flag); break;
            case long number: json.WriteNumberValue(number); break;
            case double number when double.IsFinite(number): json.WriteNumberValue(number); break;
            case List<object?> items:
                json.WriteStartArray();
                foreach (object? item in items) WriteValue(json, item);
                json.WriteEndArray();
                break;
            case ConfigObject block:
                json.WriteStartObject();
                foreach ((string name, object? inner) in block.Pairs)
                {
                    json.WritePropertyName(name);
                    WriteValue(json, inner);
                }

                json.WriteEndObject();
                break;
            default: json.WriteStringValue(GoValueText.Format(value)); break;
        }
    }
}
