namespace Consul.Fast.Daemon.AutoJoin.Formats;

/// <summary>A value in a JSON, XML or YAML document. A missing value reads as empty, so paths need no null checks.</summary>
internal sealed class DataNode(string name)
{
    private static readonly DataNode s_missing = new("");

    private List<DataNode>? _children;

    /// <summary>The key or element name; empty for a list item in JSON or YAML.</summary>
    public string Name => name;

    /// <summary>The text of a scalar, including numbers and booleans.</summary>
    public string Text { get; set; } = "";

    public bool IsEmpty => Text.Length == 0 && _children is null;

    /// <summary>The items of a list, the members of an object, or the child elements of an element.</summary>
    public IReadOnlyList<DataNode> Items => _children ?? (IReadOnlyList<DataNode>)[];

    public DataNode First => _children?[0] ?? s_missing;

    /// <summary>The first direct child with the name.</summary>
    public DataNode this[string child] => _children?.Find(node => node.Name == child) ?? s_missing;

    /// <summary>Returns the first item whose <paramref name="member"/> has the given text.</summary>
    public DataNode Find(string member, string text) => _children?.Find(node => node[member].Text == text) ?? s_missing;

    public DataNode Add(string child)
    {
        var node = new DataNode(child);
        (_children ??= []).Add(node);
        return node;
    }
}
