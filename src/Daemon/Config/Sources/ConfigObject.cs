using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>
/// An object parsed from JSON or HCL configuration. Values are <c>null</c>, <c>string</c>, <c>bool</c>, <c>long</c>, <c>double</c>,
/// <see cref="ConfigObject"/> or <c>List&lt;object?&gt;</c>. Keys keep their order and spelling.
/// </summary>
internal sealed class ConfigObject
{
    private readonly List<KeyValuePair<string, object?>> _pairs = [];
    private readonly Dictionary<string, int> _positions = new(StringComparer.Ordinal);
    private List<KeyValuePair<string, object?>>? _replaced;

    public IReadOnlyList<KeyValuePair<string, object?>> Pairs => _pairs;

    /// <summary>The pairs that a later value of the same key has replaced.</summary>
    public IReadOnlyList<KeyValuePair<string, object?>> Replaced => _replaced ?? [];

    public object? this[string key]
    {
        get => _positions.TryGetValue(key, out int position) ? _pairs[position].Value : null;
        set
        {
            if (_positions.TryGetValue(key, out int position))
            {
                (_replaced ??= []).Add(_pairs[position]);
                _pairs[position] = new(key, value);
                return;
            }

            _positions.Add(key, _pairs.Count);
            _pairs.Add(new(key, value));
        }
    }

    public bool Has(string key) => _positions.ContainsKey(key);

    /// <summary>Returns the value at a path, or null if the key or a parent block is missing.</summary>
    public object? At(ReadOnlySpan<SchemaNode> path)
    {
        object? value = this;
        foreach (SchemaNode level in path) value = (value as ConfigObject)?[level.Name];
        return value;
    }

    /// <summary>Sets the value at a path, creating missing parent blocks.</summary>
    public void SetAt(ReadOnlySpan<SchemaNode> path, object? value) => MapAt(path[..^1])[path[^1].Name] = value;

    /// <summary>Returns the object at a path, creating it and its parent blocks if necessary.</summary>
    public ConfigObject MapAt(ReadOnlySpan<SchemaNode> path)
    {
        ConfigObject block = this;
        foreach (SchemaNode level in path)
        {
            if (block[level.Name] is not ConfigObject next) block[level.Name] = next = new ConfigObject();
            block = next;
        }

        return block;
    }
}
