namespace Consul.Fast.Daemon.Json.Trees;

/// <summary>The type of a value in JSON or YAML.</summary>
internal enum DataKind
{
    Text,

    /// <summary>An unquoted scalar, which may be a number, a boolean or, if it is empty, null.</summary>
    Plain,

    List,
    Map,
}

/// <summary>A value in a JSON, XML or YAML document. A missing value reads as empty, so paths need no null checks.</summary>
internal sealed class DataNode(string name)
{
    private static readonly DataNode s_missing = new("");

    private List<DataNode>? _children;

    /// <summary>The key or element name; empty for a list item in JSON or YAML.</summary>
    public string Name => name;

    /// <summary>The text of a scalar, including numbers and booleans.</summary>
    public string Text { get; set; } = "";

    public DataKind Kind { get; set; }

    /// <summary>The scalar as a boolean of YAML 1.1, which Kubernetes uses; null for any other text.</summary>
    public bool? Boolean => Text switch
    {
        "true" or "True" or "TRUE" or "yes" or "Yes" or "YES" or "y" or "Y" or "on" or "On" or "ON" => true,
        "false" or "False" or "FALSE" or "no" or "No" or "NO" or "n" or "N" or "off" or "Off" or "OFF" => false,
        _ => null,
    };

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

    /// <summary>Adds a child, and removes any other child with its name.</summary>
    public DataNode Replace(string child)
    {
        _children?.RemoveAll(node => node.Name == child);
        return Add(child);
    }

    /// <summary>Takes the value of another node. The nodes then share their descendants.</summary>
    public void Assign(DataNode source) => (Kind, Text, _children) = (source.Kind, source.Text, source._children?.ToList());

    /// <summary>Adds the members of a map that this map lacks.</summary>
    public void Merge(DataNode source)
    {
        foreach (DataNode member in source.Items)
        {
            if (this[member.Name] == s_missing) (_children ??= []).Add(member);
        }
    }
}
