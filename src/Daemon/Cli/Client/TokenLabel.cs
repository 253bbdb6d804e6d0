using System.Globalization;
using System.Text.Json;

namespace Consul.Fast.Daemon.Cli.Client;

/// <summary>Names a token in a table.</summary>
internal static class TokenLabel
{
    private const int DescriptionLengthMax = 40;

    /// <summary>Returns one of a row's fields, or a dash if it is empty.</summary>
    /// <param name="isTerminal">Whether to add the row's <c>TokenDescription</c>. Its spaces would shift the columns for a script.</param>
    public static string Format(JsonElement row, string field, bool isTerminal)
    {
        string name = row.Text(field) is { Length: > 0 } text ? text : "-";
        var description = new StringInfo(isTerminal ? row.Text("TokenDescription") : "");
        return description.LengthInTextElements switch
        {
            0 => name,
            <= DescriptionLengthMax => $"{name} ({description.String})",
            _ => $"{name} ({description.SubstringByTextElements(0, DescriptionLengthMax)}...)",
        };
    }
}
