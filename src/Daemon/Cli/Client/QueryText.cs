using System.Text;

namespace Consul.Fast.Daemon.Cli.Client;

/// <summary>Builds a query string, sorted and escaped as in Go. Also escapes URL paths.</summary>
internal sealed class QueryText
{
    private readonly SortedDictionary<string, List<string>> _values = new(StringComparer.Ordinal);

    public QueryText Add(string name, string value = "")
    {
        if (!_values.TryGetValue(name, out List<string>? values)) _values.Add(name, values = []);
        values.Add(value);
        return this;
    }

    public QueryText AddIf(bool condition, string name, string value = "") => condition ? Add(name, value) : this;

    /// <summary>Returns the query string including the leading question mark, or an empty string if there are no parameters.</summary>
    public override string ToString()
    {
        var text = new StringBuilder();
        foreach ((string name, List<string> values) in _values)
        {
            foreach (string value in values)
            {
                text.Append(text.Length == 0 ? '?' : '&').Append(Escape(name, "")).Append('=').Append(Escape(value, ""));
            }
        }

        return text.ToString();
    }

    /// <summary>Percent-encodes the characters that are not valid in a URL path. Slashes are preserved.</summary>
    public static string EscapePath(string path) => Escape(path, "/$&+,:;=@");

    private static string Escape(string text, string alsoRetained)
    {
        var result = new StringBuilder(text.Length);
        foreach (byte unit in Encoding.UTF8.GetBytes(text))
        {
            char c = (char)unit;
            bool isUnreserved = char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '~'
                || alsoRetained.Contains(c, StringComparison.Ordinal);
            if (isUnreserved) result.Append(c);
            else result.Append('%').Append(unit.ToString("X2"));
        }

        return result.ToString();
    }
}
