using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Acl;

/// <summary>What identities grant, as the rules that they stand for, and where.</summary>
internal static class IdentityRules
{
    /// <summary>An instance registers itself and its proxy, and finds all others.</summary>
    public static AccessRules OfService(string name) => Of(
        Writes(AccessResource.Service, name),
        Writes(AccessResource.Service, name + "-sidecar-proxy"),
        ReadsAll(AccessResource.Service),
        ReadsAll(AccessResource.Node));

    /// <summary>An agent registers its node, and finds all services.</summary>
    public static AccessRules OfNode(string name) => Of(Writes(AccessResource.Node, name), ReadsAll(AccessResource.Service));

    /// <summary>The rules of all that are good in a datacenter.</summary>
    public static IEnumerable<AccessRules> Of(
        IReadOnlyList<AclServiceIdentity>? services, IReadOnlyList<AclNodeIdentity>? nodes, string datacenter) =>
    [
        .. (services ?? []).Where(service => IsGoodIn(service.Datacenters, datacenter))
            .Select(static service => OfService(service.ServiceName)),
        .. (nodes ?? []).Where(node => node.Datacenter == datacenter).Select(static node => OfNode(node.NodeName)),
    ];

    /// <param name="datacenters">Those of a policy or an identity; none means all.</param>
    public static bool IsGoodIn(IReadOnlyList<string>? datacenters, string datacenter) =>
        datacenters is not { Count: > 0 } || datacenters.Contains(datacenter);

    private static AccessRule Writes(AccessResource resource, string name) =>
        new(resource, IsPrefix: false, name, AccessLevel.Write, ImpliesIntentions: true);

    private static AccessRule ReadsAll(AccessResource resource) =>
        new(resource, IsPrefix: true, "", AccessLevel.Read, ImpliesIntentions: true);

    private static AccessRules Of(params AccessRule[] rules) => new() { Named = rules };
}
