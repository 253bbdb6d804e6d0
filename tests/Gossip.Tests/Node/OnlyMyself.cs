using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;

namespace Consul.Fast.Gossip.Tests.Node;

/// <summary>An admission policy that rejects every member except node a.</summary>
internal sealed class OnlyMyself : IPoolAdmission
{
    public bool Admits(Member candidate) => candidate.Name == "a";

    public bool AdmitsMerge(IReadOnlyList<Member> members) => ValidateMerge(members) is null;

    public string? ValidateMerge(IReadOnlyList<Member> members)
    {
        string? stranger = members.FirstOrDefault(static member => member.Name != "a")?.Name;
        return stranger is null ? null : $"Member '{stranger}' is not wanted";
    }
}
