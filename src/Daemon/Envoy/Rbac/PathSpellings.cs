using System.Text;
using Consul.Fast.Daemon.Envoy.Resources;

namespace Consul.Fast.Daemon.Envoy.Rbac;

/// <summary>
/// Lists the spellings of a path that remain distinct after Envoy's normalization, but that an application decodes alike, such as
/// <c>/jobs:purge</c>, <c>/jobs%3Apurge</c> and <c>/jobs%3apurge</c>. The patterns may match more, so they must only be used to deny.
/// </summary>
internal static class PathSpellings
{
    /// <summary>
    /// The RE2 instructions for the characters of one pattern. Envoy's default limit is 100, of which a pattern with two wildcards needs 20
    /// for itself. The rest allows for other versions of RE2.
    /// </summary>
    private const int InstructionsMax = 72;

    /// <summary>Limits the number of patterns. Of a longer path, they match only the beginning.</summary>
    private const int BytesMax = 512;

    private const string AnyText = ".*";

    /// <summary>
    /// Returns the RE2 patterns that every spelling matches. A path that is too long for one pattern gets several, for overlapping parts.
    /// </summary>
    /// <param name="anySlashes">Whether each separator may be repeated or escaped, as in <c>//a</c> and <c>/a%2Fb</c>.</param>
    /// <returns>Empty if <see cref="RequestPaths.Normalize"/> yields the only spelling, or if every path matches.</returns>
    public static List<string> CreatePatterns(string path, bool isPrefix, bool anySlashes)
    {
        if (isPrefix && path == "/") return [];
        List<Spelling> spellings = Spell(path, isPrefix, anySlashes);
        if (Join(spellings) == Matchers.EscapeRegex(RequestPaths.Normalize(path))) return [];

        List<string> patterns = [];
        int count = Math.Min(spellings.Count, BytesMax);
        for (int start = 0, end = 0; end < count; start = (start + end) / 2)
        {
            int instructions = 0;
            end = start;
            while (end < count && (instructions += spellings[end].Instructions) <= InstructionsMax) end++;
            patterns.Add((start > 0 ? AnyText : "") + Join(spellings[start..end]) + (isPrefix || end < spellings.Count ? AnyText : ""));
        }

        return patterns;
    }

    /// <summary>Returns false only if no request starts with a spelling of both paths.</summary>
    public static bool MayOverlap(string first, string second) =>
        GetFixedStart(first).Zip(GetFixedStart(second)).All(static pair => pair.First == pair.Second);

    /// <summary>Returns the first characters that have only one spelling, without the slashes between them.</summary>
    private static IEnumerable<char> GetFixedStart(string path) =>
        path.Where(static value => value != '/').TakeWhile(RequestPaths.IsUnreserved);

    private static string Join(List<Spelling> spellings) => string.Concat(spellings.Select(static spelling => spelling.Pattern));

    /// <summary>Returns the spellings of each byte of the decoded path.</summary>
    private static List<Spelling> Spell(string path, bool isPrefix, bool anySlashes)
    {
        List<Spelling> spellings = [];
        for (ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(path); !rest.IsEmpty;)
        {
            bool isEscape = RequestPaths.TryReadEscape(rest, out byte decoded);
            char value = (char)(isEscape ? decoded : rest[0]);
            rest = rest[(isEscape ? RequestPaths.EscapeLength : 1)..];
            spellings.Add(value switch
            {
                // A slash separates segments, unless the path has it as an escape. Envoy turns a backslash into a slash.
                '/' or '\\' when !isEscape && anySlashes => Spelling.Slashes,
                '/' when !isEscape => Spelling.Literal('/'),
                '\\' when !isEscape => Spelling.Either('/', value),
                '/' or '\\' or '?' or '#' => Spelling.Escaped(value),
                '%' when rest is [var high, var low, ..] && char.IsAsciiHexDigit((char)high) && char.IsAsciiHexDigit((char)low) =>
                    Spelling.Escaped(value),
                // A bare percent sign at the end of a prefix would also match the start of other escapes.
                '%' when isEscape && isPrefix && IsAtMostOneHexDigit(rest) => Spelling.Escaped(value),
                _ when RequestPaths.IsUnreserved(value) => Spelling.Literal(value),
                _ when RequestPaths.NeedsEscape(value) => Spelling.Escaped(value),
                _ => Spelling.Either(value, value),
            });
        }

        return spellings;
    }

    private static bool IsAtMostOneHexDigit(ReadOnlySpan<byte> path) => path.Length switch
    {
        0 => true,
        1 => char.IsAsciiHexDigit((char)path[0]),
        RequestPaths.EscapeLength => RequestPaths.TryReadEscape(path, out byte decoded) && char.IsAsciiHexDigit((char)decoded),
        _ => false,
    };

    /// <param name="Instructions">The size of the pattern in an RE2 program.</param>
    private readonly record struct Spelling(string Pattern, int Instructions)
    {
        public static Spelling Slashes { get; } = new("(?:/|%2[Ff]|%5[Cc])+", 8);

        public static Spelling Literal(char value) => new(Matchers.EscapeRegex(value.ToString()), 1);

        public static Spelling Escaped(char value) => new($"%{MatchDigit(value >> 4)}{MatchDigit(value & 0xF)}", 3);

        public static Spelling Either(char literal, char escaped) => new($"(?:{Literal(literal).Pattern}|{Escaped(escaped).Pattern})", 4);

        private static string MatchDigit(int digit) =>
            digit < 10 ? $"{(char)('0' + digit)}" : $"[{(char)('A' + digit - 10)}{(char)('a' + digit - 10)}]";
    }
}
