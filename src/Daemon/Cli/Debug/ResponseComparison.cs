using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Debug;

/// <summary>
/// Diffs two API responses from a client's perspective. Rows are matched by their identifying fields regardless of order, and a field
/// missing on one side is reported as a difference.
/// </summary>
internal static class ResponseComparison
{
    /// <summary>The fields that identify a row, most specific first.</summary>
    private static readonly string[] s_names =
        ["AccessorID", "Key", "CheckID", "ServiceID", "ID", "Kind", "Name", "Node", "Service", "Datacenter"];

    private const int ShownText = 60;

    public static IEnumerable<string> Find(JsonElement first, JsonElement second, ComparisonRules rules, string one, string two) =>
        Compare(first, second, "", isSecret: false, rules, one, two);

    private static IEnumerable<string> Compare(
        JsonElement first, JsonElement second, string path, bool isSecret, ComparisonRules rules, string one, string two)
    {
        if (first.ValueKind == JsonValueKind.Array && second.ValueKind == JsonValueKind.Array)
            return CompareRows(first, second, path, isSecret, rules, one, two);
        if (first.ValueKind == JsonValueKind.Object && second.ValueKind == JsonValueKind.Object)
            return CompareMembers(first, second, path, isSecret, rules, one, two);
        if (JsonElement.DeepEquals(first, second)) return [];
        string subject = path.Length > 0 ? path + " is " : "";
        return [isSecret ? $"{path} is not the same" : $"{subject}{Show(first)} at {one}, {Show(second)} at {two}"];
    }

    private static IEnumerable<string> CompareMembers(
        JsonElement first, JsonElement second, string path, bool isSecret, ComparisonRules rules, string one, string two)
    {
        string[] names = [.. first.EnumerateObject().Concat(second.EnumerateObject()).Select(static member => member.Name).Distinct()];
        foreach (string name in names.Where(rules.CountsField))
        {
            string inner = path.Length == 0 ? name : $"{path}.{name}";
            bool hasOne = first.TryGetProperty(name, out JsonElement before), hasTwo = second.TryGetProperty(name, out JsonElement after);
            if (hasOne != hasTwo)
            {
                yield return $"{inner}: only at {(hasOne ? one : two)}";
                continue;
            }

            foreach (string difference in Compare(before, after, inner, isSecret || ComparisonRules.IsSecret(name), rules, one, two))
                yield return difference;
        }
    }

    private static IEnumerable<string> CompareRows(
        JsonElement first, JsonElement second, string path, bool isSecret, ComparisonRules rules, string one, string two)
    {
        Dictionary<string, JsonElement> before = Rows(first, rules), after = Rows(second, rules);
        foreach (string name in before.Keys.Union(after.Keys).Order(StringComparer.Ordinal))
        {
            string inner = $"{path}[{name}]";
            if (!before.TryGetValue(name, out JsonElement left) || !after.TryGetValue(name, out JsonElement right))
            {
                yield return $"{inner}: only at {(before.ContainsKey(name) ? one : two)}";
                continue;
            }

            foreach (string difference in Compare(left, right, inner, isSecret, rules, one, two)) yield return difference;
        }
    }

    /// <summary>Indexes rows by identity. Scalars are keyed by position, because their order is significant.</summary>
    private static Dictionary<string, JsonElement> Rows(JsonElement list, ComparisonRules rules)
    {
        var rows = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        int index = 0;
        foreach (JsonElement row in list.EnumerateArray())
        {
            string name = $"{index++}";
            if (row.ValueKind == JsonValueKind.Object)
            {
                if (!rules.CountsNode(GetNode(row))) continue;
                name = GetName(row);
                // Rows with the same identity are matched in order.
                for (int more = 2; rows.ContainsKey(name); more++) name = $"{GetName(row)} #{more}";
            }

            rows.Add(name, row);
        }

        return rows;
    }

    private static string GetName(JsonElement row)
    {
        // Health responses nest the node and service in separate objects.
        if (row.TryGetProperty("Service", out JsonElement service) && service.ValueKind == JsonValueKind.Object)
            return $"{GetNode(row)}/{service.Text("ID")}";
        string name = s_names.Select(member => Plain(row, member)).FirstOrDefault(static text => text.Length > 0, "");
        string node = GetNode(row);
        return node.Length == 0 || node == name ? name : $"{node}/{name}";
    }

    private static string GetNode(JsonElement row) => !row.TryGetProperty("Node", out JsonElement node) ? ""
        : node.ValueKind == JsonValueKind.Object ? Plain(node, "Node") : Plain(row, "Node");

    private static string Plain(JsonElement row, string name) =>
        row.TryGetProperty(name, out JsonElement value) && value.ValueKind == JsonValueKind.String ? value.GetString()! : "";

    private static string Show(JsonElement value)
    {
        string text = value.GetRawText();
        return text.Length <= ShownText ? text : text[..ShownText] + "…";
    }
}
