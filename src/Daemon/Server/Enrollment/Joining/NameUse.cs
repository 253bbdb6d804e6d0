using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Server.Leader;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Server.Enrollment;

/// <summary>What a datacenter knows of a node name, in any case, and whether a client token may take that name. Pure.</summary>
internal sealed record NameUse
{
    /// <summary>Covers the time from a join until the leader sees the host in gossip.</summary>
    private static readonly TimeSpan s_reservation = TimeSpan.FromMinutes(1);

    /// <summary>Whether a server is a member under this name, or still has a host token for it.</summary>
    public bool IsServer { get; init; }

    /// <summary>Whether a role, or a token other than a host token, has the name's node identity.</summary>
    public bool HasOtherIdentity { get; init; }

    public bool IsMember { get; init; }

    public bool IsAlive { get; init; }

    public bool IsRegistered { get; init; }

    /// <summary>Whether the catalog has the name as a node without an agent.</summary>
    public bool IsExternal { get; init; }

    /// <summary>When the name's latest host token was created; null if it has none.</summary>
    public DateTimeOffset? JoinedAt { get; init; }

    public static NameUse Find(string name, string datacenter, ClusterState state, IEnumerable<Member> pool)
    {
        Member[] members = [.. pool.Where(member => IsName(member.Name))];
        ILookup<bool, AclToken> tokens = state.FindAclTokens(token => Grants(token.NodeIdentities, token.TemplatedPolicies))
            .ToLookup(token => JoinTokenRules.IsHostTokenOf(token, name));
        bool isRegistered = state.FindNodeByName(name) is not null;
        return new NameUse
        {
            IsServer = members.Any(static member => member.IsServer)
                || tokens[true].Any(static token => JoinTokenRules.ReadHostToken(token)?.Admitter == JoinTokenRules.ServerAdmitter),
            HasOtherIdentity = tokens[false].Any()
                || state.AclRoles(watches: null).Value.Any(role => Grants(role.NodeIdentities, role.TemplatedPolicies)),
            IsMember = members.Length > 0,
            IsAlive = members.Any(static member => member.Status is MemberStatus.Alive or MemberStatus.Leaving),
            IsRegistered = isRegistered,
            IsExternal = isRegistered && state.NodeCheck(name, MemberReconciler.SerfCheckId) is null,
            JoinedAt = tokens[true].Max(static token => (DateTimeOffset?)token.CreateTime.ToUtc()),
        };

        bool IsName(string other) => other.Equals(name, StringComparison.OrdinalIgnoreCase);

        bool Grants(IReadOnlyList<AclNodeIdentity>? identities, IReadOnlyList<AclTemplatedPolicy>? templates) =>
            identities?.Any(identity => IsName(identity.NodeName) && identity.Datacenter == datacenter) == true
            || templates?.Any(template => template.TemplateName == AclTemplate.Node && IsName(template.Variable)) == true;
    }

    /// <summary>Returns whether a certificate for the name is that of its current host, and not of an earlier one.</summary>
    /// <param name="certifiedAt">When the certificate was issued, in whole seconds; null if the client has proven none.</param>
    public bool IsHeldBy(DateTimeOffset? certifiedAt) => certifiedAt is { } issued && !IsExternal
        && (JoinedAt is { } joined ? issued.ToUnixTimeSeconds() >= joined.ToUnixTimeSeconds() : IsMember);

    /// <summary>Returns why a client token must not have the name, or null.</summary>
    /// <inheritdoc cref="IsHeldBy" path="/param"/>
    public string? FindObstacle(DateTimeOffset? certifiedAt, DateTimeOffset now) => this switch
    {
        { IsServer: true } => "a server has this name",
        { HasOtherIdentity: true } => "another ACL token or a role has the node identity of this name",
        _ when IsHeldBy(certifiedAt) => null,
        { IsAlive: true } => "a running host has this name",
        { IsExternal: true } => "an external node has this name",
        { JoinedAt: { } joined } => now - joined < s_reservation ? "another host has joined with this name within the last minute" : null,
        { IsMember: true } or { IsRegistered: true } => "a host without a host token has this name; 'consul-fast init remove' frees it",
        _ => null,
    };
}
