using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Removes the rows that a caller may not read from lists, and applies <see cref="CheckCredentials"/>. An unfiltered list is returned as
/// is, and the remaining rows keep their object identity, which cached responses rely on to detect that they are still valid.
/// </summary>
internal sealed class ReplyFilter(Authorizer authorizer, ILogger logger)
{
    private readonly bool _allNodes = authorizer.ReadsNodes;
    private readonly bool _allServices = authorizer.ReadsServices;

    // Caches the last decision, because the rows of a service are adjacent.
    private string? _lastService;
    private bool _mayReadLast;

    public Authorizer Authorizer => authorizer;

    /// <summary>Whether any row was filtered out.</summary>
    public bool HasHidden { get; private set; }

    public bool Node(string name) => _allNodes || MayRead(AccessResource.Node, name);

    /// <summary>Returns whether the service may be read. An empty name, as in a node check, is always allowed.</summary>
    public bool Service(string name)
    {
        if (_allServices || name.Length == 0) return true;
        if (name == _lastService) return _mayReadLast;
        _lastService = name;
        return _mayReadLast = MayRead(AccessResource.Service, name);
    }

    public IReadOnlyList<Node> Nodes(IReadOnlyList<Node> rows) => _allNodes
        ? rows : Keep(rows, static (filter, node) => filter.Node(node.Name), "node", static node => node.Name);

    public IReadOnlyList<ServiceTags> Services(IReadOnlyList<ServiceTags> rows) => _allServices
        ? rows : Keep(rows, static (filter, row) => filter.Service(row.Service), "service", static row => row.Service);

    public IReadOnlyList<ServiceName> ServiceNames(IReadOnlyList<ServiceName> rows) => _allServices
        ? rows : Keep(rows, static (filter, row) => filter.Service(row.Name), "service", static row => row.Name);

    public IReadOnlyList<ServiceInstance> Instances(IReadOnlyList<ServiceInstance> rows) => authorizer.ReadsCatalog ? rows : Keep(
        rows, static (filter, row) => filter.Node(row.Node.Name) && filter.Service(row.Service.Service), "node",
        static row => row.Node.Name);

    /// <summary>Hides the credentials from every token, so that all tokens can share the responses.</summary>
    public IReadOnlyList<CheckServiceNode> Instances(IReadOnlyList<CheckServiceNode> rows) => authorizer.ReadsCatalog
        ? CheckCredentials.Hide(rows)
        : Keep(
            CheckCredentials.Hide(rows), static (filter, row) => filter.Node(row.Node.Name) && filter.Service(row.Service.Service), "node",
            static row => row.Node.Name);

    public IReadOnlyList<HealthCheck> Checks(IReadOnlyList<HealthCheck> rows) => KeepChecks(CheckCredentials.HideFrom(authorizer, rows));

    /// <summary>Filters the imported rows of a reply that also has local rows. Returns null if they are hidden.</summary>
    public IReadOnlyList<T>? Imports<T>(IReadOnlyList<T>? rows)
    {
        if (rows is not { Count: > 0 } || authorizer.ReadsImports) return rows;
        HasHidden = true;
        return null;
    }

    public IReadOnlyList<Coordinate> Coordinates(IReadOnlyList<Coordinate> rows) => _allNodes
        ? rows : Keep(rows, static (filter, row) => filter.Node(row.Node), "node", static row => row.Node);

    public Session? Session(Session? row) => row is null || MayRead(AccessResource.Session, row.Node) ? row : null;

    public IReadOnlyList<Session> Sessions(IReadOnlyList<Session> rows) => Keep(
        rows, static (filter, row) => filter.Authorizer.MayRead(AccessResource.Session, row.Node), "session", static row => row.Id);

    /// <summary>Filters a node's services and checks. Returns null if the node itself may not be read.</summary>
    public NodeInfo? Info(NodeInfo? node)
    {
        if (node is not null) node = CheckCredentials.Hide(node);
        if (node is null || authorizer.ReadsCatalog) return node;
        if (!Node(node.Node.Name))
        {
            Drop("node", node.Node.Name);
            return null;
        }

        IReadOnlyList<NodeService> services = ServicesByName(node.Services);
        IReadOnlyList<HealthCheck> checks = KeepChecks(node.Checks);
        return ReferenceEquals(services, node.Services) && ReferenceEquals(checks, node.Checks)
            ? node : node with { Services = services, Checks = checks };
    }

    public IReadOnlyList<NodeInfo> Infos(IReadOnlyList<NodeInfo> rows) =>
        authorizer.ReadsCatalog || rows.Count == 0 ? CheckCredentials.Hide(rows) : [.. rows.Select(Info).OfType<NodeInfo>()];

    public IReadOnlyList<NodeService> ServicesByName(IReadOnlyList<NodeService> rows) => _allServices
        ? rows : Keep(rows, static (filter, row) => filter.Service(row.Service), "service", static row => row.Id);

    /// <summary>Returns the visible rows, in their original order.</summary>
    public IReadOnlyList<T> Keep<T>(IReadOnlyList<T> rows, Func<ReplyFilter, T, bool> isShown, string kind, Func<T, string> getName)
    {
        List<T>? filtered = null;
        for (int i = 0; i < rows.Count; i++)
        {
            T row = rows[i];
            if (isShown(this, row))
            {
                filtered?.Add(row);
                continue;
            }

            Drop(kind, getName(row));
            if (filtered is not null) continue;
            filtered = new List<T>(rows.Count - 1);
            for (int before = 0; before < i; before++) filtered.Add(rows[before]);
        }

        return filtered ?? rows;
    }

    private IReadOnlyList<HealthCheck> KeepChecks(IReadOnlyList<HealthCheck> rows) => authorizer.ReadsCatalog ? rows : Keep(
        rows, static (filter, row) => filter.Node(row.Node) && filter.Service(row.ServiceName), "check", static row => row.CheckId);

    private bool MayRead(AccessResource resource, string name)
    {
        bool isShown = authorizer.MayRead(resource, name);
        HasHidden |= !isShown;
        return isShown;
    }

    private void Drop(string kind, string name)
    {
        HasHidden = true;
        if (logger.IsEnabled(LogLevel.Debug)) AccessLog.Dropped(logger, kind, name);
    }
}
