using System.Globalization;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>
/// Validates one source against the key table and converts it to canonical names and types: <c>bool</c>, <c>long</c>, <c>double</c>,
/// <c>string</c>, lists and objects. All errors in a source are reported together.
/// </summary>
internal sealed class SourceDecoder
{
    private readonly List<string> _errors = [];
    private readonly List<string> _unknown = [];

    private SourceDecoder()
    {
    }

    /// <param name="source">The name of the source in error messages.</param>
    /// <exception cref="ConfigException">A key is unknown or a value has the wrong type.</exception>
    public static ConfigObject Decode(ConfigObject raw, string source) => Normalize(DecodeKeys(raw, source));

    /// <summary>The first step of <see cref="Decode"/>, which leaves every value at its path.</summary>
    /// <inheritdoc cref="Decode" path="/exception"/>
    public static ConfigObject DecodeKeys(ConfigObject raw, string source)
    {
        var decoder = new SourceDecoder();
        ConfigObject result = decoder.DecodeBlock(raw, SchemaNode.Root, "");
        if (decoder._errors.Count > 0)
            throw new ConfigException($"failed to parse {source}: {ErrorList.FormatDecoding(decoder._errors)}");

        if (decoder._unknown.Count > 0)
        {
            throw new ConfigException(
                $"failed to parse {source}: {ErrorList.Format(decoder._unknown)}");
        }

        return result;
    }

    /// <summary>The second step of <see cref="Decode"/>, which moves the values of newer and singular names within a source.</summary>
    /// <exception cref="ConfigException">The TLS settings conflict.</exception>
    public static ConfigObject Normalize(ConfigObject source)
    {
        TlsBlocks.Check(source);
        NewerNames.Translate(source);
        Singular(source, "service", "services");
        Singular(source, "check", "checks");
        return source;
    }

    /// <summary>Appends a singular block, such as <c>service</c>, to the corresponding plural list.</summary>
    private static void Singular(ConfigObject root, string single, string plural)
    {
        if (root[single] is not ConfigObject block) return;
        var list = root[plural] as List<object?> ?? [];
        list.Add(block);
        root[plural] = list;
        root[single] = null;
    }

    private ConfigObject DecodeBlock(ConfigObject raw, SchemaNode node, string path)
    {
        var result = new ConfigObject();
        foreach ((string name, object? value) in raw.Pairs)
        {
            SchemaNode? child = node.Find(name);
            if (child is null) _unknown.Add($"invalid config key {Join(path, name)}{UnknownKey.Hint(node, name, value)}");
            else if (value is not null) result[child.Name] = DecodeValue(value, child, Join(path, child.Name));
        }

        return result;
    }

    private object? DecodeValue(object value, SchemaNode node, string path) => node.Key.Type switch
    {
        // The agent's own partition only causes a warning.
        KeyType.String when node.Name is "partition" or "destination_partition" && path != "partition" => Partition(value, path),
        KeyType.Duration when Only(value) is bool or long or double => DurationMismatch(value, path),
        KeyType.String or KeyType.Duration => Text(value, path),
        KeyType.Bool => Bool(value, path),
        KeyType.Int => Integer(value, path, "int"),
        KeyType.UInt => Integer(value, path, "uint"),
        KeyType.Float => Float(value, path),
        KeyType.StringList => List(value, path, Text),
        KeyType.BlockList => List(AsList(value), path, (item, itemPath) => Block(item, itemPath, node)),
        KeyType.FreeMapList => List(AsList(value), path, (item, itemPath) => Block(item, itemPath, null)),
        KeyType.StringMap => Map(value, path, Text),
        KeyType.StringListMap => Map(value, path, (item, itemPath) => List(item, itemPath, Text)),
        KeyType.BlockMap => Map(value, path, (item, itemPath) => Block(item, itemPath, node)),
        KeyType.FreeMap => Block(value, path, null),
        _ => Block(value, path, node),
    };

    private object? Text(object value, string path) => Only(value) is string text ? text : Mismatch(value, path, "string");

    private object? Partition(object value, string path)
    {
        object? name = Text(value, path);
        if (Unsupported.CheckPartition(name as string) is { } error) _errors.Add($"'{path}': {error}");
        return name;
    }

