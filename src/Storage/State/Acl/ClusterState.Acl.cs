using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.State;

/// <summary>ACL queries. Links carry their targets' current names, and dangling links are omitted.</summary>
public sealed partial class ClusterState
{
    /// <summary>Whether any token has ever been written. The next two properties do the same for policies and roles.</summary>
    public bool HasAclTokens => IndexOf(IndexNames.AclTokens) > 0;

    public bool HasAclPolicies => IndexOf(IndexNames.AclPolicies) > 0;

    public bool HasAclRoles => IndexOf(IndexNames.AclRoles) > 0;

    /// <summary>A version that changes whenever a token, policy or role changes, and only then.</summary>
    public AclVersion AclVersion =>
        new(Tables.Generic.Get(AclTables.Tokens), Tables.Generic.Get(AclTables.Policies), Tables.Generic.Get(AclTables.Roles));

    public QueryResult<AclToken?> AclTokenBySecret(string secret, WatchSet? watches) =>
        Link(Row(AclTables.Tokens, RowKey.FromText(secret), watches), watches);

    public QueryResult<AclToken?> AclTokenByAccessor(string accessor, WatchSet? watches) =>
        Link(Row(AclTables.TokensByAccessor, RowKey.FromUuid(accessor), watches), watches);

    /// <summary>
    /// Returns the index of the last change to a token, its roles or their policies; 0 for an unknown token. Deleting a role or policy can
    /// remove a deny and leaves no index of its own, so a dangling link counts as the last change to any role or policy.
    /// </summary>
    public ulong AclPermissionsIndex(string secret)
    {
        if (Row(AclTables.Tokens, RowKey.FromText(secret), watches: null) is not { } token) return 0;
        ulong index = RaiseToPolicies(token.ModifyIndex, token.Policies);
        foreach (AclLink link in token.Roles ?? [])
        {
            AclRole? role = Row(AclTables.Roles, RowKey.FromUuid(link.Id), watches: null);
            index = RaiseToPolicies(Math.Max(index, role?.ModifyIndex ?? AclRoleIndex), role?.Policies);
        }

        return index;

        ulong RaiseToPolicies(ulong lowest, IReadOnlyList<AclLink>? links) =>
            (links ?? []).Aggregate(lowest, (highest, link) => Math.Max(highest, FindPolicyName(link.Id, watches: null).Index));
    }

    /// <summary>Returns all tokens, ordered by secret ID.</summary>
    public QueryResult<IReadOnlyList<AclToken>> AclTokens(WatchSet? watches) =>
        LinkAll(Rows(AclTables.Tokens, [], watches), AclTokenIndex, token => Link(token, watches: null), watches);

    /// <summary>Scans all tokens without copying them. Their links are as stored, so names may be missing or outdated.</summary>
    public List<AclToken> FindAclTokens(Func<AclToken, bool> matches)
    {
        ArgumentNullException.ThrowIfNull(matches);
        List<AclToken> found = [];
        foreach (ByteMapEntry<AclToken> entry in Tables.Generic.Get(AclTables.Tokens).WithPrefix([]))
        {
            if (matches(entry.Value)) found.Add(entry.Value);
        }

        return found;
    }

    /// <summary>Returns expired tokens, oldest first.</summary>
    /// <param name="local">True for local tokens, false for global tokens.</param>
    public IReadOnlyList<AclToken> ExpiredAclTokens(bool local, GoTime now, int most)
    {
        var expired = new List<AclToken>();
        foreach (ByteMapEntry<AclToken> row in Tables.Generic.Get(AclTables.TokensByExpiry).WithPrefix([AclTables.Locality(local)]))
        {
            // The table is ordered by whole seconds.
            if (row.Value.ExpirationTime!.Value.Seconds > now.Seconds || expired.Count == most) break;
            if (row.Value.HasExpired(now)) expired.Add(row.Value);
        }

        return expired;
    }

    /// <summary>Returns the next token expiration time, accurate to a second, or null if no token expires.</summary>
    /// <param name="local">True for local tokens, false for global tokens.</param>
    public GoTime? NextAclExpiry(bool local, WatchSet? watches)
    {
        byte[] locality = [AclTables.Locality(local)];
        watches?.AddPrefix(WatchTable.Generic, AclTables.TokensByExpiry.GetTopic(locality));
        foreach (ByteMapEntry<AclToken> row in Tables.Generic.Get(AclTables.TokensByExpiry).WithPrefix(locality))
            return row.Value.ExpirationTime;
        return null;
    }

    /// <summary>Returns the legacy tokens that have no accessor ID yet, ordered by secret ID.</summary>
    public IReadOnlyList<AclToken> AclTokensWithoutAccessor(WatchSet? watches) => Rows(AclTables.TokensWithoutAccessor, [], watches);

    /// <summary>The index of the last token change. The next two properties do the same for policies and roles.</summary>
    public ulong AclTokenIndex => IndexOf(IndexNames.AclTokens);

    public ulong AclPolicyIndex => IndexOf(IndexNames.AclPolicies);

