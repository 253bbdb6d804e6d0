using System.Text;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// The parsed query string of a request. Pairs are slices of the raw target; only escaped or requested values are allocated as strings.
/// Reused across requests.
/// </summary>
internal sealed class QueryParameters
{
    /// <summary>The maximum number of parameters, because parameters such as <c>tag</c> are compared with every row.</summary>
    public const int MaxCount = 4096;

    private const string SemicolonError = "Invalid semicolon in the query: separate parameters with &, and write a semicolon as %3B";
    private const string EscapeError = "Invalid URL escape in the query: follow % with two hex digits, and write a percent sign as %25";

    private string _text = "";
    private Pair[] _pairs = [];
    private int _count;

    /// <summary>Number of pairs.</summary>
    public int Count => _count;

    public static bool HasTooMany(string target) =>
        target.IndexOf('?', StringComparison.Ordinal) is >= 0 and int start && target.AsSpan(start).Count('&') >= MaxCount;

    /// <summary>Parses the part of a request target from <paramref name="start"/> on.</summary>
    /// <returns>
    /// The first error, or null. It does not quote the query, which may contain a token. A semicolon is an error, because only some parsers
    /// treat it as a separator. The valid pairs remain available.
    /// </returns>
    public string? Parse(string target, int start)
    {
        Clear();
        if (start >= target.Length) return null;
        _text = target;
        string? error = null;
        while (start <= target.Length)
        {
            int end = target.IndexOf('&', start);
            if (end < 0) end = target.Length;
            if (target.AsSpan(start, end - start).Contains(';')) error ??= SemicolonError;
            else if (end > start && !AddPair(start, end)) error ??= EscapeError;
            start = end + 1;
        }

        return error;
    }

    public void Clear()
    {
        Array.Clear(_pairs, 0, _count);
        _count = 0;
        _text = "";
    }

    /// <summary>Returns whether the parameter is present, with or without a value.</summary>
    public bool Has(string name) => Find(name) >= 0;

    /// <summary>Like <see cref="Has"/>, unless the value means false. For flags that make a write affect more data.</summary>
    public bool IsOn(string name) => Get(name) is { } text && !FlagParsers.MeansFalse(text);

    /// <summary>Returns the name of a parameter that differs from this name only in case, or null. Allocates only that result.</summary>
    public string? FindOtherCase(string name)
    {
        for (int i = 0; i < _count; i++)
        {
            if (GetName(i).Equals(name, StringComparison.OrdinalIgnoreCase) && !IsNamed(i, name)) return NameAt(i);
        }

        return null;
    }

    /// <summary>Returns the first value: empty if the parameter has no value, null if it is absent.</summary>
    public string? Get(string name)
    {
        int index = Find(name);
        return index < 0 ? null : ValueAt(index);
    }

    /// <summary>Returns all values in order; empty if the parameter is absent.</summary>
    public IReadOnlyList<string> GetAll(string name)
    {
        List<string>? values = null;
        for (int i = 0; i < _count; i++)
        {
            if (IsNamed(i, name)) (values ??= []).Add(ValueAt(i));
        }

        return values ?? (IReadOnlyList<string>)[];
    }

    public string NameAt(int index) => _pairs[index].Name ??= _text.Substring(_pairs[index].Start, _pairs[index].NameLength);

    /// <summary>Returns whether the pair at an index has one of the names. Does not allocate.</summary>
    public bool IsAnyOf(int index, ReadOnlySpan<string> names)
    {
        foreach (string name in names)
        {
            if (IsNamed(index, name)) return true;
        }

        return false;
    }

    /// <summary>Encodes the query in canonical form: pairs sorted by name, with all but unreserved characters escaped.</summary>
    public string Encode()
    {
        var result = new StringBuilder();
        IEnumerable<(string Name, string Value)> pairs = Enumerable.Range(0, _count).Select(i => (NameAt(i), ValueAt(i)));
        foreach ((string name, string value) in pairs.OrderBy(static p => p.Name, StringComparer.Ordinal))
        {
            if (result.Length > 0) result.Append('&');
            AppendEscaped(result, name);
            result.Append('=');
            AppendEscaped(result, value);
        }

        return result.ToString();
    }

    private int Find(string name)
    {
        for (int i = 0; i < _count; i++)
        {
            if (IsNamed(i, name)) return i;
        }

        return -1;
    }

    private bool IsNamed(int index, string name) => GetName(index).SequenceEqual(name);

    private ReadOnlySpan<char> GetName(int index)
    {
        ref Pair pair = ref _pairs[index];
        return pair.Name is { } decoded ? decoded : _text.AsSpan(pair.Start, pair.NameLength);
    }

    private string ValueAt(int index)
    {
        ref Pair pair = ref _pairs[index];
        return pair.Value ??= pair.ValueStart >= pair.End ? "" : RecentStrings.Get(_text.AsSpan(pair.ValueStart..pair.End));
    }

    private bool AddPair(int start, int end)
    {
        int equals = _text.IndexOf('=', start, end - start);
        int nameEnd = equals < 0 ? end : equals;
        int valueStart = equals < 0 ? end : equals + 1;
        var pair = new Pair { Start = start, NameLength = nameEnd - start, ValueStart = valueStart, End = end };
        if (!TryUnescape(_text.AsSpan(start, nameEnd - start), out pair.Name)) return false;
        if (!TryUnescape(_text.AsSpan(valueStart, end - valueStart), out pair.Value)) return false;
        if (_count == _pairs.Length) Array.Resize(ref _pairs, Math.Max(4, _count * 2));
        _pairs[_count++] = pair;
        return true;
    }

    /// <param name="decoded">Null if the text needs no decoding.</param>
    private static bool TryUnescape(ReadOnlySpan<char> text, out string? decoded)
    {
        decoded = null;
        if (!text.ContainsAny('%', '+')) return true;
        var bytes = new byte[Encoding.UTF8.GetMaxByteCount(text.Length)];
        int length = 0;
        for (int i = 0; i < text.Length; i++)
        {
            if (text[i] == '+')
            {
                bytes[length++] = (byte)' ';
            }
            else if (text[i] != '%')
            {
                length += Encoding.UTF8.GetBytes(text.Slice(i, 1), bytes.AsSpan(length));
            }
            else if (i + 2 < text.Length && char.IsAsciiHexDigit(text[i + 1]) && char.IsAsciiHexDigit(text[i + 2]))
            {
                bytes[length++] = (byte)((UrlPath.HexValue(text[i + 1]) << 4) | UrlPath.HexValue(text[i + 2]));
                i += 2;
            }
            else
            {
                return false;
            }
        }

        decoded = Encoding.UTF8.GetString(bytes, 0, length);
        return true;
    }

    private static void AppendEscaped(StringBuilder result, string text)
    {
        foreach (byte b in Encoding.UTF8.GetBytes(text))
        {
            if (char.IsAsciiLetterOrDigit((char)b) || b is (byte)'-' or (byte)'_' or (byte)'.' or (byte)'~') result.Append((char)b);
            else if (b == ' ') result.Append('+');
            else result.Append('%').Append(Convert.ToHexString([b]));
        }
    }

    private struct Pair
    {
        public int Start;
        public int NameLength;
        public int ValueStart;
        public int End;
        public string? Name;
        public string? Value;
    }
}
