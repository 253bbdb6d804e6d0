using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Watch;

/// <summary>
/// The raw parameters of a watch. Reading a parameter removes it, so any that remain at the end are unknown. Throws
/// <see cref="WatchException"/> for a value of the wrong type.
/// </summary>
internal sealed class WatchParameters(IEnumerable<KeyValuePair<string, object?>> pairs)
{
    private readonly SortedDictionary<string, object?> _left = new(pairs.ToDictionary(StringComparer.Ordinal), StringComparer.Ordinal);

    public IReadOnlyCollection<string> Left => _left.Keys;

    /// <summary>Removes and returns a parameter, or returns null if it is missing.</summary>
    public object? Take(string name) => _left.Remove(name, out object? value) ? value : null;

    public object? Peek(string name) => _left.GetValueOrDefault(name);

    /// <summary>Removes and returns a string parameter, or returns an empty string if it is missing.</summary>
    public string Text(string name) => Take(name, "", "a string");

    public bool Flag(string name) => Take(name, false, "a boolean");

    /// <summary>Removes and returns a parameter that is a list of strings or a single string.</summary>
    public IReadOnlyList<string> Texts(string name)
    {
        object? value = Peek(name);
        if (value is IReadOnlyList<object?> list)
        {
            int wrong = list.Select(static item => item is string).ToList().IndexOf(false);
            if (wrong >= 0) throw new WatchException($"Index {wrong} of {name} expected to be string");
        }
        else if (value is not null and not string) throw new WatchException($"Expecting {name} to be a string or []string");

        return GetTexts(Take(name)) ?? [];
    }

    /// <summary>Converts a string or a list of strings to a list. Returns null for any other value.</summary>
    public static IReadOnlyList<string>? GetTexts(object? value) => value switch
    {
        string text => [text],
        IReadOnlyList<object?> list when list.All(static item => item is string) => [.. list.Cast<string>()],
        _ => null,
    };

    private T Take<T>(string name, T missing, string kind)
    {
        if (!_left.TryGetValue(name, out object? value)) return missing;
        if (value is not T typed) throw new WatchException($"Expecting {name} to be {kind}");
        _left.Remove(name);
        return typed;
    }

    /// <summary>
    /// The remaining parameters, as Consul prints them in errors to identify the watch. Secrets are hidden, because the log and
    /// <c>/v1/agent/self</c> show the error of a reload.
    /// </summary>
    public override string ToString() => $"map[string]interface {{}}{{{string.Join(", ", _left.Select(ShowPair))}}}";

    private static string ShowPair(KeyValuePair<string, object?> pair) => $"{GoText.Quote(pair.Key)}:{Show(Redact(pair.Key, pair.Value))}";

    private static object? Redact(string name, object? value) => (name, value) switch
    {
        ("args" or "handler", string line) => Secrets.RedactCommand(line),
        ("args", _) when GetTexts(value) is { } words => Secrets.RedactArgs(words),
        (not "key", _) when Secrets.IsSecretName(name) => Secrets.Hidden,
        (not "tag", FreeMap or IReadOnlyList<object?>) => Secrets.Hidden,
        (_, string text) => Secrets.RedactUrl(text),
        _ => value,
    };

    private static string Show(object? value) => value switch
    {
        null => "interface {}(nil)",
        string text => GoText.Quote(text),
        bool flag => flag ? "true" : "false",
        double number => GoFloat.Format(number),
        IReadOnlyList<object?> list => $"[]interface {{}}{{{string.Join(", ", list.Select(Show))}}}",
        _ => $"{value}",
    };
}
