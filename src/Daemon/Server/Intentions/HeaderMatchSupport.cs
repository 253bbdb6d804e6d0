using System.Net;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Server.Intentions;

/// <summary>
/// Recognizes the Consul agents that enforce <c>Contains</c> and <c>IgnoreCase</c> in intentions. A request does not show that, so the
/// caller's address is looked up in the gossip pool. Thread safe.
/// </summary>
/// <param name="getMembers">Returns the members of the LAN pool, as the same list until they change.</param>
internal sealed class HeaderMatchSupport(Func<IReadOnlyList<Member>> getMembers)
{
    private static readonly Version s_firstVersion = new(1, 20, 1);

    private Callers _callers = new([], []);

    public void AddTo(MethodTable table) => table.Inspect(IntentionMethods.Match, Mark);

    /// <summary>Marks the request of such an agent, so that the mark also reaches the leader.</summary>
    public void Mark(IntentionQueryRequest request, IPAddress caller)
    {
        if (request is not { KnowsNewerConditions: false, Match.WithSamenessGroups: not null }) return;
        IReadOnlyList<Member> members = getMembers();
        Callers callers = Volatile.Read(ref _callers);
        if (!ReferenceEquals(callers.Members, members)) Volatile.Write(ref _callers, callers = new(members, FindAddresses(members)));
        request.KnowsNewerConditions = callers.Addresses.Contains(Unmap(caller));
    }

    /// <summary>Every live agent at an address must qualify. A server never does, because it forwards the requests of others.</summary>
    private static HashSet<IPAddress> FindAddresses(IReadOnlyList<Member> members) =>
    [
        .. from member in members
           where member.Status == MemberStatus.Alive
           group member by Unmap(member.Address) into host
           where host.All(IsRecentClient)
           select host.Key,
    ];

    private static bool IsRecentClient(Member member) => member.Tag("role") == "node"
        && BuildVersion.TryFind(member.Tag("build"), out string version) && BuildVersion.IsAtLeast(version, s_firstVersion);

    private static IPAddress Unmap(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    private sealed record Callers(IReadOnlyList<Member> Members, HashSet<IPAddress> Addresses);
}
