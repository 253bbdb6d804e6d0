namespace Consul.Fast.Storage.Records;

/// <summary>A built-in rule text for templated policies. Agents compute the rules themselves, so they must match Consul's.</summary>
/// <param name="Rules">ACL rules in which <see cref="Placeholder"/> stands for the variable <c>Name</c>.</param>
public sealed record AclTemplate(string Name, string Id, string Description, string Rules)
{
    public const string Placeholder = "{{.Name}}";

    public const string Service = "builtin/service";

    public const string Node = "builtin/node";

    private const string IdPrefix = "00000000-0000-0000-0000-00000000000";

    /// <summary>All templates, ordered by name.</summary>
    public static IReadOnlyList<AclTemplate> All { get; } =
    [
        new("builtin/api-gateway", IdPrefix + "8", "Lets an API gateway register itself, and read the catalog and the mesh configuration.",
            "\nmesh = \"read\"" + ReadAll("node") + ReadAll("service") + Rule("service", Placeholder, "write")),
        new("builtin/dns", IdPrefix + "5", "Lets an agent respond to DNS queries for all nodes, services and prepared queries.",
            ReadAll("node") + ReadAll("service") + ReadAll("query")),
        new(Node, IdPrefix + "4", "Lets an agent register its node and discover all services.",
            Rule("node", Placeholder, "write") + ReadAll("service")),
        new("builtin/nomad-client", IdPrefix + "9", "Lets a Nomad client register services, and read agents, nodes and keys.",
            ReadAll("agent") + ReadAll("node") + Rule("service_prefix", "", "write") + ReadAll("key")),
        new("builtin/nomad-server", IdPrefix + "6", "Lets a Nomad server manage ACLs, register services, and read agents and nodes.",
            "\nacl = \"write\"" + ReadAll("agent") + ReadAll("node") + Rule("service_prefix", "", "write")),
        new(Service, IdPrefix + "3", "Lets a service register itself and its sidecar proxy, and discover all services and nodes.",
            Rule("service", Placeholder, "write") + Rule("service", Placeholder + "-sidecar-proxy", "write") + ReadAll("service")
            + ReadAll("node")),
    ];

    /// <summary>Whether the rules use the variable <c>Name</c>.</summary>
    public bool HasVariable => Rules.Contains(Placeholder, StringComparison.Ordinal);

    /// <summary>Returns the template with the name, or null if there is none.</summary>
    public static AclTemplate? Find(string name) => All.FirstOrDefault(template => template.Name == name);

    private static string ReadAll(string resource) => Rule(resource + "_prefix", "", "read");

    private static string Rule(string block, string name, string level) => $"\n{block} \"{name}\" {{\n\tpolicy = \"{level}\"\n}}";
}
