using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// ACL checks for prepared queries. An unnamed query is accessible to anyone who knows its ID. Callers with <c>acl:write</c> see all
/// queries, and only they see the tokens stored in queries.
/// </summary>
internal static class PreparedQueryAuthorization
{
    /// <summary>Returns whether ACL rules apply to the query, which is the case if it has a name or is a template.</summary>
    public static bool IsNamed(PreparedQuery query) => query.Name.Length > 0 || query.Template.Type.Length > 0;

    /// <summary>Returns whether the caller may write the query. Applies to both the old and the new version in an update.</summary>
    public static bool MayWrite(Authorizer authorizer, PreparedQuery query) =>
        !IsNamed(query) || authorizer.MayWrite(AccessResource.Query, query.Name);

    public static bool MayRead(Authorizer authorizer, PreparedQuery query) =>
        authorizer.MayWrite(AccessResource.Acl) || (IsNamed(query) && authorizer.MayRead(AccessResource.Query, query.Name));

    public static PreparedQuery Redact(Authorizer authorizer, PreparedQuery query) =>
        query.Token.Length == 0 || authorizer.MayWrite(AccessResource.Acl) ? query : query with { Token = AclAuthorization.Hidden };

    public static IReadOnlyList<PreparedQuery> Shown(ReplyFilter filter, IReadOnlyList<PreparedQuery> queries)
    {
        if (filter.Authorizer.MayWrite(AccessResource.Acl)) return queries;
        IReadOnlyList<PreparedQuery> filtered = filter.Keep(
            queries, static (filter, query) => MayRead(filter.Authorizer, query), "prepared query", static query => query.Id);
        return filtered.Any(static query => query.Token.Length > 0)
            ? [.. filtered.Select(query => Redact(filter.Authorizer, query))]
            : filtered;
    }
}
