using System.Collections;
using System.Collections.Immutable;
using System.Net;
using System.Runtime.CompilerServices;

namespace Consul.Fast.Gossip.Membership;

/// <summary>
/// The members of a pool, sorted by name. Immutable. A change creates a new list that shares all other members with this list, so it takes
/// logarithmic time.
/// </summary>
[CollectionBuilder(typeof(MemberList), nameof(Create))]
public sealed class MemberList : IReadOnlyList<Member>
{
    private static readonly ImmutableSortedSet<Member> s_none =
        ImmutableSortedSet.Create<Member>(Comparer<Member>.Create(static (left, right) => string.CompareOrdinal(left.Name, right.Name)));

    private readonly ImmutableSortedSet<Member> _all;
    private readonly ImmutableSortedSet<Member> _servers;

    private MemberList(ImmutableSortedSet<Member> all, ImmutableSortedSet<Member> servers) => (_all, _servers) = (all, servers);

    public int Count => _all.Count;

    /// <summary>The servers among the members, sorted by name. This is the same object until a server changes.</summary>
    public IReadOnlyList<Member> Servers => _servers;

    public Member this[int index] => _all[index];

    public static MemberList Create(ReadOnlySpan<Member> members)
    {
        var list = new MemberList(s_none, s_none);
        foreach (Member member in members) list = list.With(member);
        return list;
    }

    /// <summary>Returns the member with this name, or null.</summary>
    public Member? Find(string name) =>
        _all.TryGetValue(new Member(name, IPAddress.None, 0, [], MemberStatus.None), out Member? found) ? found : null;

    /// <summary>Adds a member, or replaces the member with the same name.</summary>
    public MemberList With(Member member)
    {
        ArgumentNullException.ThrowIfNull(member);
        ImmutableSortedSet<Member> otherServers = _servers.Remove(member);
        return new MemberList(_all.Remove(member).Add(member), member.IsServer ? otherServers.Add(member) : otherServers);
    }

    /// <summary>Removes the member with the same name.</summary>
    public MemberList Without(Member member) => new(_all.Remove(member), _servers.Remove(member));

    public IEnumerator<Member> GetEnumerator() => _all.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
