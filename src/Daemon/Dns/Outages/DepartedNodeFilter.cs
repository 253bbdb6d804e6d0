using Consul.Fast.Daemon.Agent.Local;
using Consul.Fast.Daemon.Dns.Answers;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Dns.Outages;

/// <summary>
/// Removes the instances of left and failed LAN members from a result that no leader keeps current. A result that would have no usable
/// instance stays whole, because this agent may be the one that is cut off. Allocates only if a member has changed or an instance is
/// affected. Thread safe.
/// </summary>
internal sealed class DepartedNodeFilter(Func<MemberList> getMembers)
{
    private volatile Departures _known = new([], []);

    /// <param name="datacenter">The datacenter that the result was requested from.</param>
    public object Apply(object result, string datacenter, DnsSettings settings) => result switch
    {
        IReadOnlyList<CheckServiceNode> instances when datacenter == settings.Datacenter && IsAffected(instances) =>
            ServiceHealth.Usable([.. instances.Where(IsPresent)], settings.Config.OnlyPassing) is { Count: > 0 } usable ? usable : result,
        PreparedQueryExecuteResponse { Nodes: { } instances } query when query.Datacenter == settings.Datacenter && IsAffected(instances) =>
            query.Where(IsPresent) is { Nodes.Count: > 0 } remaining ? remaining : result,
        _ => result,
    };

    /// <summary>Filters the local datacenter's part of a group's instances. Their cached metadata does not show an outage.</summary>
    public IReadOnlyList<CheckServiceNode> ApplyToGroup(IReadOnlyList<CheckServiceNode> instances, DnsSettings settings) =>
        GetDepartedNames().Count > 0 && IsAffected(instances) ? FilterLocalPart(instances, settings) : instances;

    private IReadOnlyList<CheckServiceNode> FilterLocalPart(IReadOnlyList<CheckServiceNode> instances, DnsSettings settings)
    {
        ILookup<bool, CheckServiceNode> byIsLocal = instances.ToLookup(instance => instance.Node.Datacenter == settings.Datacenter);
        return [.. (IReadOnlyList<CheckServiceNode>)Apply(byIsLocal[true].ToArray(), settings.Datacenter, settings), .. byIsLocal[false]];
    }

    private bool IsAffected(IReadOnlyList<CheckServiceNode> instances)
    {
        for (int i = 0; i < instances.Count; i++)
        {
            if (!IsPresent(instances[i])) return true;
        }

        return false;
    }

    private bool IsPresent(CheckServiceNode instance) =>
        instance.Node.PeerName.Length > 0 || !GetDepartedNames().Contains(instance.Node.Name) || !PassesSerfCheck(instance);

    /// <summary>An external node has no such check. If it has failed already, the result is of a prepared query that ignores it.</summary>
    private static bool PassesSerfCheck(CheckServiceNode instance) =>
        instance.Checks.Any(static check => check is { CheckId: LocalState.SerfCheckId, Status: CheckStatus.Passing });

    private HashSet<string> GetDepartedNames()
    {
        MemberList members = getMembers();
        Departures known = _known;
        if (known.Members == members) return known.Names;
        IEnumerable<Member> departed = members.Where(static member => member.Status is MemberStatus.Left or MemberStatus.Failed);
        _known = known = new Departures(members, [.. departed.Select(static member => member.Name)]);
        return known.Names;
    }

    private sealed record Departures(MemberList Members, HashSet<string> Names);
}
