using Consul.Fast.Daemon.Acl;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// What a caller sees of prepared queries. Those without a name belong to who knows their id; whoever manages access control sees all,
/// and alone the tokens in them.
/// </summary>
internal static class PreparedQueryAuthorization
{
    /// <summary>Whether rules speak of the query: it has a name, or takes names in as a template.</summary>
    public static bool IsNamed(PreparedQuery query) => query.Name.Length > 0 || query.Template.Type.Length > 0;

    /// <summary>Whether the query may be changed into this one, or from it.</summary>
    public static bool MayWrite(Authorizer rights, PreparedQuery query) =>
        !IsNamed(query) || rights.MayWrite(AccessResource.Query, query.Name);

    public static bool MayRead(Authorizer rights, PreparedQuery query) =>
        rights.MayWrite(AccessResource.Acl) || (IsNamed(query) && rights.MayRead(AccessResource.Query, query.Name));

    public static PreparedQuery Redact(Authorizer rights, PreparedQuery query) =>
        query.Token.Length == 0 || rights.MayWrite(AccessResource.Acl) ? query : query with { Token = AclAuthorization.Hidden };

    public static IReadOnlyList<PreparedQuery> Shown(ReplyFilter filter, IReadOnlyList<PreparedQuery> queries)
    {
        if (filter.Rights.MayWrite(AccessResource.Acl)) return queries;
        IReadOnlyList<PreparedQuery> kept = filter.Keep(
            queries, static (filter, query) => MayRead(filter.Rights, query), "prepared query", static query => query.Id);
        return kept.Any(static query => query.Token.Length > 0) ? [.. kept.Select(query => Redact(filter.Rights, query))] : kept;
    }
}
