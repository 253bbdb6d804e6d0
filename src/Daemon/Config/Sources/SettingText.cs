using System.Globalization;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>
/// The value syntax of variables and <c>-set</c>. Lists are comma-separated, and string maps are <c>key:value,key:value</c>. Lists, maps
/// and blocks may be JSON.
/// </summary>
internal static partial class SettingText
{
    /// <summary>Removes the line ending and the enclosing quotes that some readers of env files leave in a value.</summary>
    public static string Unwrap(string text)
    {
        text = text.TrimEnd('\r', '\n');
        return text is [('"' or '\'') and var quote, _, ..] && text.IndexOf(quote, 1) == text.Length - 1 ? text[1..^1] : text;
    }

    /// <summary>Removes the comments that some readers of env files leave in a value. One starts with a word's <c>#</c>.</summary>
    public static string RemoveComments(string text) => QuotedOrComment().Replace(text, "${quoted}");

    public static string[] SplitList(string text) =>
        text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns the value as a file would have it, not yet decoded.</summary>
    /// <param name="isFromFile">Keeps the text out of errors, because the file may hold a secret.</param>
    /// <exception cref="FormatException">The text is invalid for the setting.</exception>
    public static object? Parse(string text, SettingPath path, bool isFromFile)
    {
        switch (path.Type)
        {
            case KeyType.String or KeyType.Duration: return text;
            case KeyType.Bool when FlagParsers.TryParseBool(text, out bool flag): return flag;
            case KeyType.Int or KeyType.UInt when long.TryParse(
                text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number):
                return number;
            case KeyType.Float when double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number):
                return number;
            case KeyType.Bool: throw new FormatException($"{DescribeInvalid(text, isFromFile)}; use true or false");
            case KeyType.Int or KeyType.UInt or KeyType.Float:
                throw new FormatException(DescribeInvalid(text, isFromFile));
        }

        if (IsJson(text.TrimStart())) return ParseJson(text);
        if (path.Type == KeyType.StringList) return new List<object?>(path.Node.Key.IsWordList ? SplitWords(text) : SplitList(text));
        if (path.Type != KeyType.StringMap) throw new FormatException("a JSON object or array is expected");
        var map = new ConfigObject();
        foreach (string[] pair in SplitList(text).Select(static pair => pair.Split(':', 2)))
        {
            // A lone secret would become an entry name, which messages show.
            if (pair.Length == 1 && path.Node.IsSecret) throw new FormatException("name:value is expected");
            map[pair[0]] = pair.Length == 1 ? "" : pair[1];
        }

        return map;
    }

    public static string DescribeInvalid(string text, bool isFromFile) =>
        isFromFile ? "invalid value in the file" : $"invalid value \"{text}\"";

    /// <summary>An address template and an IPv6 address with a port start like JSON.</summary>
    public static bool IsJson(string text) => text switch
    {
        ['{', '{', ..] => false,
        ['[', .. var rest] => !(rest.Split(']')[0] is var host && host.Contains(':', StringComparison.Ordinal)
            && IPAddress.TryParse(host, out _)),
        _ => text.StartsWith('{'),
    };

    /// <summary>Also splits at white space, except in cloud auto-join entries and templates.</summary>
    private static IEnumerable<string> SplitWords(string text) => SplitList(text)
        .SelectMany(static item => Secrets.HasJoinSettings(item) || item.Contains("{{", StringComparison.Ordinal)
            ? [item] : item.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
        .Select(Unwrap);

    private static object? ParseJson(string text)
    {
        // Validate the value before wrapping it, so that error positions refer to the original text.
        byte[] value = Encoding.UTF8.GetBytes(text);
        var scanner = new JsonScanner(value);
        if (scanner.ScanWhole() is { } problem) throw new FormatException(JsonSyntaxError.Describe(value, scanner, problem));
        byte[] wrapped = Encoding.UTF8.GetBytes($$"""{"value":{{text}}}""");
        return JsonText.TryParse(wrapped, finalCommas: false, out ConfigObject root, out string error)
            ? root["value"] : throw new FormatException(error);
    }

    [GeneratedRegex("""(?<quoted>"(?:[^"\\]|\\.)*"|'[^']*')|(?<=^|\s)#.*""")]
    private static partial Regex QuotedOrComment();
}
