using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Json;

/// <summary>
/// Reads the fields of one JSON object by case-insensitive name. If a key is repeated the last value wins, and <c>null</c> is treated as
/// absent. Getters never throw: <see cref="Finish"/> reports the first error in document order, whether a type mismatch or an unknown
/// field. Any names passed after the first are aliases.
/// </summary>
internal sealed class JsonFields
{
    /// <summary>
    /// Far more fields than any record has. It keeps the list of properties off the large object heap, where dead lists would lengthen
    /// every GC pause until the next full collection.
    /// </summary>
    private const int MaxFields = 2048;

    private readonly GoFieldPath _path;
    private readonly List<JsonProperty> _properties = [];
    private readonly bool[] _consumed;
    private bool _lenient;
    private bool _strictDurations;
    private int _errorAt = int.MaxValue;

    /// <param name="value">A JSON object. <c>null</c> is treated as an empty object, and any other value is an error.</param>
    /// <param name="typeName">The Go type name used in error messages, such as <c>structs.RegisterRequest</c>.</param>
    public JsonFields(JsonElement value, string typeName)
        : this(value, new GoFieldPath(typeName, null, ""))
    {
    }

    private JsonFields(JsonElement value, GoFieldPath path)
    {
        _path = path;
        if (value.ValueKind == JsonValueKind.Object && value.GetPropertyCount() > MaxFields)
        {
            Fail(-1, $"json: too many fields for {path.TypeName}: the limit is {MaxFields}");
        }
        else if (value.ValueKind == JsonValueKind.Object)
        {
            _properties.Capacity = value.GetPropertyCount();
            foreach (JsonProperty property in value.EnumerateObject()) _properties.Add(property);
        }
        else if (value.ValueKind is not (JsonValueKind.Null or JsonValueKind.Undefined))
        {
            Fail(-1, $"json: cannot unmarshal {KindName(value)} into Go value of type {path.TypeName}");
        }

        _consumed = new bool[_properties.Count];
    }

    /// <summary>The first error, in document order, among the fields read so far; null if there is none.</summary>
    public string? Error { get; private set; }

    /// <summary>Ignores unknown fields instead of rejecting them.</summary>
    public JsonFields Lenient()
    {
        _lenient = true;
        return this;
    }

    /// <summary>Rejects a partition other than the default partition, even though other unknown fields are ignored.</summary>
    public JsonFields RejectOtherPartitions()
    {
        for (int i = 0; i < _properties.Count; i++)
        {
            if (UnknownField.CheckPartition(_properties[i]) is { } error) Fail(i, error);
        }

        return this;
    }

    /// <summary>Rejects durations that are neither a string nor a number.</summary>
    public JsonFields StrictDurations()
    {
        _strictDurations = true;
        return this;
    }

    /// <summary>Checks for unknown fields, and returns the first error or null. Call it after reading all known fields.</summary>
    public string? Finish()
    {
        for (int i = 0; !_lenient && i < _consumed.Length && i < _errorAt; i++)
        {
            if (!_consumed[i] && UnknownField.GetError(_properties[i]) is { } error) Fail(i, error);
        }

        return Error;
    }

    public bool Has(params ReadOnlySpan<string> names) => TryFind(names, out _, out _);

    /// <summary>Returns whether the field is explicitly <c>null</c>, for the few fields where that differs from absent.</summary>
    public bool IsNull(params ReadOnlySpan<string> names)
    {
        int at = LastIndex(names);
        return at >= 0 && _properties[at].Value.ValueKind == JsonValueKind.Null;
    }

    public string String(params ReadOnlySpan<string> names)
    {
        if (!TryFind(names, out JsonElement value, out int at)) return "";
        return value.ValueKind == JsonValueKind.String ? value.GetString()! : WrongType(at, value, names, "string", "");
    }

    /// <summary>Reads a string whose Go type in Consul is a named string type.</summary>
    public string Named(string typeName, params ReadOnlySpan<string> names)
    {
        if (!TryFind(names, out JsonElement value, out int at)) return "";
        return value.ValueKind == JsonValueKind.String ? value.GetString()! : WrongType(at, value, names, _path.FullName(typeName), "");
    }

    public bool Bool(params ReadOnlySpan<string> names)
    {
        if (!TryFind(names, out JsonElement value, out int at)) return false;
        return value.ValueKind is JsonValueKind.True or JsonValueKind.False
            ? value.GetBoolean() : WrongType(at, value, names, "bool", false);
    }

