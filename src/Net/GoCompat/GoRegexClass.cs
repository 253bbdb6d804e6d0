using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;

namespace Consul.Fast.Net.GoCompat;

/// <summary>A set of characters: <c>[a-z]</c>, <c>\d</c>, <c>[[:alpha:]]</c>, <c>\p{Lu}</c>.</summary>
internal sealed class GoRegexClass
{
    private const int LastRune = 0x10ffff;

    /// <summary>How far to look for the end of <c>[:name:]</c>. An unbounded search would make parsing quadratic.</summary>
    private const int MaxPosixLength = 256;

    private const uint AllCategories = (1u << ((int)UnicodeCategory.OtherNotAssigned + 1)) - 1;

    private static readonly Dictionary<string, string> s_posix = new(StringComparer.Ordinal)
    {
        ["alnum"] = "09AZaz",
        ["alpha"] = "AZaz",
        ["ascii"] = "\0\x7f",
        ["blank"] = "\t\t  ",
        ["cntrl"] = "\0\x1f\x7f\x7f",
        ["digit"] = "09",
        ["graph"] = "!~",
        ["lower"] = "az",
        ["print"] = " ~",
        ["punct"] = "!/:@[`{~",
        ["space"] = "\t\r  ",
        ["upper"] = "AZ",
        ["word"] = "09AZaz__",
        ["xdigit"] = "09AFaf",
    };

    /// <summary>The names of the general categories, in the order of <see cref="UnicodeCategory"/>.</summary>
    private static readonly string[] s_categories =
    [
        "Lu", "Ll", "Lt", "Lm", "Lo", "Mn", "Mc", "Me", "Nd", "Nl", "No", "Zs", "Zl", "Zp", "Cc", "Cf", "Cs", "Co",
        "Pc", "Pd", "Ps", "Pe", "Pi", "Pf", "Po", "Sm", "Sc", "Sk", "So",
    ];

    /// <summary>Sorted and disjoint once the class is parsed.</summary>
    private readonly List<(int Low, int High)> _ranges = [];

    /// <summary>One bit for each <see cref="UnicodeCategory"/>.</summary>
    private uint _categories;
    private bool _negated;

    private GoRegexClass()
    {
    }

    public static GoRegexClass Any { get; } = new() { _negated = true };

    public static GoRegexClass AnyButNewline { get; } = new() { _negated = true, _ranges = { ('\n', '\n') } };

    /// <summary>The number of ranges as written.</summary>
    public int Size { get; private set; }

    /// <param name="position">Points at <c>[</c> or the backslash of a named class; advanced past the class.</param>
    /// <param name="maxSize">Reading stops early once <see cref="Size"/> exceeds this; the caller then rejects the pattern.</param>
    /// <returns>Null, or the syntax error.</returns>
    public static string? TryRead(string pattern, ref int position, int maxSize, out GoRegexClass read)
    {
        read = new GoRegexClass();
        string? error = pattern[position] == '\\'
            ? read.ReadNamed(pattern, ref position) : read.ReadBracket(pattern, ref position, maxSize);
        read.Size = read._ranges.Count;
        if (error is null && read.Size <= maxSize) read.MergeRanges();
        return error;
    }

    public bool Contains(int rune, bool ignoreCase) =>
        _negated != (Lists(rune) || (ignoreCase && (Lists(CaseFolding.Fold(rune)) || Lists(CaseFolding.ToUpper(rune)))));

    private bool Lists(int rune)
    {
        ReadOnlySpan<(int Low, int High)> ranges = CollectionsMarshal.AsSpan(_ranges);
        for (int low = 0, high = ranges.Length - 1; low <= high;)
        {
            int middle = (low + high) >> 1;
            if (rune < ranges[middle].Low) high = middle - 1;
            else if (rune > ranges[middle].High) low = middle + 1;
            else return true;
        }

        return _categories != 0 && (_categories & (1u << (int)CharUnicodeInfo.GetUnicodeCategory(rune))) != 0;
    }

    private void MergeRanges()
    {
        _ranges.Sort();
        int count = 0;
        for (int i = 0; i < _ranges.Count; i++)
        {
            (int low, int high) = _ranges[i];
            if (count == 0 || low > _ranges[count - 1].High) _ranges[count++] = (low, high);
            else if (high > _ranges[count - 1].High) _ranges[count - 1] = (_ranges[count - 1].Low, high);
        }

        _ranges.RemoveRange(count, _ranges.Count - count);
    }

