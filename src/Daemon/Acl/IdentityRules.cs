using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Acl;

/// <summary>The synthetic rules of service and node identities, and their datacenter scope.</summary>
internal static class IdentityRules
{
    /// <summary>
    /// Returns the rules for a service identity: register the service and its sidecar proxy, and discover all services and nodes.
    /// </summary>
    public static AccessRules ForService(string name) => Expand(
        Writes(AccessResource.Service, name),
        Writes(AccessResource.Service, name + "-sidecar-proxy"),
        ReadsAll(AccessResource.Service),
        ReadsAll(AccessResource.Node));

    /// <summary>Returns the rules for a node identity: register the node and discover all services.</summary>
    public static AccessRules ForNode(string name) => Expand(Writes(AccessResource.Node, name), ReadsAll(AccessResource.Service));

    /// <summary>
    /// Returns the rules with which a server reads the data that its xDS streams share. Reading trust bundles needs <c>service:write</c>.
    /// </summary>
    public static AccessRules ForMeshReads() => new()
    {
        Mesh = AccessLevel.Read,
        Named = [Writes(AccessResource.Service, "") with { IsPrefix = true }, ReadsAll(AccessResource.Node)],
    };

    /// <summary>Returns the rules of all identities that are valid in a datacenter.</summary>
    public static IEnumerable<AccessRules> Expand(
        IReadOnlyList<AclServiceIdentity>? services, IReadOnlyList<AclNodeIdentity>? nodes, string datacenter) =>
    [
        .. (services ?? []).Where(service => IsGoodIn(service.Datacenters, datacenter))
            .Select(static service => ForService(service.ServiceName)),
        .. (nodes ?? []).Where(node => node.Datacenter == datacenter).Select(static node => ForNode(node.NodeName)),
    ];

    /// <param name="datacenters">The datacenters that a policy or identity is scoped to; null or empty means all.</param>
    public static bool IsGoodIn(IReadOnlyList<string>? datacenters, string datacenter) =>
        datacenters is not { Count: > 0 } || datacenters.Contains(datacenter);

    private static AccessRule Writes(AccessResource resource, string name) =>
        new(resource, IsPrefix: false, name, AccessLevel.Write, ImpliesIntentions: true);

    private static AccessRule ReadsAll(AccessResource resource) =>
        new(resource, IsPrefix: true, "", AccessLevel.Read, ImpliesIntentions: true);

    private static AccessRules Expand(params AccessRule[] rules) => new() { Named = rules };
}