    public long Int(params ReadOnlySpan<string> names)
    {
        if (!TryFind(names, out JsonElement value, out int at)) return 0;
        return value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out long number)
            ? number : WrongNumber(at, value, names, "int", 0L);
    }

    /// <summary>Reads an integer, clamping it to the 32-bit range.</summary>
    public int Int32(params ReadOnlySpan<string> names) => (int)Math.Clamp(Int(names), int.MinValue, int.MaxValue);

    public ulong UInt64(params ReadOnlySpan<string> names) => Unsigned(names, "uint64");

    /// <summary>Reads an unsigned integer whose Go type in Consul is <c>uint</c>.</summary>
    public ulong UInt(params ReadOnlySpan<string> names) => Unsigned(names, "uint");

    public double Double(params ReadOnlySpan<string> names)
    {
        if (!TryFind(names, out JsonElement value, out int at)) return 0;
        return TryDouble(value, out double number) ? number : WrongNumber(at, value, names, "float64", 0.0);
    }

    /// <summary>Reads a list of floats. Returns null if absent; a <c>null</c> item becomes 0.</summary>
    public IReadOnlyList<double>? Doubles(params ReadOnlySpan<string> names)
    {
        if (!TryFind(names, out JsonElement value, out int at)) return null;
        if (value.ValueKind != JsonValueKind.Array) return WrongType<IReadOnlyList<double>?>(at, value, names, "[]float64", null);
        var numbers = new double[value.GetArrayLength()];
        int count = 0;
        foreach (JsonElement item in value.EnumerateArray())
        {
            if (item.ValueKind == JsonValueKind.Null) count++;
            else numbers[count++] = TryDouble(item, out double number) ? number : WrongNumber(at, item, names, "float64", 0.0);
        }

        return numbers;
    }

    /// <summary>
    /// Reads a duration string such as <c>10s</c>, or a number of nanoseconds. Any other JSON type yields zero, or an error if durations
    /// are strict.
    /// </summary>
    public long DurationNs(params ReadOnlySpan<string> names)
    {
        if (!TryFind(names, out JsonElement value, out int at)) return 0;
        switch (value.ValueKind)
        {
            case JsonValueKind.Number:
                return value.TryGetInt64(out long number) ? number : (long)value.GetDouble();
            case JsonValueKind.String:
                if (GoDuration.TryParse(value.GetString()!, out long parsed, out string error)) return parsed;
                Fail(at, error);
                return 0;
            default:
                if (_strictDurations) Fail(at, $"strconv.ParseFloat: parsing {GoText.Quote(value.GetRawText())}: invalid syntax");
                return 0;
        }
    }

    /// <summary>Reads an RFC 3339 time. Returns the zero time if absent.</summary>
    public GoTime GoTime(params ReadOnlySpan<string> names)
    {
        if (!TryFind(names, out JsonElement value, out int at)) return default;
        if (value.ValueKind == JsonValueKind.String && Storage.Records.GoTime.TryParse(value.GetString()!, out GoTime time)) return time;
        Fail(at, GoTimeError.Describe(value.GetRawText()));
        return default;
    }

    /// <summary>Reads bytes encoded as standard padded base64.</summary>
    public byte[]? Bytes(params ReadOnlySpan<string> names)
    {
        if (!TryFind(names, out JsonElement value, out int at)) return null;
        if (value.ValueKind != JsonValueKind.String) return WrongType<byte[]?>(at, value, names, "[]uint8", null);
        if (JsonBase64.TryDecode(value.GetString()!, out byte[] bytes, out string error)) return bytes;
        Fail(at, error);
        return null;
    }

    /// <summary>Reads a list of strings. Returns null, not an empty list, if absent.</summary>
    public IReadOnlyList<string>? Strings(params ReadOnlySpan<string> names)
    {
        if (!TryFind(names, out JsonElement value, out int at)) return null;
        if (value.ValueKind == JsonValueKind.Array) return Strings(value, at, names);
        return WrongType<IReadOnlyList<string>?>(at, value, names, "[]string", null);
    }

    public SortedMap<string>? StringMap(params ReadOnlySpan<string> names)
    {
        if (!TryFind(names, out JsonElement value, out int at)) return null;
        if (value.ValueKind != JsonValueKind.Object) return WrongType<SortedMap<string>?>(at, value, names, "map[string]string", null);
        var pairs = new List<KeyValuePair<string, string>>();
        foreach (JsonProperty property in value.EnumerateObject()) pairs.Add(new(property.Name, Text(property.Value, at, names)));
        return SortedMap<string>.Create(pairs);
    }

    /// <summary>Reads a map of string lists, such as the headers of an HTTP check.</summary>
    public SortedMap<IReadOnlyList<string>?>? StringListMap(params ReadOnlySpan<string> names)
    {
        if (GetByKind(names, JsonValueKind.Object, static (_, type) => type, "map[string][]string") is not { } map) return null;
        int at = LastIndex(names);
        var pairs = new List<KeyValuePair<string, IReadOnlyList<string>?>>();
        foreach (JsonProperty property in map.EnumerateObject())
        {
            IReadOnlyList<string>? list = property.Value.ValueKind switch
            {
                JsonValueKind.Array => Strings(property.Value, at, names),
                JsonValueKind.Null => null,
                _ => WrongType<IReadOnlyList<string>?>(at, property.Value, names, "[]string", null),
            };
            pairs.Add(new(property.Name, list));
        }

        return SortedMap<IReadOnlyList<string>?>.Create(pairs);
    }

    /// <summary>Reads a map of strings to arbitrary values.</summary>
    public FreeMap? FreeMap(params ReadOnlySpan<string> names) =>
        GetByKind(names, JsonValueKind.Object, static (_, type) => type, "map[string]interface {}") is { } map
            ? JsonFreeMap.Read(map)
            : null;

    /// <summary>Returns the raw value, for fields that need custom decoding.</summary>
    public JsonElement? Any(params ReadOnlySpan<string> names) => TryFind(names, out JsonElement value, out _) ? value : null;

    /// <summary>Reads a nested object with <paramref name="decode"/>. Its errors are propagated to this object.</summary>
    public T? Nested<T>(string typeName, Func<JsonFields, T> decode, params ReadOnlySpan<string> names)
        where T : class => GetByKind(names, JsonValueKind.Object, static (path, type) => path.FullName(type), typeName) is { } value
        ? Decode(value, typeName, decode, LastIndex(names), names) : null;

    /// <summary>Reads a list of objects; a <c>null</c> item stays null.</summary>
    public IReadOnlyList<T?>? List<T>(string typeName, Func<JsonFields, T> decode, params ReadOnlySpan<string> names)
        where T : class
    {
        if (GetByKind(names, JsonValueKind.Array, static (path, type) => path.GetList(type), typeName) is not { } array) return null;
        int at = LastIndex(names);
        var list = new List<T?>(array.GetArrayLength());
        foreach (JsonElement item in array.EnumerateArray())
        {
            list.Add(item.ValueKind == JsonValueKind.Null ? null : Decode(item, typeName, decode, at, names));
        }

        return list;
    }

    /// <summary>Reads a list of objects, dropping <c>null</c> items.</summary>
    public IReadOnlyList<T>? Rows<T>(string typeName, Func<JsonFields, T> decode, params ReadOnlySpan<string> names)
        where T : class => List(typeName, decode, names) is { } list ? [.. list.OfType<T>()] : null;

    /// <summary>Reads a map of objects.</summary>
    public SortedMap<T>? Map<T>(string typeName, Func<JsonFields, T> decode, params ReadOnlySpan<string> names)
    {
        if (GetByKind(names, JsonValueKind.Object, static (path, type) => $"map[string]{path.FullName(type)}", typeName) is not { } map)
            return null;
        int at = LastIndex(names);
        var pairs = new List<KeyValuePair<string, T>>();
        foreach (JsonProperty property in map.EnumerateObject())
        {
            pairs.Add(new(property.Name, Decode(property.Value, typeName, decode, at, names)));
        }

        return SortedMap<T>.Create(pairs);
    }

    /// <summary>Records an error for a field that was read with <see cref="Any"/>.</summary>
    public void Fail(string error, params ReadOnlySpan<string> names) => Fail(LastIndex(names), error);

    private ulong Unsigned(ReadOnlySpan<string> names, string type)
    {
        if (!TryFind(names, out JsonElement value, out int at)) return 0;
        return value.ValueKind == JsonValueKind.Number && value.TryGetUInt64(out ulong number)
            ? number : WrongNumber(at, value, names, type, 0UL);
    }

    private T Decode<T>(JsonElement value, string typeName, Func<JsonFields, T> decode, int at, ReadOnlySpan<string> names)
    {
        if (value.ValueKind is not (JsonValueKind.Object or JsonValueKind.Null))
        {
            WrongType(at, value, names, _path.FullName(typeName), 0);
            value = default;
        }

        var fields = new JsonFields(value, new GoFieldPath(typeName, _path, Used(at, names)));
        T decoded = decode(fields);
        if (fields.Finish() is { } error) Fail(at, error);
        return decoded;
    }

    /// <param name="typeText">Returns the type name for error messages. Only called on error.</param>
    private JsonElement? GetByKind(
        ReadOnlySpan<string> names, JsonValueKind kind, Func<GoFieldPath, string, string> typeText, string typeName)
    {
        if (!TryFind(names, out JsonElement value, out int at)) return null;
        return value.ValueKind == kind ? value : WrongType<JsonElement?>(at, value, names, typeText(_path, typeName), null);
    }

    private string[] Strings(JsonElement array, int at, ReadOnlySpan<string> names)
    {
        var texts = new string[array.GetArrayLength()];
        int count = 0;
        foreach (JsonElement item in array.EnumerateArray()) texts[count++] = Text(item, at, names);
        return texts;
    }

    private string Text(JsonElement value, int at, ReadOnlySpan<string> names) => value.ValueKind switch
    {
        JsonValueKind.String => value.GetString()!,
        JsonValueKind.Null => "",
        _ => WrongType(at, value, names, "string", ""),
    };

    private bool TryFind(ReadOnlySpan<string> names, out JsonElement value, out int at)
    {
        at = LastIndex(names);
        value = at < 0 ? default : _properties[at].Value;
        return at >= 0 && value.ValueKind != JsonValueKind.Null;
    }

    /// <summary>Returns the index of the field's effective occurrence, or -1. Marks all of its occurrences as known.</summary>
    private int LastIndex(ReadOnlySpan<string> names)
    {
        int found = -1;
        foreach (string name in names)
        {
            int last = -1;
            for (int i = 0; i < _properties.Count; i++)
            {
                if (!IsNamed(_properties[i], name)) continue;
                _consumed[i] = true;
                last = i;
            }

            if (found < 0) found = last;
        }

        return found;
    }

    /// <summary>
    /// Compares a property name. Every getter scans all properties, so unescaped ASCII names are compared without allocating.
    /// </summary>
    private static bool IsNamed(JsonProperty property, string name)
    {
        ReadOnlySpan<byte> raw = JsonMarshal.GetRawUtf8PropertyName(property);
        if (raw.Length < name.Length) return false;
        return Ascii.IsValid(raw) && !raw.Contains((byte)'\\')
            ? Ascii.EqualsIgnoreCase(raw, name) : property.Name.Equals(name, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Reads a double, rejecting numbers that overflow.</summary>
    private static bool TryDouble(JsonElement value, out double number)
    {
        number = 0;
        return value.ValueKind == JsonValueKind.Number && value.TryGetDouble(out number) && double.IsFinite(number);
    }

    private T WrongNumber<T>(int at, JsonElement value, ReadOnlySpan<string> names, string type, T fallback)
    {
        string kind = value.ValueKind == JsonValueKind.Number
            ? string.Create(CultureInfo.InvariantCulture, $"number {value.GetRawText()}") : KindName(value);
        return WrongType(at, kind, names, type, fallback);
    }

    private T WrongType<T>(int at, JsonElement value, ReadOnlySpan<string> names, string type, T fallback) =>
        WrongType(at, KindName(value), names, type, fallback);

    /// <param name="names">The field's name and aliases. The error names whichever the input used.</param>
    private T WrongType<T>(int at, string kind, ReadOnlySpan<string> names, string type, T fallback)
    {
        Fail(at, $"json: cannot unmarshal {kind} into Go struct field {_path.Format(Used(at, names))} of type {type}");
        return fallback;
    }

    private string Used(int at, ReadOnlySpan<string> names)
    {
        foreach (string name in names)
        {
            if (IsNamed(_properties[at], name)) return name;
        }

        return names[0];
    }

    private void Fail(int at, string error)
    {
        if (at >= _errorAt) return;
        _errorAt = at;
        Error = error;
    }

    /// <summary>Returns the name that Go's errors use for a value's JSON type.</summary>
    internal static string KindName(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => "object",
        JsonValueKind.Array => "array",
        JsonValueKind.String => "string",
        JsonValueKind.Number => "number",
        JsonValueKind.Null => "null",
        _ => "bool",
    };
}
