using System.Net;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;

namespace Consul.Fast.Daemon.Server.Intentions;

/// <summary>
/// Recognizes the Consul agents that enforce <c>Contains</c> and <c>IgnoreCase</c> in intentions. A request does not show that, so the
/// caller's address is looked up in the gossip pool. Thread safe.
/// </summary>
internal sealed class HeaderMatchSupport
{
    private static readonly Version s_firstVersion = new(1, 20, 1);

    private readonly Lock _gate = new();

    /// <summary>The live members by name.</summary>
    private readonly Dictionary<string, (IPAddress Address, bool IsRecent)> _agents = new(StringComparer.Ordinal);

    /// <summary>The number of live members at each address, separately for recent clients and for all others.</summary>
    private readonly Dictionary<(IPAddress Address, bool IsRecent), int> _counts = [];

    public void AddTo(MethodTable table) => table.Inspect(IntentionMethods.Match, Mark);

    /// <summary>Handles a LAN member event. Does not block.</summary>
    public void OnMemberEvent(MemberEvent memberEvent)
    {
        Member member = memberEvent.Member;
        lock (_gate)
        {
            if (_agents.Remove(member.Name, out (IPAddress, bool) before) && --_counts[before] == 0) _counts.Remove(before);
            if (!memberEvent.IsPresent) return;
            (IPAddress, bool) agent = _agents[member.Name] = (Unmap(member.Address), IsRecentClient(member));
            _counts[agent] = _counts.GetValueOrDefault(agent) + 1;
        }
    }

    /// <summary>Marks the request of such an agent, so that the mark also reaches the leader.</summary>
    /// <remarks>Every live agent at the address must qualify. A server never does, because it forwards the requests of others.</remarks>
    public void Mark(IntentionQueryRequest request, IPAddress caller)
    {
        if (request is not { KnowsNewerConditions: false, Match.WithSamenessGroups: not null }) return;
        IPAddress address = Unmap(caller);
        lock (_gate) request.KnowsNewerConditions = _counts.ContainsKey((address, true)) && !_counts.ContainsKey((address, false));
    }

    private static bool IsRecentClient(Member member) => member.Tag("role") == "node"
        && BuildVersion.TryFind(member.Tag("build"), out string version) && BuildVersion.IsAtLeast(version, s_firstVersion);

    private static IPAddress Unmap(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}
