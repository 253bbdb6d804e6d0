using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Tests.Acl.Writes;

/// <summary>
/// The rows that one write changed. The token must have write permission on the old and the new version of each row, unless the change is
/// one of the cascades that <see cref="IsCascade"/> lists.
/// </summary>
internal sealed class StateChange(ClusterState before, ClusterState after, Authorizer token)
{
    private readonly Dictionary<string, Row> _old = ReadRows(before);
    private readonly Dictionary<string, Row> _new = ReadRows(after);

    /// <summary>Whether a concurrent change of a session may have given a check the status that this write sets.</summary>
    public bool IsConcurrent { get; init; }

    /// <summary>The names of the changed rows. The first word is the table.</summary>
    public IEnumerable<string> Rows => _old.Keys.Union(_new.Keys).Where(HasChanged);

    public IEnumerable<string> Unauthorized =>
        from name in Rows
        let old = _old.GetValueOrDefault(name)
        let current = _new.GetValueOrDefault(name)
        where !(MayWrite(old, before) && MayWrite(current, after)) && !(old is not null && IsCascade(old, current))
        select $"{name}: {old?.Value} -> {current?.Value}";

    private static Dictionary<string, Row> ReadRows(ClusterState state)
    {
        var rows = new Dictionary<string, Row>();
        foreach (Node node in state.Nodes(null).Value)
        {
            Add("node", node.Name, node.Name, node, node.ModifyIndex);
            foreach (NodeService service in state.NodeServices(node.Name, null).Value!.Value.Services)
                Add("service", $"{node.Name}/{service.Id}", node.Name, service, service.ModifyIndex);
            foreach (HealthCheck check in state.NodeChecks(node.Name, null).Value)
                Add("check", $"{node.Name}/{check.CheckId}", node.Name, check, check.ModifyIndex);
            foreach (Coordinate point in state.NodeCoordinates(node.Name, null).Value)
                Add("coordinate", node.Name, node.Name, point, point.Point.Height);
        }

        foreach (Session session in state.Sessions(null).Value) Add("session", session.Id, session.Node, session, session.ModifyIndex);
        foreach (KvRow key in state.KvList([], null).Value) Add("key", Encoding.UTF8.GetString(key.Key), "", key.ToEntry(), key.ModifyIndex);
        foreach (PreparedQuery query in state.PreparedQueries(null).Value) Add("prepared", query.Id, "", query, query.ModifyIndex);
        foreach (IConfigEntry entry in state.ConfigEntries(ConfigEntryKinds.All, null).Value)
            Add("config", $"{entry.EntryKind}/{entry.Name}", "", entry, entry.ModifyIndex);
        return rows;

        void Add(string table, string name, string node, object value, double version) =>
            rows.Add($"{table} {name.ToLowerInvariant()}", new Row(node, value, version));
    }

    private bool HasChanged(string name) => _old.GetValueOrDefault(name)?.Version != _new.GetValueOrDefault(name)?.Version;

    private bool MayWrite(Row? row, ClusterState state) => row?.Value switch
    {
        null => true,
        Node or Coordinate or HealthCheck { ServiceId: "" } => token.MayWrite(AccessResource.Node, row.Node),
        NodeService service => token.MayWrite(AccessResource.Service, service.Service)
            && (state == before || service.Kind.Length == 0 || token.MayWrite(AccessResource.Service, service.Proxy.DestinationServiceName)),
        HealthCheck check => token.MayWrite(AccessResource.Service, state.NodeService(row.Node, check.ServiceId)!.Service),
        Session => token.MayWrite(AccessResource.Session, row.Node)
            && (state == before || token.MayWrite(AccessResource.Session, state.FindNodeByName(row.Node)!.Name)),
        DirEntry key => token.MayWriteKey(key.Key),
        // An unnamed query is protected only by its random ID.
        PreparedQuery query => query.Name.Length == 0 || token.MayWrite(AccessResource.Query, query.Name),
        ServiceIntentionsConfigEntry entry => token.MayWrite(AccessResource.Intention, entry.Name),
        IConfigEntry entry and (ServiceConfigEntry or ServiceResolverConfigEntry) => token.MayWrite(AccessResource.Service, entry.Name),
        _ => false,
    };

    /// <summary>Each cascade follows from a permission on the node, or from a change to another row, which is checked itself.</summary>
    private bool IsCascade(Row old, Row? current)
    {
        bool writesNode = old.Node.Length > 0 && token.MayWrite(AccessResource.Node, before.FindNodeByName(old.Node)?.Name ?? old.Node);
        return (old.Value, current?.Value) switch
        {
            // A node's writer may remove its services and checks, and a transaction may then reuse their IDs.
            (NodeService or HealthCheck, _) when writesNode && (current is null || IsRecreated(old, current)) => MayWrite(current, after),
            // It may also change the status of a service's check.
            (HealthCheck check, HealthCheck updated) when writesNode && check.ServiceId == updated.ServiceId => check.Status != updated.Status
                || FollowsChangedSession(check) || (IsConcurrent && check.FollowsSession),
            // A check follows the sessions with a name.
            (HealthCheck check, HealthCheck updated) => check.ServiceId == updated.ServiceId && FollowsChangedSession(check),
            // A session ends with its node, and when one of its checks fails or is removed.
            (Session session, null) => HasChanged($"node {session.Node.ToLowerInvariant()}")
                || (session.NodeChecks ?? []).Any(id => HasChanged($"check {session.Node}/{id}".ToLowerInvariant())),
            // The end of a session releases or deletes its keys, and deletes its queries.
            (DirEntry key, null or DirEntry { Session: "" }) => HasEnded(key.Session),
            (PreparedQuery query, null) => HasEnded(query.Session),
            _ => false,
        };
    }

    private static bool IsRecreated(Row old, Row current) => GetCreateIndex(old.Value) != GetCreateIndex(current.Value);

    private static ulong GetCreateIndex(object row) => (row as NodeService)?.CreateIndex ?? ((HealthCheck)row).CreateIndex;

    private bool HasEnded(string session) => _old.ContainsKey($"session {session}") && !_new.ContainsKey($"session {session}");

    private bool FollowsChangedSession(HealthCheck check) =>
        check.FollowsSession && Rows.Any(static name => name.StartsWith("session ", StringComparison.Ordinal));

    /// <param name="Node">The node that the row belongs to; empty if it has none.</param>
    private sealed record Row(string Node, object Value, double Version);
}
