using System.Text;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.Resources;

/// <summary>The matchers that routes and RBAC policies share, in the form that the client's version expects.</summary>
internal static class Matchers
{
    /// <summary>The first version whose header matchers have <c>string_match</c>.</summary>
    private const int StringMatchMinor = 20;

    /// <summary>Unlike <c>.*</c>, this also matches a header value that is not UTF-8.</summary>
    private const string AnyBytes = @"\C*";

    /// <summary>Returns a <c>RegexMatcher</c>. Envoy matches the pattern against the whole value.</summary>
    public static JsonObject Regex(string pattern, EnvoyVersion version) =>
        version.NeedsLegacyMatchers ? new() { ["google_re2"] = new JsonObject(), ["regex"] = pattern } : new() { ["regex"] = pattern };

    /// <summary>Returns a <c>HeaderMatcher</c> that matches any of the HTTP methods.</summary>
    public static JsonObject Methods(IEnumerable<string> methods, EnvoyVersion version) =>
        Header(new HttpHeaderMatch(":method", Present: false, "", "", "", Regex: string.Join('|', methods), Invert: false), version);

    /// <summary>Returns a <c>HeaderMatcher</c>.</summary>
    public static JsonObject Header(HttpHeaderMatch header, EnvoyVersion version)
    {
        (string field, JsonNode value) = header switch
        {
            { Exact.Length: > 0 } => MatchText("exact", header.Exact, header.IgnoreCase, version),
            { Regex.Length: > 0 } => MatchRegex(header.Regex, version),
            { Prefix.Length: > 0 } => MatchText("prefix", header.Prefix, header.IgnoreCase, version),
            { Suffix.Length: > 0 } => MatchText("suffix", header.Suffix, header.IgnoreCase, version),
            { Contains.Length: > 0 } => MatchText("contains", header.Contains, header.IgnoreCase, version),
            { Present: true } => ("present_match", true),
            _ => throw new ResourceException($"the matcher of header {GoText.Quote(header.Name)} has no condition"),
        };
        var matcher = new JsonObject { ["name"] = header.Name, [field] = value };
        if (header.Invert) matcher["invert_match"] = true;
        return matcher;
    }

    /// <summary>Returns an RE2 pattern that matches exactly the text.</summary>
    public static string EscapeRegex(string text)
    {
        var pattern = new StringBuilder(text.Length);
        foreach (char character in text)
        {
            if (@"\.+*?()|[]{}^$".Contains(character, StringComparison.Ordinal)) pattern.Append('\\');
            pattern.Append(character);
        }

        return pattern.ToString();
    }

    private static (string Field, JsonNode Value) MatchRegex(string pattern, EnvoyVersion version) => version.NeedsLegacyMatchers
        ? ("safe_regex_match", Regex(pattern, version))
        : ("string_match", new JsonObject { ["safe_regex"] = Regex(pattern, version) });

    private static (string Field, JsonNode Value) MatchText(string kind, string text, bool ignoreCase, EnvoyVersion version)
    {
        if (version.NeedsLegacyMatchers && !ignoreCase && kind != "contains") return ($"{kind}_match", text);
        if (version.Minor < StringMatchMinor)
        {
            string before = kind is "suffix" or "contains" ? AnyBytes : "";
            string after = kind is "prefix" or "contains" ? AnyBytes : "";
            return MatchRegex($"{(ignoreCase ? "(?i)" : "")}{before}{EscapeRegex(text)}{after}", version);
        }

        var matcher = new JsonObject { [kind] = text };
        if (ignoreCase) matcher["ignore_case"] = true;
        return ("string_match", matcher);
    }
}
