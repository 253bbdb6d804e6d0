using System.Text;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Validation;

/// <summary>
/// Finds the values that Consul stores but Envoy rejects. Envoy rejects the whole resource for one such value, and keeps its old version.
/// Each problem quotes the value, and does not depend on the value's position.
/// </summary>
internal static class EnvoyValues
{
    private const int HeaderBytesMax = 16 * 1024;

    public static IEnumerable<string> FindProblems(IEnumerable<IntentionPermission>? permissions) =>
        (permissions ?? []).SelectMany(static permission =>
            CheckMatch(permission.Http?.PathRegex ?? "", permission.Http?.Header).Concat(JwtValues.FindProblems(permission.Jwt)));

    /// <summary>Returns the problems for which a whole route must be left out.</summary>
    public static IEnumerable<string> FindProblems(ServiceRoute? route) => FindProblems(route?.Match?.Http).Concat(
        route?.Destination?.PrefixRewrite is { } path && HasLineBreak(path)
            ? [$"the PrefixRewrite {GoText.Quote(path)} has a line break or a null character"] : []);

    public static IEnumerable<string> FindProblems(ServiceRouteHttpMatch? match) => CheckMatch(match?.PathRegex ?? "", match?.Header)
        .Concat((match?.QueryParam ?? []).Select(static parameter => CheckRegex(parameter.Regex)).OfType<string>());

    public static IEnumerable<string> FindProblems(HttpHeaderModifiers? modifiers) =>
        (modifiers?.Add ?? SortedMap<string>.Empty).Concat(modifiers?.Set ?? SortedMap<string>.Empty)
            .Select(static header => CheckHeaderChange(header.Key, header.Value) ?? CheckFormat(header.Key, header.Value))
            .Concat((modifiers?.Remove ?? []).Select(static name => CheckHeaderChange(name))).OfType<string>();

    public static IEnumerable<string> FindProblems(RingHashConfig? ring)
    {
        if (ring is null) yield break;
        if (Math.Max(ring.MinimumRingSize, ring.MaximumRingSize) is > RingSizes.Limit and var size)
            yield return $"the ring size {size} exceeds the limit of {RingSizes.Limit}";
        else if (ring.MaximumRingSize > 0 && ring.MinimumRingSize > ring.MaximumRingSize)
            yield return $"MinimumRingSize {ring.MinimumRingSize} exceeds MaximumRingSize {ring.MaximumRingSize}";
    }

    /// <summary>Returns why a route cannot add, set or remove a header, or null.</summary>
    public static string? CheckHeaderChange(string name, string value = "")
    {
        if (name.StartsWith(':') || name.Equals("host", StringComparison.OrdinalIgnoreCase))
            return $"the header {GoText.Quote(name)} cannot be changed; Host and pseudo-headers are read-only";
        return CheckHeader(name, value);
    }

    /// <summary>Returns why a header cannot have this name or value, or null.</summary>
    public static string? CheckHeader(string name, string value) =>
        CheckHeaderName(name) ?? (HasLineBreak(value) || Encoding.UTF8.GetByteCount(value) > HeaderBytesMax
            ? $"the value of the header {GoText.Quote(name)} has a line break or a null character, or exceeds {HeaderBytesMax} bytes"
            : null);

    private static string? CheckFormat(string name, string value) => FormatStrings.FindProblems(value).FirstOrDefault() is { } problem
        ? $"the value {GoText.Quote(value)} of the header {GoText.Quote(name)} {problem}" : null;

    private static IEnumerable<string> CheckMatch(string pathRegex, IEnumerable<HttpHeaderMatch>? headers) => (headers ?? [])
        .Select(static header => CheckHeaderName(header.Name) ?? CheckRegex(header.Regex)).Prepend(CheckRegex(pathRegex)).OfType<string>();

    private static string? CheckHeaderName(string name) => name.Length is 0 or > HeaderBytesMax || HasLineBreak(name)
        ? $"{GoText.Quote(name)} is not a header name" : null;

    private static bool HasLineBreak(string text) => text.AsSpan().ContainsAny('\0', '\r', '\n');

    private static string? CheckRegex(string pattern) =>
        pattern.Length == 0 || GoRegex.TryParse(ToGoSyntax(pattern), out _, out string error)
            ? null : $"{GoText.Quote(pattern)} is not a regular expression in RE2 syntax: {error}";

    /// <summary>Replaces the two constructs that RE2 has and Go lacks: <c>\C</c>, and named groups without the <c>P</c>.</summary>
    private static string ToGoSyntax(string pattern)
    {
        var result = new StringBuilder(pattern.Length);
        bool isInClass = false;
        for (int i = 0; i < pattern.Length; i++)
        {
            ReadOnlySpan<char> rest = pattern.AsSpan(i);
            if (rest is ['\\', _, ..])
            {
                result.Append(rest[1] == 'C' && !isInClass ? "." : rest[..2]);
                i++;
                continue;
            }

            isInClass = rest[0] == '[' || (isInClass && rest[0] != ']');
            result.Append(rest[0]);
            if (!isInClass && i > 0 && pattern[i - 1] == '(' && rest is ['?', '<', not ('=' or '!'), ..]) result.Append('P');
        }

        return result.ToString();
    }
}
