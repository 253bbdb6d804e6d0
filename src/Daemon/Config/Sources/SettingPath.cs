using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>What a variable or a <c>-set</c> flag can name: a key, or an entry of a map.</summary>
/// <param name="Segments">The canonical key names and the entry names, from the root.</param>
/// <param name="Node">The key; for an entry, its map.</param>
/// <param name="Type">The type of the value.</param>
internal sealed record SettingPath(string[] Segments, SchemaNode Node, KeyType Type)
{
    public static SettingPath Root { get; } = new([], SchemaNode.Root, KeyType.Block);

    /// <summary>Whether this is a map whose entries have a known type.</summary>
    public bool HasEntries => Type is KeyType.StringMap or KeyType.StringListMap or KeyType.BlockMap;

    /// <summary>Whether the setting is a secret, or configures ACLs, encryption or TLS.</summary>
    public bool ConcernsSecurity => Node.IsSecret || VariableNames.HasSecurityWord(VariableNames.Format(Segments[0]));

    /// <summary>Parses a dot-separated path. The entry name of a map of strings may contain dots.</summary>
    /// <exception cref="FormatException">The path names no setting.</exception>
    public static SettingPath Parse(string text) => Find(text, out string error) ?? throw new FormatException(error);

    /// <summary>Like <see cref="Parse"/>, but returns null and the reason if the path names no setting.</summary>
    public static SettingPath? Find(string text, out string error)
    {
        SettingPath path = Root;
        string[] names = text.Split('.');
        error = names.Contains("") ? "a segment of the key is empty" : "";
        for (int i = 0; i < names.Length && error.Length == 0; i++)
        {
            string rest = string.Join('.', names[i..]);
            if (path.Type == KeyType.BlockMap) path = path.ToEntry(names[i]);
            else if (path.HasEntries) return path.ToEntry(rest);
            else if (path.Type != KeyType.Block) error = $"{path} can only be set as a whole";
            else if (path.Node.Find(rest) is { } last) return path.ToChild(last);
            else if (path.Node.Find(names[i]) is { } child) path = path.ToChild(child);
            else error = $"invalid config key{UnknownKey.Hint(path.Node, names[i], null)}";
        }

        return error.Length == 0 ? path : null;
    }

    public SettingPath ToChild(SchemaNode child) => new([.. Segments, child.Name], child, child.Key.Type);

    public SettingPath ToEntry(string name) => new([.. Segments, name], Node, Type switch
    {
        KeyType.BlockMap => KeyType.Block,
        KeyType.StringListMap => KeyType.StringList,
        _ => KeyType.String,
    });

    public override string ToString() => string.Join('.', Segments);
}
