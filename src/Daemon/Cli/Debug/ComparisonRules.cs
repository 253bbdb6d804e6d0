namespace Consul.Fast.Daemon.Cli.Debug;

/// <summary>Defines which differences to ignore between two clusters with the same data.</summary>
internal sealed class ComparisonRules(IEnumerable<string> nodes, bool indexes, bool outputs)
{
    private static readonly HashSet<string> s_indexes = new(StringComparer.Ordinal) { "CreateIndex", "ModifyIndex", "LockIndex" };

    /// <summary>Fields whose values are never printed.</summary>
    private static readonly HashSet<string> s_secrets = new(StringComparer.Ordinal) { "Value", "SecretID", "Config", "Hash" };

    private readonly HashSet<string> _nodes = new(nodes, StringComparer.Ordinal);

    public void LeaveOut(IEnumerable<string> names) => _nodes.UnionWith(names);

    public bool CountsNode(string node) => !_nodes.Contains(node);

    public bool CountsField(string name) => (indexes || !s_indexes.Contains(name)) && (outputs || name != "Output");

    public static bool IsSecret(string name) => s_secrets.Contains(name);
}
