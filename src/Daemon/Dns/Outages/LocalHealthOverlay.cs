using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Dns.Outages;

/// <summary>
/// Updates this agent's own instances in a last result from the local state, and removes those that the lookup no longer selects. It adds
/// no instance, because only a server can decide what the DNS token may see. Thread safe.
/// </summary>
internal sealed class LocalHealthOverlay(LocalState local, string ownDatacenter)
{
    /// <param name="request">The read that returned the result.</param>
    public object Apply(object result, QueryRequest request) => (result, request) switch
    {
        (IReadOnlyList<CheckServiceNode> instances, ServiceSpecificRequest lookup) when lookup.Datacenter == ownDatacenter =>
            instances.Select(each => Select(each, lookup)).OfType<CheckServiceNode>().ToArray(),
        (PreparedQueryExecuteResponse query, _) when query.Datacenter == ownDatacenter =>
            query.Where(instance => IsSelected(instance, query.Selection)),
        _ => result,
    };

    /// <summary>Another datacenter may have a node of the same name.</summary>
    public CheckServiceNode[] ApplyToGroup(IReadOnlyList<CheckServiceNode> instances, ServiceSpecificRequest lookup) =>
        [.. instances.Select(each => each.Node.Datacenter == ownDatacenter ? Select(each, lookup) : each).OfType<CheckServiceNode>()];

    private CheckServiceNode? Select(CheckServiceNode instance, ServiceSpecificRequest lookup) =>
        Update(instance) is { } current && (!IsLocal(current) || HasTags(current, lookup)) ? current : null;

    private static bool HasTags(CheckServiceNode instance, ServiceSpecificRequest lookup) => !lookup.SelectsByTags
        || lookup.RequiredTags!.All(tag => instance.Service.Tags?.Contains(tag, StringComparer.OrdinalIgnoreCase) == true);

    /// <summary>Consul and earlier releases send no selection, but the query must ignore any check that was already critical.</summary>
    private bool IsSelected(CheckServiceNode instance, ServiceQuery? selection) => !IsLocal(instance) || (Update(instance) is { } current
        && QuerySelection.Matches(current, selection ?? new ServiceQuery { IgnoreCheckIds = ListCriticalIds(instance) }));

    private static string[] ListCriticalIds(CheckServiceNode instance) =>
        [.. instance.Checks.Where(static check => check.Status == CheckStatus.Critical).Select(static check => check.CheckId)];

    private bool IsLocal(CheckServiceNode instance) => instance.Node.PeerName.Length == 0 && IsSame(instance.Node.Name, local.NodeName);

    /// <summary>
    /// Returns the instance with its current tags, metadata, weights and checks, which include maintenance. Null if it is deregistered, has
    /// moved, or has changed its role in the service mesh.
    /// </summary>
    private CheckServiceNode? Update(CheckServiceNode instance)
    {
        if (!IsLocal(instance)) return instance;
        NodeService known = instance.Service;
        if (local.Service(known.Id) is not { } current) return null;
        if (!IsSame(current.Service, known.Service) || current.Address != known.Address || current.Port != known.Port) return null;
        if (current.Kind != known.Kind || (known.Connect.Native && !current.Connect.Native)) return null;
        if (!IsSame(current.Proxy.DestinationServiceName, known.Proxy.DestinationServiceName)) return null;
        return instance with
        {
            Node = instance.Node with { Meta = local.Metadata },
            // With a tag override, the catalog's tags take precedence.
            Service = known with
            {
                Tags = current.EnableTagOverride ? known.Tags : current.Tags,
                Meta = current.Meta,
                Weights = current.Weights,
            },
            Checks = [.. local.Checks().Where(check => check.ServiceId is "" || IsSame(check.ServiceId, known.Id))],
        };
    }

    private static bool IsSame(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);
}
