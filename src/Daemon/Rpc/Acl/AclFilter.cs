using Consul.Fast.Daemon.Acl;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// A method's declared ACL filter, bound to one caller. A service that narrows its result by tags, node metadata or a filter expression
/// must apply this filter first. Otherwise <see cref="QueryMeta.FilteredByAcls"/> would reveal whether a hidden row matched.
/// </summary>
internal readonly struct AclFilter<TReply>(Func<ReplyFilter, TReply, TReply> filter, ResolvedToken caller, ILogger logger)
{
    public ResolvedToken Caller => caller;

    /// <summary>Returns a filter for another reply type, bound to the same caller.</summary>
    public AclFilter<TOther> With<TOther>(Func<ReplyFilter, TOther, TOther> other) => new(other, caller, logger);

    /// <summary>Removes what the caller may not read. Returns the same object if nothing is removed.</summary>
    /// <param name="isFiltered">The value for <see cref="QueryMeta.FilteredByAcls"/>, which is never set for the anonymous token.</param>
    public TReply Apply(TReply reply, out bool isFiltered)
    {
        isFiltered = false;
        if (ReferenceEquals(caller, ResolvedToken.Unchecked)) return reply;
        var rows = new ReplyFilter(caller.Authorizer, logger);
        TReply visible = filter(rows, reply);
        isFiltered = rows.HasHidden && !caller.IsAnonymous;
        return visible;
    }
}
