using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cache.Groups;

/// <summary>A cached read whose results can be merged across datacenters.</summary>
/// <param name="merge">Merges the members' rows, each paired with the name of its datacenter.</param>
internal sealed class GroupQuery<TRequest, TRow>(
    CacheType<TRequest, IReadOnlyList<TRow>> type, Func<IEnumerable<(string Datacenter, TRow Row)>, IEnumerable<TRow>> merge)
    where TRequest : QueryRequest
{
    public CacheType<TRequest, IReadOnlyList<TRow>> Type => type;

    /// <summary>The rules of the merged entries, which fetch nothing themselves.</summary>
    public CacheRules Rules { get; } = CacheRules.Simple($"group-{type.Rules.Name}");

    /// <summary>Whether the read covers the whole catalog, so that its blocking queries count as <see cref="Wakeups"/>.</summary>
    public bool IsCatalogWide { get; init; }

    public TRow[] Merge(IEnumerable<(string Datacenter, TRow Row)> rows) => [.. merge(rows)];
}

/// <summary>The reads that a datacenter group supports.</summary>
internal static class GroupQueries
{
    public static readonly GroupQuery<ServiceSpecificRequest, CheckServiceNode> HealthInstances = new(
        CacheTypes.HealthServices,
        static rows => rows.Select(static each => each.Row with { Node = Locate(each.Row.Node, each.Datacenter) }));

    public static readonly GroupQuery<ServiceSpecificRequest, ServiceInstance> CatalogInstances = new(
        CacheTypes.CatalogServices,
        static rows => rows.Select(static each => each.Row with { Node = Locate(each.Row.Node, each.Datacenter) }));

    public static readonly GroupQuery<DcSpecificRequest, ServiceTags> Services = new(
        CacheTypes.CatalogListServices,
        static rows => rows.GroupBy(static each => each.Row.Service, static each => each.Row.Tags, StringComparer.Ordinal)
            .Select(static service => new ServiceTags(service.Key, [.. service.SelectMany(static tags => tags).Distinct()])))
    {
        IsCatalogWide = true,
    };

    /// <summary>Traefik's watch mode and Fabio notice a change of health only through this read.</summary>
    public static readonly GroupQuery<ChecksInStateRequest, HealthCheck> Checks = new(
        CacheTypes.HealthChecks, static rows => rows.Select(static each => each.Row))
    {
        IsCatalogWide = true,
    };

    /// <summary>A node's stored datacenter can be empty or wrong, as after a restore under another name.</summary>
    private static Node Locate(Node node, string datacenter) =>
        node.Datacenter == datacenter ? node : node with { Datacenter = datacenter };
}
