namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>A node in the configuration schema: a key and its child keys.</summary>
internal sealed class SchemaNode
{
    private readonly Dictionary<string, SchemaNode> _children = new(StringComparer.OrdinalIgnoreCase);

    private SchemaNode(ConfigKey key, SchemaNode? parent = null)
    {
        Key = key;
        Name = key.Name;
        IsSecret = key.IsSecret || parent is { IsSecret: true } || Name.EndsWith("token", StringComparison.Ordinal);
    }

    /// <summary>The root of the configuration schema.</summary>
    public static SchemaNode Root { get; } = Build();

    public ConfigKey Key { get; }

    public string Name { get; }

    /// <summary>Whether the key's values are credentials.</summary>
    public bool IsSecret { get; }

    /// <summary>The direct child keys, by their names and their aliases.</summary>
    public IReadOnlyDictionary<string, SchemaNode> ChildrenByName => _children;

    /// <summary>The direct child keys, excluding aliases.</summary>
    public IEnumerable<SchemaNode> Children =>
        _children.Where(static pair => pair.Key == pair.Value.Name).Select(static pair => pair.Value);

    /// <summary>Finds a child key by its name or alias, case-insensitively.</summary>
    public SchemaNode? Find(string name) => _children.GetValueOrDefault(name);

    /// <summary>Returns the nodes along a key path, including the last.</summary>
    public SchemaNode[] PathTo(string path)
    {
        string[] levels = ConfigKey.Segments(path);
        var nodes = new SchemaNode[levels.Length];
        SchemaNode node = this;
        for (int i = 0; i < levels.Length; i++) nodes[i] = node = node._children[levels[i]];
        return nodes;
    }

    /// <summary>Returns the key at a path.</summary>
    public ConfigKey KeyAt(string path) => PathTo(path)[^1].Key;

    private static SchemaNode Build()
    {
        var root = new SchemaNode(new ConfigKey("", KeyType.Block));
        var byPath = new Dictionary<string, SchemaNode>(StringComparer.Ordinal) { [""] = root };
        IReadOnlyList<ConfigKey> keys = KeyTable.All();
        foreach (ConfigKey key in keys)
        {
            SchemaNode parent = byPath[ParentPath(key.Path)];
            var node = new SchemaNode(key, parent);
            byPath.Add(key.Path, node);
            parent._children.Add(node.Name, node);
            if (key.Alias is not null) parent._children.Add(key.Alias, node);
        }

        // Link shared keys only after all blocks are complete, because blocks that share keys may nest recursively.
        foreach (ConfigKey key in keys.Where(static key => key.Like is not null))
        {
            SchemaNode target = byPath[key.Path];
            foreach ((string name, SchemaNode child) in byPath[key.Like!]._children) target._children.Add(name, child);
        }

        return root;
    }

    private static string ParentPath(string path)
    {
        string parent = string.Join('.', ConfigKey.Segments(path)[..^1]);
        if (parent.EndsWith("[]", StringComparison.Ordinal)) return parent[..^2];
        return parent.EndsWith(".<name>", StringComparison.Ordinal) ? parent[..^".<name>".Length] : parent;
    }
}
