using System.Globalization;
using System.Text.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Login.Jwt;

/// <summary>Extracts the claims that binding rules can use from a token.</summary>
internal static class ClaimMapping
{
    /// <summary>Applies the claim mappings. On failure, returns null and sets the error message.</summary>
    public static LoginIdentity? Apply(JwtSettings settings, JsonElement claims, out string error)
    {
        error = "";
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach ((string source, string target) in settings.Values)
        {
            if (Find(claims, source) is not { } claim) continue;
            if (GetText(claim) is { } text)
            {
                values[target] = text;
                continue;
            }

            error = $"error converting claim '{source}' to string from unknown type {GetType(claim)}";
            return null;
        }

        var lists = new Dictionary<string, IReadOnlyList<string>?>(StringComparer.Ordinal);
        foreach ((string source, string target) in settings.Lists)
        {
            if (Find(claims, source) is not { } claim) continue;
            if (GetTexts(claim, source, out error) is not { } list) return null;
            lists[target] = list;
        }

        return new LoginIdentity
        {
            Values = SortedMap<string>.Create(values),
            Lists = SortedMap<IReadOnlyList<string>?>.Create(lists),
            Variables = SortedMap<string>.Create(settings.Values.Select(static pair => pair.Value).Distinct()
                .Select(name => KeyValuePair.Create("value." + name, values.GetValueOrDefault(name, "")))),
        };
    }

    /// <summary>
    /// Finds a claim by name, or by JSON pointer if the source starts with a slash. Returns null if the claim is missing.
    /// </summary>
    private static JsonElement? Find(JsonElement claims, string source)
    {
        JsonElement found = claims;
        foreach (string step in source.StartsWith('/') ? source[1..].Split('/').Select(Unescape) : [source])
        {
            if (found.ValueKind == JsonValueKind.Object && found.TryGetProperty(step, out JsonElement part)) found = part;
            else if (found.ValueKind == JsonValueKind.Array && TryIndex(found, step, out int index)) found = found[index];
            else return null;
        }

        return found.ValueKind == JsonValueKind.Null ? null : found;
    }

    private static bool TryIndex(JsonElement list, string step, out int index) =>
        int.TryParse(step, NumberStyles.None, CultureInfo.InvariantCulture, out index) && index < list.GetArrayLength();

    private static string Unescape(string step) =>
        step.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal);

    private static List<string>? GetTexts(JsonElement claim, string source, out string error)
    {
        error = "";
        if (claim.ValueKind == JsonValueKind.Object)
        {
            error = $"{GoText.Quote(source)} list claim could not be converted to string list";
            return null;
        }

        var list = new List<string>();
        foreach (JsonElement item in claim.ValueKind == JsonValueKind.Array ? claim.EnumerateArray().AsEnumerable() : [claim])
        {
            if (GetText(item) is not { } text)
            {
                error = $"value {Show(item)} in {GoText.Quote(source)} list claim could not be parsed as string";
                return null;
            }

            if (text.Length > 0) list.Add(text);
        }

        return list;
    }

    /// <summary>Converts a scalar claim to a string, truncating numbers to integers. Returns null for other values.</summary>
    private static string? GetText(JsonElement claim) => claim.ValueKind switch
    {
        JsonValueKind.String => claim.GetString(),
        JsonValueKind.True => "true",
        JsonValueKind.False => "false",
        JsonValueKind.Number => ((long)claim.GetDouble()).ToString(CultureInfo.InvariantCulture),
        _ => null,
    };

    private static string GetType(JsonElement claim) =>
        claim.ValueKind == JsonValueKind.Array ? "[]interface {}" : "map[string]interface {}";

    /// <summary>Formats a value the way Consul's error messages do: <c>map[a:1]</c>, <c>[a b]</c>.</summary>
    private static string Show(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => $"map[{string.Join(' ', value.EnumerateObject().OrderBy(static pair => pair.Name, StringComparer.Ordinal)
            .Select(static pair => $"{pair.Name}:{Show(pair.Value)}"))}]",
        JsonValueKind.Array => $"[{string.Join(' ', value.EnumerateArray().Select(Show))}]",
        JsonValueKind.Null => "<nil>",
        JsonValueKind.Number => GoFloat.Format(value.GetDouble()),
        _ => GetText(value)!,
    };
}