    public ulong AclRoleIndex => IndexOf(IndexNames.AclRoles);

    /// <summary>The index of the last ACL bootstrap; 0 if there has been none.</summary>
    public ulong AclBootstrapIndex => IndexOf(IndexNames.TokenBootstrap);

    /// <summary>Returns all policies, ordered by ID.</summary>
    public QueryResult<IReadOnlyList<AclPolicy>> AclPolicies(WatchSet? watches) =>
        new(IndexOf(IndexNames.AclPolicies), Rows(AclTables.Policies, [], watches));

    public QueryResult<AclPolicy?> AclPolicy(string id, WatchSet? watches) =>
        new(IndexOf(IndexNames.AclPolicies), Row(AclTables.Policies, RowKey.FromUuid(id), watches));

    public QueryResult<AclPolicy?> AclPolicyByName(string name, WatchSet? watches) =>
        new(IndexOf(IndexNames.AclPolicies), Row(AclTables.PoliciesByName, RowKey.FromName(name), watches));

    public QueryResult<AclRole?> AclRole(string id, WatchSet? watches) =>
        Link(Row(AclTables.Roles, RowKey.FromUuid(id), watches), watches);

    public QueryResult<AclRole?> AclRoleByName(string name, WatchSet? watches) =>
        Link(Row(AclTables.RolesByName, RowKey.FromName(name), watches), watches);

    /// <summary>Returns all roles, ordered by ID.</summary>
    public QueryResult<IReadOnlyList<AclRole>> AclRoles(WatchSet? watches) =>
        LinkAll(Rows(AclTables.Roles, [], watches), AclRoleIndex, role => Link(role, watches: null), watches);

    private static QueryResult<IReadOnlyList<T>> LinkAll<T>(List<T> rows, ulong index, Func<T, QueryResult<T?>> link, WatchSet? watches)
        where T : class
    {
        watches?.AddPrefix(WatchTable.Generic, AclTables.Policies.GetTopic([]));
        watches?.AddPrefix(WatchTable.Generic, AclTables.Roles.GetTopic([]));
        for (int i = 0; i < rows.Count; i++)
        {
            QueryResult<T?> linked = link(rows[i]);
            (index, rows[i]) = (Math.Max(index, linked.Index), linked.Value!);
        }

        return new(index, rows);
    }

    private QueryResult<AclToken?> Link(AclToken? token, WatchSet? watches)
    {
        ulong index = AclTokenIndex;
        if (token is null) return new(index, null);
        IReadOnlyList<AclLink>? policies = Refresh(token.Policies, id => FindPolicyName(id, watches), ref index);
        IReadOnlyList<AclLink>? roles = Refresh(token.Roles, id => FindRoleName(id, watches), ref index);
        bool isCurrent = ReferenceEquals(policies, token.Policies) && ReferenceEquals(roles, token.Roles);
        return new(index, isCurrent ? token : token with { Policies = policies, Roles = roles });
    }

    private QueryResult<AclRole?> Link(AclRole? role, WatchSet? watches)
    {
        ulong index = AclRoleIndex;
        if (role is null) return new(index, null);
        IReadOnlyList<AclLink>? policies = Refresh(role.Policies, id => FindPolicyName(id, watches), ref index);
        return new(index, ReferenceEquals(policies, role.Policies) ? role : role with { Policies = policies });
    }

    private QueryResult<string?> FindPolicyName(string id, WatchSet? watches) =>
        Row(AclTables.Policies, RowKey.FromUuid(id), watches) is { } found ? new(found.ModifyIndex, found.Name) : new(AclPolicyIndex, null);

    private QueryResult<string?> FindRoleName(string id, WatchSet? watches) =>
        Row(AclTables.Roles, RowKey.FromUuid(id), watches) is { } found ? new(found.ModifyIndex, found.Name) : new(AclRoleIndex, null);

    /// <param name="index">Raised to the last change of a link's target.</param>
    /// <returns>The original list if all links are current, which is the common case.</returns>
    private static IReadOnlyList<AclLink>? Refresh(IReadOnlyList<AclLink>? links, Func<string, QueryResult<string?>> find, ref ulong index)
    {
        List<AclLink>? present = null;
        for (int i = 0; i < links?.Count; i++)
        {
            (ulong changed, string? name) = find(links[i].Id);
            index = Math.Max(index, changed);
            if (name != links[i].Name) present ??= [.. links.Take(i)];
            if (name is not null) present?.Add(links[i] with { Name = name });
        }

        return present ?? links;
    }
}

/// <summary>
/// Identifies a version of the token, policy and role tables, which determine all permissions, without retaining the rest of the state.
/// </summary>
public readonly struct AclVersion
{
    private readonly object _tokens;
    private readonly object _policies;
    private readonly object _roles;

    internal AclVersion(object tokens, object policies, object roles) => (_tokens, _policies, _roles) = (tokens, policies, roles);

    public bool Is(in AclVersion other) => ReferenceEquals(_tokens, other._tokens) && ReferenceEquals(_policies, other._policies)
        && ReferenceEquals(_roles, other._roles);
}
