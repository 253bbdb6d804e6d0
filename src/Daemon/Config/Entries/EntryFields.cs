using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Entries;

/// <summary>
/// The fields of one object in a config entry, decoded as leniently as in Consul: names are case-insensitive, strings convert to numbers,
/// and a single value and a one-element list are interchangeable. A <c>null</c> field is unset. A null in a list or map is the zero value,
/// except in a free-form map, where Consul's servers cannot decode it. Getters never throw.
/// </summary>
/// <remarks><c>key</c> is the field's name in configuration files.</remarks>
internal sealed class EntryFields
{
    private const int PathLengthMax = 256;

    private readonly ConfigObject _source;
    private readonly string _path;
    private readonly EntryErrors _errors;
    private readonly bool[] _read;

    private EntryFields(ConfigObject source, string path, EntryErrors errors)
    {
        _source = source;
        _path = path;
        _errors = errors;
        _read = new bool[source.Pairs.Count];
    }

    /// <summary>Decodes an object. Keys that the reader does not request are reported as errors.</summary>
    /// <param name="path">The object's path; empty for the entry itself.</param>
    public static T Read<T>(ConfigObject source, string path, EntryErrors errors, Func<EntryFields, T> read)
    {
        var fields = new EntryFields(source, path, errors);
        T value = read(fields);
        fields.CheckPartition();
        for (int i = 0; i < fields._read.Length; i++)
        {
            if (!fields._read[i]) errors.AddUnread(path, source.Pairs[i].Key, source.Pairs[i].Value);
        }

        return value;
    }

    public string Text(string name, string key, string type = "string") =>
        Find(name, key) is { } value ? Text(value, GetPath(name), type) : "";

    public bool Flag(string name, string key)
    {
        string error;
        switch (Only(Find(name, key)))
        {
            case null or "": return false;
            case bool flag: return flag;
            case long number: return number != 0;
            case double number: return number != 0;
            case string text when Coercions.TryFlag(text, out bool parsed, out error): return parsed;
            case string text:
                Coercions.TryFlag(text, out _, out error);
                _errors.Add($"cannot parse '{GetPath(name)}' as bool: {error}");
                return false;
            case var other:
                Mismatch(other, GetPath(name), "bool");
                return false;
        }
    }

    public long Int(string name, string key) => IntIfSet(name, key) ?? 0;

    public long? IntIfSet(string name, string key) => Find(name, key) is { } value ? Number(value, GetPath(name), "int") : null;

    /// <param name="type">The Go integer type. Larger numbers are rejected, because the servers could not decode them.</param>
    public ulong UInt(string name, string key, string type = "uint64") =>
        Find(name, key) is { } value ? Unsigned(value, GetPath(name), type) : 0;

    /// <summary>Reads bytes from base64, as JSON encodes them. Any other string stands for its own UTF-8 bytes.</summary>
    public byte[]? Bytes(string name, string key) => Text(name, key) switch
    {
        "" => null,
        var text => Base64.IsValid(text) ? Convert.FromBase64String(text) : Encoding.UTF8.GetBytes(text),
    };

