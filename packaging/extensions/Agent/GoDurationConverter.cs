using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace Consul.Fast.Extensions;

/// <summary>Converts durations in the agent's notation, such as <c>1m30s</c>.</summary>
internal sealed partial class GoDurationConverter : JsonConverter<TimeSpan>
{
    public static string Format(TimeSpan duration) =>
        string.Create(CultureInfo.InvariantCulture, $"{(decimal)duration.Ticks / TimeSpan.TicksPerSecond}s");

    public override TimeSpan Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        Match match = Duration().Match(reader.GetString() ?? "");
        if (!match.Success) throw new JsonException("The duration is invalid.");
        decimal ticks = match.Groups["number"].Captures.Zip(match.Groups["unit"].Captures)
            .Sum(static part => decimal.Parse(part.First.Value, CultureInfo.InvariantCulture) * GetTicks(part.Second.Value));
        return TimeSpan.FromTicks((long)ticks);
    }

    public override void Write(Utf8JsonWriter writer, TimeSpan value, JsonSerializerOptions options) =>
        writer.WriteStringValue(Format(value));

    private static decimal GetTicks(string unit) => unit switch
    {
        "h" => TimeSpan.TicksPerHour,
        "m" => TimeSpan.TicksPerMinute,
        "s" => TimeSpan.TicksPerSecond,
        "ms" => TimeSpan.TicksPerMillisecond,
        "ns" => 1m / TimeSpan.NanosecondsPerTick,
        _ => TimeSpan.TicksPerMicrosecond,
    };

    [GeneratedRegex(@"^\+?(?:(?<number>[0-9]+(?:\.[0-9]*)?|\.[0-9]+)(?<unit>h|ms|m|s|ns|[uµμ]s))+$")]
    private static partial Regex Duration();
}
