using System.Text;
using System.Text.RegularExpressions;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Text;

/// <summary>Removes credentials from text that is logged or displayed.</summary>
internal static partial class Secrets
{
    public const string Hidden = "<hidden>";

    /// <summary>A regular expression for a UUID.</summary>
    public const string UuidPattern = "[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}";

    private static readonly string[] s_secretParts =
        ["token", "secret", "password", "passwd", "credential", "signature", "authorization", "cookie"];

    /// <summary>The last three are API parameters that carry a session ID.</summary>
    private static readonly string[] s_secretSuffixes = ["key", "auth", "jwt", "sig", "pwd", "acquire", "release", "session"];

    /// <summary>The cloud auto-join settings that are known to hold no credentials.</summary>
    private static readonly string[] s_publicJoinSettings =
    [
        "provider", "region", "zone", "zone_pattern", "tag_key", "tag_name", "tag_value", "addr_type", "address_type", "namespace",
        "service", "domain", "project_name", "resource_group", "vm_scale_set", "datacenter",
    ];

    /// <summary>Whether a query parameter, HTTP header or setting with this name usually holds a credential.</summary>
    public static bool IsSecretName(string name) =>
        Array.Exists(s_secretParts, part => name.Contains(part, StringComparison.OrdinalIgnoreCase))
        || Array.Exists(s_secretSuffixes, suffix => name.EndsWith(suffix, StringComparison.OrdinalIgnoreCase));

    /// <summary>Hides URL passwords, secret query parameters, and prepared query IDs in DNS names, anywhere in a text.</summary>
    public static string Redact(string text)
    {
        if (text.Contains('@', StringComparison.Ordinal)) text = UserInfo().Replace(text, "://$1***@");
        if (text.Contains('?', StringComparison.Ordinal)) text = RedactParameters(text);
        return text.Contains(".query.", StringComparison.OrdinalIgnoreCase) ? QueryIdInName().Replace(text, Hidden) : text;
    }

    /// <summary>
    /// Hides the password and all query values of one URL, for readers who must not be able to repeat its request. The name of a parameter
    /// does not show whether it is a credential. The URL needs no scheme.
    /// </summary>
    /// <param name="isMalformed">Whether the password may contain the characters that end a host, such as a slash.</param>
    public static string RedactUrl(string url, bool isMalformed = false)
    {
        int end = isMalformed ? url.LastIndexOf('@') + 1 : ValidUserInfo().Match(url).Length;
        return (end > 0 ? SchemeAndUser().Match(url[..end]).Value + "***@" : "") + QueryValue().Replace(url[end..], "$1" + Hidden);
    }

    /// <summary>Returns whether <see cref="RedactUrl"/> has hidden a part of a URL.</summary>
    public static bool IsRedactedUrl(string url) =>
        url.Contains(Hidden, StringComparison.Ordinal) || url.Contains("***@", StringComparison.Ordinal);

    /// <summary>Hides all values, because a header's name does not show whether it has a credential.</summary>
    public static SortedMap<IReadOnlyList<string>?>? RedactHeaders(SortedMap<IReadOnlyList<string>?>? headers, string placeholder) =>
        headers is null ? null : SortedMap<IReadOnlyList<string>?>.Create(
            headers.Select(header => new KeyValuePair<string, IReadOnlyList<string>?>(header.Key, [placeholder])));

    /// <summary>Hides a check's or handler's arguments. A single one may be a whole command line, which is a common mistake.</summary>
    public static string[] RedactArgs(IReadOnlyList<string> args) => args is [var line] ? [RedactCommand(line)] : RedactCommand(args);

    /// <summary>Hides all words of a shell command but its program.</summary>
    public static string RedactCommand(string line) => string.Join(' ', RedactCommand(SplitWords(line)));

    /// <summary>Hides the words that are long enough to be a token or a key. The names of settings have shorter parts.</summary>
    public static string RedactRandomWords(string text) => RandomWord().Replace(text, Hidden);