    private object? Bool(object value, string path) => Only(value) is bool flag ? flag : Mismatch(value, path, "bool");

    private object? Float(object value, string path) => Only(value) switch
    {
        long whole => (double)whole,
        double fraction => fraction,
        _ => Mismatch(value, path, "float64"),
    };

    private object? Integer(object value, string path, string type)
    {
        value = Only(value);
        if (value is double fraction && fraction is >= long.MinValue and < (double)long.MaxValue) value = (long)fraction;
        if (value is not long number) return Mismatch(value, path, type);
        if (type == "int" || number >= 0) return number;
        _errors.Add(string.Create(CultureInfo.InvariantCulture, $"cannot parse '{path}', {number} overflows uint"));
        return null;
    }

    /// <summary>Unwraps a one-element list.</summary>
    private static object Only(object value) => value is List<object?> { Count: 1 } list && list[0] is { } only ? only : value;

    /// <summary>Wraps a single object in a list.</summary>
    private static object AsList(object value) => value is ConfigObject ? new List<object?> { value } : value;

    private List<object?>? List(object value, string path, Func<object, string, object?> decode)
    {
        if (value is not List<object?> items)
        {
            string remedy = value is string text
                ? $" (write [\"{(IsSecret(path) ? Secrets.Hidden : Secrets.RedactJoinAddress(text))}\"])" : "";
            _errors.Add($"'{path}': source data must be an array or slice, got {GoValueText.GetKind(value)}{remedy}");
            return null;
        }

        var result = new List<object?>(items.Count);
        for (int i = 0; i < items.Count; i++)
        {
            string itemPath = string.Create(CultureInfo.InvariantCulture, $"{path}[{i}]");
            if (items[i] is { } item && decode(item, itemPath) is { } decoded) result.Add(decoded);
        }

        return result;
    }

    private ConfigObject? Map(object value, string path, Func<object, string, object?> decode)
    {
        if (AsObject(value, path) is not { } map) return null;
        var result = new ConfigObject();
        foreach ((string name, object? item) in map.Pairs)
        {
            if (item is not null) result[name] = decode(item, $"{path}[{name}]");
        }

        return result;
    }

    /// <summary>Decodes a block with the keys of <paramref name="node"/>, or with arbitrary keys if the node is null.</summary>
    private ConfigObject? Block(object value, string path, SchemaNode? node)
    {
        ConfigObject? block = AsObject(value, path);
        return block is null || node is null ? block : DecodeBlock(block, node, path);
    }

    private ConfigObject? AsObject(object value, string path)
    {
        if (Only(value) is ConfigObject block) return block;
        _errors.Add($"'{path}' expected a map, got '{GoValueText.GetKind(value)}'");
        return null;
    }

    private object? Mismatch(object value, string path, string type)
    {
        string found = type == "string" && IsSecret(path) ? Secrets.Hidden : GoValueText.Format(value);
        _errors.Add(GoValueText.Mismatch(value, path, type, found) + Remedy(value, type, found));
        return null;
    }

    private object? DurationMismatch(object value, string path)
    {
        string found = GoValueText.Format(value), seconds = value is bool ? "30" : found;
        _errors.Add($"{GoValueText.Mismatch(value, path, "string", found)} (write a duration in quotes, such as \"{seconds}s\")");
        return null;
    }

    private static bool IsSecret(string path) =>
        path == "encrypt" || Secrets.IsSecretName(path) || path.Split('.', '[').Any(static name => name is "args" or "body" or "header");

    /// <summary>Suggests a fix for a type mismatch, which is usually caused by extra or missing quotes.</summary>
    private static string Remedy(object value, string type, string found) => (type, value) switch
    {
        // The parsed number may have lost digits, as in the version 1.10.
        ("string", double number) when !double.IsInteger(number) => " (write the value in quotes)",
        ("string", bool or long or double) => $" (write \"{found}\", in quotes)",
        ("bool", _) => " (write true or false, without quotes)",
        (not "string", string) when double.TryParse(found, CultureInfo.InvariantCulture, out _) => $" (write {found}, without quotes)",
        _ => "",
    };

    private static string Join(string path, string name) => path.Length == 0 ? name : $"{path}.{name}";
}
