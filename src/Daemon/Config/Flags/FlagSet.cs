using System.Globalization;
using System.Text;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Config.Flags;

/// <summary>
/// Defines and parses a command's flags by the rules of Go's <c>flag</c> package: one or two dashes, <c>-name=value</c> or <c>-name
/// value</c>, and booleans without a value. The first positional argument or <c>--</c> ends the flags.
/// </summary>
internal sealed class FlagSet
{
    private readonly SortedDictionary<string, Flag> _flags = new(StringComparer.Ordinal);
    private bool _takesAnything;

    /// <summary>All flags, sorted by name.</summary>
    public IReadOnlyCollection<Flag> All => _flags.Values;

    /// <summary>The positional arguments left by <see cref="TryParse"/>.</summary>
    public string[] Arguments { get; private set; } = [];

    /// <summary>The flag that <see cref="TryParse"/> parsed last, or null.</summary>
    public Flag? Last { get; private set; }

    /// <summary>
    /// After a failed <see cref="TryParse"/>, a "did you mean" suggestion in parentheses with a leading space; empty if there is none.
    /// </summary>
    public string Hint { get; private set; } = "";

    /// <summary>Adds a string flag; see <see cref="Bool"/>, <see cref="Int"/> and the like for other types. Names must be unique.</summary>
    /// <param name="usage">The description. A backquoted word in it names the value in the help.</param>
    /// <param name="shared">True for the flags common to all commands that use the HTTP API.</param>
    public Flag<string> String(string name, string usage, string value = "", bool shared = false) =>
        Add(new Flag<string>(name, usage, value, shared ? "value" : "string", Quoted(value), FlagParsers.String, shared));

    public Flag<bool> Bool(string name, string usage, bool value = false, bool shared = false) =>
        Add(new Flag<bool>(name, usage, value, "", value ? "true" : "", FlagParsers.Bool, shared));

    public Flag<long> Int(string name, string usage, long value = 0) =>
        Add(new Flag<long>(name, usage, value, "int", Default(value), FlagParsers.Int, false));

    public Flag<ulong> UInt(string name, string usage, ulong value = 0) =>
        Add(new Flag<ulong>(name, usage, value, "uint", Default(value), FlagParsers.UInt, false));

    /// <summary>Adds a duration flag. The value is in nanoseconds.</summary>
    public Flag<long> Duration(string name, string usage, long value = 0) =>
        Add(new Flag<long>(name, usage, value, "duration", value == 0 ? "" : GoDuration.Format(value), FlagParsers.Duration, false));

    /// <summary>Adds a repeatable flag that collects all values in order.</summary>
    public Flag<List<string>> Strings(string name, string usage) =>
        Add(new Flag<List<string>>(name, usage, [], "value", "", FlagParsers.Strings, false));

    /// <summary>Adds a repeatable <c>-name=key=value</c> flag. The value is split at its first equals sign.</summary>
    public Flag<SortedDictionary<string, string>> Map(string name, string usage) =>
        Add(new Flag<SortedDictionary<string, string>>(name, usage, new(StringComparer.Ordinal), "value", "", FlagParsers.Map, false));

    /// <summary>
    /// Parses flags up to the first positional argument. Returns false at the first error; <paramref name="error"/> is then the message to
    /// print before <see cref="WriteUsage"/>.
    /// </summary>
    public bool TryParse(ReadOnlySpan<string> args, out string error)
    {
        int next = 0;
        error = "";
        bool marked = false;
        while (next < args.Length)
        {
            string arg = args[next];
            if (!IsFlag(arg)) break;
            next++;
            marked = arg == "--";
            if (marked) break;
            if (!TryParseFlag(arg, args, ref next, out error)) return false;
        }

        Arguments = args[next..].ToArray();
        _takesAnything = marked;
        return true;
    }

    /// <summary>Returns the number of leading words that are flags or their values, without setting any flag.</summary>
    public int CountFlagWords(ReadOnlySpan<string> args)
    {
        int count = 0;
        while (count < args.Length && IsFlag(args[count]))
            count += _flags.GetValueOrDefault(args[count].TrimStart('-')) is { IsBoolean: false } ? 2 : 1;
        return count;
    }

    /// <summary>
    /// Returns a known flag that follows the first positional argument and was therefore not parsed. Returns null if there is none, or if
    /// <c>--</c> ended the flags. Consul takes such a flag for an argument, so that <c>join ADDRESS -wan</c> joins the LAN pool.
    /// </summary>
    /// <param name="from">The index of the first positional argument to check; earlier arguments may be arbitrary text.</param>
    public string? Misplaced(int from) => _takesAnything ? null : Arguments.Skip(from).FirstOrDefault(
        argument => argument.StartsWith('-') && _flags.ContainsKey(argument.TrimStart('-').Split('=')[0]));

    /// <summary>Writes the plain flag list that follows the error message for an invalid flag.</summary>
    public void WriteUsage(TextWriter output)
    {
        var text = new StringBuilder("Usage:\n");
        foreach (Flag flag in _flags.Values)
        {
            string word = flag.Placeholder ?? flag.TypeWord;
            text.Append("  -").Append(flag.Name);
            if (word.Length > 0) text.Append(' ').Append(word);
            text.Append(word.Length == 0 && flag.Name.Length == 1 ? "\t" : "\n    \t");
            text.Append(flag.Usage.ReplaceLineEndings("\n    \t"));
            if (flag.DefaultText.Length > 0) text.Append(" (default ").Append(flag.DefaultText).Append(')');
            text.Append('\n');
        }

        output.Write(text.ToString());
    }

    /// <summary>Adds a flag with a custom parser.</summary>
    public Flag<T> Add<T>(Flag<T> flag)
    {
        _flags.Add(flag.Name, flag);
        return flag;
    }

    private bool TryParseFlag(string arg, ReadOnlySpan<string> args, ref int next, out string error)
    {
        string body = arg[(arg[1] == '-' ? 2 : 1)..];
        if (body[0] is '-' or '=')
        {
            error = $"bad flag syntax: {arg}";
            return false;
        }

        int equals = body.IndexOf('=', StringComparison.Ordinal);
        string name = equals < 0 ? body : body[..equals];
        if (!_flags.TryGetValue(name, out Flag? flag))
        {
            error = $"flag provided but not defined: -{name}";
            Hint = SpellingSuggestion.To(name, _flags.Keys) is { } near ? $" (did you mean -{near}?)" : "";
            return false;
        }

        string value;
        if (equals >= 0) value = body[(equals + 1)..];
        else if (flag.IsBoolean) value = "true";
        else if (next < args.Length) value = args[next++];
        else
        {
            error = $"flag needs an argument: -{name}";
            return false;
        }

        Last = flag;
        if (flag.TrySet(value, out error)) return true;
        string what = flag.IsBoolean ? $"boolean value \"{value}\" for" : $"value \"{value}\" for flag";
        error = $"invalid {what} -{name}: {error}";
        return false;
    }

    private static bool IsFlag(string word) => word is ['-', _, ..];

    private static string Quoted(string value) => value.Length == 0 ? "" : $"\"{value}\"";

    private static string Default<T>(T value)
        where T : struct, IFormattable, IEquatable<T> => value.Equals(default) ? "" : value.ToString(null, CultureInfo.InvariantCulture);
}
