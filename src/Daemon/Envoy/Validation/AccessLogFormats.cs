using System.Text.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Validation;

/// <summary>Finds the access log formats that Envoy rejects.</summary>
internal static class AccessLogFormats
{
    /// <summary>Each level of JSON takes three of the 100 levels that protobuf parsers allow.</summary>
    private const int DepthMax = 16;

    public static IEnumerable<string> FindProblems(AccessLogsConfig? config)
    {
        if (config is not { JsonFormat.Length: > 0 }) return CheckText(config?.TextFormat ?? "");
        try
        {
            var format = JsonElement.Parse(config.JsonFormat, new() { AllowDuplicateProperties = false, MaxDepth = DepthMax });
            return format.ValueKind == JsonValueKind.Object
                ? [.. FindTexts(format).SelectMany(CheckText)] : ["JSONFormat is not an object"];
        }
        // A string with an unpaired surrogate causes an InvalidOperationException when it is read.
        catch (Exception ex) when (ex is JsonException or InvalidOperationException)
        {
            return [$"JSONFormat is invalid: {ex.Message}"];
        }
    }

    private static IEnumerable<string> CheckText(string format) =>
        FormatStrings.FindProblems(format).Select(problem => $"the format {GoText.Quote(format)} {problem}");

    private static IEnumerable<string> FindTexts(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject().SelectMany(static member => FindTexts(member.Value)),
        JsonValueKind.Array => value.EnumerateArray().SelectMany(FindTexts),
        JsonValueKind.String => [value.GetString()!],
        _ => [],
    };
}