    public float Single(string name, string key)
    {
        switch (Only(Find(name, key)))
        {
            case null or "": return 0;
            case bool flag: return flag ? 1 : 0;
            case long number: return number;
            case double number: return (float)number;
            case string text when float.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out float parsed): return parsed;
            case string text:
                _errors.Add($"cannot parse '{GetPath(name)}' as float: strconv.ParseFloat: parsing {GoText.Quote(text)}: invalid syntax");
                return 0;
            case var other:
                Mismatch(other, GetPath(name), "float32");
                return 0;
        }
    }

    /// <summary>Reads a duration: a string such as <c>10s</c>, or a number of nanoseconds.</summary>
    public long DurationNs(string name, string key)
    {
        object? value = Only(Find(name, key));
        if (value is not string text) return value is null ? 0 : Number(value, GetPath(name), "time.Duration");
        if (GoDuration.TryParse(text, out long parsed, out string error)) return parsed;
        _errors.Add($"error decoding '{GetPath(name)}': {error}");
        return 0;
    }

    public long? DurationNsIfSet(string name, string key) => Find(name, key) is null ? null : DurationNs(name, key);

    public GoTime? GoTime(string name, string key)
    {
        switch (Only(Find(name, key)))
        {
            case null: return null;
            case string text when Storage.Records.GoTime.TryParse(text, out GoTime time): return time;
            case string text:
                _errors.Add($"error decoding '{GetPath(name)}': {GoText.Quote(text)} is not a timestamp such as 2006-01-02T15:04:05Z");
                return null;
            case var other:
                Mismatch(other, GetPath(name), "time.Time");
                return null;
        }
    }

    public IReadOnlyList<string>? Texts(string name, string key) =>
        Items(name, key, static (fields, item, path) => fields.Text(item ?? "", path, "string"));

    /// <inheritdoc cref="UInt"/>
    public IReadOnlyList<ulong>? UInts(string name, string key, string type = "uint64") =>
        Items(name, key, (fields, item, path) => fields.Unsigned(item ?? 0L, path, type));

    public IReadOnlyList<T>? List<T>(string name, string key, Func<EntryFields, T> read)
        where T : class =>
        Items(name, key, (fields, item, path) => fields.Part(item, path, read)) is { } items ? [.. items.OfType<T>()] : null;

    public SortedMap<string>? TextMap(string name, string key) =>
        Pairs(name, key, static (fields, item, path) => fields.Text(item ?? "", path, "string"));

    public SortedMap<T>? Map<T>(string name, string key, Func<EntryFields, T> read)
        where T : class => Pairs(name, key, (fields, item, path) => fields.Part(item, path, read)!);

    public T? Part<T>(string name, string key, Func<EntryFields, T> read)
        where T : class => Find(name, key) is { } value ? Part(value, GetPath(name), read) : null;

    /// <summary>
    /// Reads a map with arbitrary keys. One-element lists are unwrapped here too, because repeated blocks are parsed as lists.
    /// </summary>
    public FreeMap? FreeMap(string name, string key)
    {
        if (Find(name, key) is not { } value || AsMap(value, GetPath(name)) is not { } map) return null;
        return new FreeMap(map.Pairs.Select(pair => KeyValuePair.Create(
            pair.Key, Free(Only(pair.Value), GetPath(name, pair.Key), unpacks: pair.Value is List<object?> { Count: 1 }))));
    }

    private object? Free(object? value, string path, bool unpacks)
    {
        switch (value)
        {
            case null:
                NoValue(path);
                return null;
            case ConfigObject map:
                return new FreeMap(map.Pairs.Select(pair => KeyValuePair.Create(
                    pair.Key, Free(unpacks ? Only(pair.Value) : pair.Value, Shorten($"{path}.{pair.Key}"), unpacks))));
            case List<object?> list:
                return (object?[])[.. list.Select((item, i) => Free(item, Shorten($"{path}[{i}]"), unpacks))];
            default:
                return value;
        }
    }

    /// <summary>
    /// Returns the value of a field. The exact name takes precedence over other spellings, which then count as unknown keys.
    /// </summary>
    private object? Find(string name, string key)
    {
        int found = -1;
        for (int i = 0; i < _read.Length; i++)
        {
            string sourceKey = _source.Pairs[i].Key;
            if (sourceKey == name)
            {
                found = i;
                break;
            }

            bool isOther = sourceKey.Equals(name, StringComparison.OrdinalIgnoreCase)
                || sourceKey.Equals(key, StringComparison.OrdinalIgnoreCase);
            if (found < 0 && isOther) found = i;
        }

        if (found < 0) return null;
        _read[found] = true;
        return _source.Pairs[found].Value;
    }

    /// <summary>Entries for later Consul versions name a partition at the top level and in references to other services.</summary>
    private void CheckPartition()
    {
        const string Name = "Partition";
        if (Unsupported.CheckPartition(Text(Name, Name)) is { } error) _errors.Add($"'{GetPath(Name)}': {error}");
    }

    private string GetPath(string name) => _path.Length == 0 ? name : $"{_path}.{name}";

    private string GetPath(string name, string mapKey) => Shorten($"{GetPath(name)}[{mapKey}]");

    /// <summary>A path is copied for each value below it, so the input's keys must not make it long.</summary>
    private static string Shorten(string path) => path.Length <= PathLengthMax ? path : $"{path.AsSpan(0, PathLengthMax)}...";

    private List<T>? Items<T>(string name, string key, Func<EntryFields, object?, string, T> read)
    {
        object? value = Find(name, key);
        if (value is null) return null;
        List<object?> items = value switch
        {
            List<object?> list => list,
            ConfigObject { Pairs.Count: 0 } => [],
            _ => [value],
        };
        var result = new List<T>(items.Count);
        for (int i = 0; i < items.Count; i++)
        {
            result.Add(read(this, items[i], string.Create(CultureInfo.InvariantCulture, $"{GetPath(name)}[{i}]")));
        }

        return result;
    }

    private SortedMap<T>? Pairs<T>(string name, string key, Func<EntryFields, object?, string, T> read)
    {
        if (Find(name, key) is not { } value || AsMap(value, GetPath(name)) is not { } map) return null;
        return SortedMap<T>.Create(
            map.Pairs.Select(pair => KeyValuePair.Create(pair.Key, read(this, pair.Value, GetPath(name, pair.Key)))));
    }

    private T? Part<T>(object? value, string path, Func<EntryFields, T> read)
        where T : class => AsObject(value ?? new ConfigObject(), path) is { } part ? Read(part, path, _errors, read) : null;

    private ConfigObject? AsObject(object value, string path)
    {
        object? only = Only(value);
        if (only is null) NoValue(path);
        else if (only is not ConfigObject) _errors.Add($"'{path}' expected a map, got '{GoValueText.GetKind(only)}'");
        return only as ConfigObject;
    }

    /// <summary>Converts a value to a map. A list of maps is merged, and the last value of a key wins.</summary>
    private ConfigObject? AsMap(object value, string path)
    {
        if (Only(value) is not List<object?> pieces) return AsObject(value, path);
        var map = new ConfigObject();
        for (int i = 0; i < pieces.Count; i++)
        {
            string location = string.Create(CultureInfo.InvariantCulture, $"{path}[{i}]");
            if (pieces[i] is not { } piece) NoValue(location);
            else if (AsObject(piece, location) is { } part)
            {
                foreach ((string key, object? item) in part.Pairs) map[key] = item;
            }
        }

        return map;
    }

    private string Text(object value, string path, string type)
    {
        switch (Only(value))
        {
            case string text: return text;
            case bool flag: return flag ? "1" : "0";
            case long or double: return GoValueText.Format(Only(value));
            default:
                Mismatch(value, path, type);
                return "";
        }
    }

    /// <param name="parse">The suffix of the Go <c>strconv</c> function named in error messages: <c>Int</c> or <c>Uint</c>.</param>
    private long Number(object value, string path, string type, string parse = "Int")
    {
        switch (Only(value))
        {
            case long number: return number;
            case double number when number is >= long.MinValue and < (double)long.MaxValue: return (long)number;
            case bool flag: return flag ? 1 : 0;
            case "": return 0;
            case string text:
                if (Coercions.TryNumber(text, out long parsed, out string error)) return parsed;
                error = error.Replace("ParseInt", "Parse" + parse, StringComparison.Ordinal);
                _errors.Add($"cannot parse '{path}' as {parse.ToLowerInvariant()}: {error}");
                return 0;
            default:
                Mismatch(value, path, type);
                return 0;
        }
    }

    private ulong Unsigned(object value, string path, string type)
    {
        if (Only(value) is double and (>= long.MaxValue or < long.MinValue))
        {
            _errors.Add($"cannot parse '{path}', {GoValueText.Format(value)} overflows {type}");
            return 0;
        }

        long number = Number(value, path, type, "Uint");
        if (number >= 0 && (type != "uint32" || number <= uint.MaxValue)) return (ulong)number;
        _errors.Add(string.Create(CultureInfo.InvariantCulture, $"cannot parse '{path}', {number} overflows {type}"));
        return 0;
    }

    /// <summary>Unwraps a one-element list.</summary>
    private static object? Only(object? value) => value is List<object?> { Count: 1 } list ? list[0] : value;

    private void NoValue(string path) => _errors.Add($"'{path}' is null, and needs a value");

    private void Mismatch(object? value, string path, string type)
    {
        // The agent logs the errors of requests.
        bool isSecret = path == nameof(InlineCertificateConfigEntry.PrivateKey);
        if (Only(value) is { } only) _errors.Add(GoValueText.Mismatch(only, path, type, isSecret ? Secrets.Hidden : null));
        else NoValue(path);
    }
}