    private string? ReadBracket(string pattern, ref int position, int maxSize)
    {
        int start = position++;
        if (At(pattern, position) == '^')
        {
            _negated = true;
            position++;
        }

        for (bool first = true; first || At(pattern, position) != ']'; first = false)
        {
            if (position >= pattern.Length) return Missing(pattern, start);
            if (_ranges.Count > maxSize) return null;
            ReadOnlySpan<char> rest = pattern.AsSpan(position, Math.Min(pattern.Length - position, MaxPosixLength));
            if (rest.Length > 2 && rest.StartsWith("[:") && rest[2..].IndexOf(":]") is >= 0 and int length)
            {
                string name = rest[..(length + 4)].ToString();
                if (!AddPosix(name[2..^2])) return $"invalid character class range: `{name}`";
                position += name.Length;
                continue;
            }

            if (rest.Length > 1 && rest[0] == '\\' && "pPdDsSwW".Contains(rest[1]))
            {
                if (ReadNamed(pattern, ref position) is { } namedError) return namedError;
                continue;
            }

            if (ReadRange(pattern, start, ref position) is { } error) return error;
        }

        position++;
        return null;
    }

    private string? ReadRange(string pattern, int classStart, ref int position)
    {
        int start = position;
        if (ReadCharacter(pattern, classStart, ref position, out Rune low) is { } lowError) return lowError;
        Rune high = low;
        if (At(pattern, position) == '-' && position + 1 < pattern.Length && pattern[position + 1] != ']')
        {
            position++;
            if (ReadCharacter(pattern, classStart, ref position, out high) is { } highError) return highError;
            if (high < low) return $"invalid character class range: `{pattern[start..position]}`";
        }

        _ranges.Add((low.Value, high.Value));
        return null;
    }

    private static string? ReadCharacter(string pattern, int classStart, ref int position, out Rune c)
    {
        c = default;
        if (position >= pattern.Length) return Missing(pattern, classStart);
        if (pattern[position] == '\\') return GoRegexEscape.TryRead(pattern, ref position, out c);
        OperationStatus decoded = Rune.DecodeFromUtf16(pattern.AsSpan(position), out c, out int length);
        if (decoded != OperationStatus.Done) return $"invalid UTF-8: `{pattern}`";
        position += length;
        return null;
    }

    /// <summary>Parses <c>\d \s \w \p</c> and their negations.</summary>
    private string? ReadNamed(string pattern, ref int position)
    {
        char kind = pattern[position + 1];
        if (kind is not ('p' or 'P'))
        {
            position += 2;
            bool negated = char.IsAsciiLetterUpper(kind);
            string ranges = char.ToLowerInvariant(kind) switch { 'd' => "09", 's' => "\t\n\f\r  ", _ => "09AZ__az" };
            Add(ranges, negated);
            return null;
        }

        int start = position;
        ReadOnlySpan<char> rest = pattern.AsSpan(position);
        int nameLength = 1;
        int nameAt = 2;
        if (At(pattern, position + 2) == '{')
        {
            nameAt = 3;
            nameLength = rest[3..].IndexOf('}');
            if (nameLength < 0) return $"invalid character class range: `{rest}`";
        }

        position = Math.Min(pattern.Length, position + nameAt + nameLength + (nameAt == 3 ? 1 : 0));
        string name = nameAt + nameLength <= rest.Length ? rest.Slice(nameAt, nameLength).ToString() : "";
        bool complement = kind == 'P';
        if (name.StartsWith('^'))
        {
            complement = !complement;
            name = name[1..];
        }

        return AddCategory(name, complement) ? null : $"invalid character class range: `{pattern[start..position]}`";
    }

    private bool AddCategory(string name, bool complement)
    {
        if (name == "Any")
        {
            if (!complement) _ranges.Add((0, LastRune));
            return true;
        }

        if (UnicodeScripts.GetRanges(name) is { } script)
        {
            Add(script, complement);
            return true;
        }

        uint categories = 0;
        for (int i = 0; i < s_categories.Length && name.Length > 0; i++)
        {
            if (s_categories[i].StartsWith(name, StringComparison.Ordinal)) categories |= 1u << i;
        }

        _categories |= complement ? AllCategories & ~categories : categories;
        return categories != 0;
    }

    private bool AddPosix(string name)
    {
        bool negated = name.StartsWith('^');
        if (!s_posix.TryGetValue(negated ? name[1..] : name, out string? ranges)) return false;
        Add(ranges, negated);
        return true;
    }

    /// <param name="pairs">The first and last character of each range, sorted.</param>
    private void Add(string pairs, bool negated) =>
        Add(Enumerable.Range(0, pairs.Length / 2).Select(i => ((int)pairs[2 * i], (int)pairs[(2 * i) + 1])), negated);

    /// <param name="ranges">The ranges, sorted.</param>
    private void Add(IEnumerable<(int Low, int High)> ranges, bool negated)
    {
        int next = 0;
        foreach ((int low, int high) in ranges)
        {
            if (!negated) _ranges.Add((low, high));
            else if (low > next) _ranges.Add((next, low - 1));
            next = high + 1;
        }

        if (negated) _ranges.Add((next, LastRune));
    }

    private static char At(string pattern, int position) => position < pattern.Length ? pattern[position] : '\0';

    private static string Missing(string pattern, int start) => $"missing closing ]: `{pattern[start..]}`";
}