    /// <summary>Shortens a session or prepared query ID to a prefix that identifies it but grants no access. Names are unchanged.</summary>
    public static string ShortenId(string id) => Guid.TryParseExact(id, "D", out _) ? $"{id[..8]}-{Hidden}" : id;

    /// <summary>Whether a join address consists of <c>key=value</c> settings for cloud auto-join.</summary>
    public static bool HasJoinSettings(string address) => address.Contains('=', StringComparison.Ordinal);

    /// <summary>Returns the program and arguments of an <c>exec=</c> join address, or null for any other address.</summary>
    public static string[]? SplitJoinCommand(string address) =>
        address.TrimStart().Split('=', 2) is ["exec", var command] ? SplitWords(command) : null;

    /// <summary>Hides the arguments of an <c>exec=</c> entry, and all cloud auto-join settings that are not known to be public.</summary>
    public static string RedactJoinAddress(string address) =>
        !HasJoinSettings(address) ? address
        : SplitJoinCommand(address) is not { } command ? RedactJoinSettings(address)
        : "exec=" + string.Join(' ', RedactCommand(command));

    /// <summary>Hides all words of a command but its program. A first word that assigns a variable is hidden too.</summary>
    private static string[] RedactCommand(IEnumerable<string> words) =>
        [.. words.Select(static (word, index) => index == 0 && !word.Contains('=', StringComparison.Ordinal) ? word : "hidden")];

    private static string[] SplitWords(string line) => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private static string RedactJoinSettings(string address) => JoinSetting().Replace(
        address, static setting => (setting.Groups["key"].Value, setting.Groups["value"].Value) switch
        {
            ("", _) => "hidden",
            // A value with an equals sign may have swallowed the next setting.
            (var key, var value) when s_publicJoinSettings.Contains(key) && !HasJoinSettings(value) => setting.Value,
            (var key, _) => key + "=hidden",
        });

    private static string RedactParameters(string text)
    {
        StringBuilder? redacted = null;
        int copied = 0;
        foreach (ValueMatch name in ParameterName().EnumerateMatches(text))
        {
            if (name.Index < copied || !IsSecretName(Uri.UnescapeDataString(text.AsSpan(name.Index + 1, name.Length - 2)))) continue;
            int start = name.Index + name.Length;
            (redacted ??= new StringBuilder()).Append(text, copied, start - copied).Append(Hidden);
            int length = text.AsSpan(start).IndexOfAny("&\" \n");
            copied = length < 0 ? text.Length : start + length;
        }

        return redacted?.Append(text, copied, text.Length - copied).ToString() ?? text;
    }

    /// <summary>Captures the user name only if a password follows, because a user name alone is often a token.</summary>
    [GeneratedRegex(@"://((?>[^/?#\s:]*):)?[^/?#\s]*@")]
    private static partial Regex UserInfo();

    [GeneratedRegex("^(?:[^/?#]*//)?[^/?#]*@")]
    private static partial Regex ValidUserInfo();

    /// <summary>Like <see cref="UserInfo"/>, includes the user name only if a password follows.</summary>
    [GeneratedRegex("^(?:(?:[A-Za-z0-9+.-]+:)?//)?(?:[^:/?#@]*:)?")]
    private static partial Regex SchemeAndUser();

    /// <summary>An item without a name is a value too.</summary>
    [GeneratedRegex("([?&#](?>(?:[^=?&#]*=)?))[^&]+")]
    private static partial Regex QueryValue();

    [GeneratedRegex("[A-Za-z0-9+/-]{16,}")]
    private static partial Regex RandomWord();

    [GeneratedRegex(@"[?&;][^=?&;\s]+=")]
    private static partial Regex ParameterName();

    [GeneratedRegex(UuidPattern + @"(?=\.(?i:query)\.)")]
    private static partial Regex QueryIdInName();

    /// <summary>A setting with a plain or quoted value, or a stray word.</summary>
    [GeneratedRegex("""(?<key>[A-Za-z_]+)\s*=\s*(?<value>"(?:[^"\\]|\\.)*"?|\S*)|\S+""")]
    private static partial Regex JoinSetting();
}
