namespace Consul.Fast.Daemon.Json;

/// <summary>
/// The position of an object in a JSON body, used to reproduce Go's decoding errors. Those errors name the struct that holds the field, and
/// the field path from the root. A type with a custom unmarshaler has no name, and hides the path inside it.
/// </summary>
/// <param name="typeName">The Go type name, such as <c>structs.NodeService</c>. An unqualified name is in the parent's package.</param>
/// <param name="parent">Null for the root.</param>
/// <param name="parentField">The field of the parent that holds the object.</param>
internal sealed class GoFieldPath(string typeName, GoFieldPath? parent, string parentField)
{
    private static readonly HashSet<string> s_customDecoders = new(StringComparer.Ordinal)
    {
        "structs.ACLPolicy", "structs.ACLRole", "structs.ACLToken", "structs.CheckDefinition", "structs.CheckType",
        "structs.ConnectProxyConfig", "structs.DeregisterRequest", "structs.ExposePath",
        "structs.HealthCheckDefinition", "structs.ServiceConnect", "structs.ServiceDefinition", "structs.Upstream",
        "api.HealthCheckDefinition", "struct { Hash string; CreatedAt string; UpdatedAt string; *structs.Alias }",
    };

    /// <summary>The names that the registration types have in Consul's <c>api</c> package, which transactions use.</summary>
    private static readonly Dictionary<string, string> s_apiNames = new()
    {
        ["ConnectProxyConfig"] = "AgentServiceConnectProxyConfig",
        ["ServiceConnect"] = "AgentServiceConnect",
        ["Weights"] = "AgentWeights",
    };

    /// <summary>Slices that have named types in Go.</summary>
    private static readonly Dictionary<string, string> s_lists = new()
    {
        ["structs.CheckType"] = "structs.CheckTypes",
        ["structs.HealthCheck"] = "structs.HealthChecks",
        ["structs.IntentionPermission"] = "[]*structs.IntentionPermission",
        ["structs.Upstream"] = "structs.Upstreams",
    };

    public string TypeName => parent is null ? typeName : parent.FullName(typeName);

    /// <summary>The Go package of the type; empty if it has none.</summary>
    private string Package => TypeName[..Math.Max(0, TypeName.IndexOf('.', StringComparison.Ordinal))];

    /// <summary>Returns the package-qualified name of a type nested in this one.</summary>
    public string FullName(string name)
    {
        if (Package.Length == 0 || name.Contains('.', StringComparison.Ordinal)) return name;
        return Package == "api" ? $"api.{s_apiNames.GetValueOrDefault(name, name)}" : $"{Package}.{name}";
    }

    public string GetList(string name) => s_lists.GetValueOrDefault(FullName(name), "[]" + FullName(name));

    /// <summary>Returns the path of one of this object's fields, as Go's errors print it.</summary>
    public string Format(string name)
    {
        var steps = new Stack<(GoFieldPath Holder, string Field)>();
        for (GoFieldPath? at = this; at is not null; at = at.Parent)
        {
            steps.Push((at, name));
            name = at.Field;
        }

        string holder = "";
        var way = new List<string>(steps.Count);
        foreach ((GoFieldPath at, string step) in steps)
        {
            bool hidden = s_customDecoders.Contains(at.TypeName);
            if (hidden && way.Count > 0) break;
            holder = hidden ? "" : at.TypeName[(at.TypeName.IndexOf('.', StringComparison.Ordinal) + 1)..];
            way.Add(step);
        }

        return $"{holder}.{string.Join('.', way)}";
    }

    private GoFieldPath? Parent => parent;

    private string Field => parentField;
}
