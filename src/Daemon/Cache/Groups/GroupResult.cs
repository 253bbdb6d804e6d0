using Consul.Fast.Daemon.Filter;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cache.Groups;

/// <summary>What one member contributes to a lookup: its rows, or why it is missing.</summary>
/// <param name="Rows">Null if the member is missing.</param>
/// <param name="Bytes">The estimated memory of the rows.</param>
/// <param name="IsDenied">Whether the member is missing because the token is not valid there.</param>
internal readonly record struct MemberResult<TRow>(
    GroupMember Member, IReadOnlyList<TRow>? Rows, QueryMeta Meta, long Bytes, string Error = "", bool IsDenied = false)
{
    /// <summary>The expired result of a missing member; null if there is none.</summary>
    public IReadOnlyList<TRow>? LastRows { get; init; }

    public static MemberResult<TRow> Missing(GroupMember member, string error, bool isDenied) =>
        new(member, Rows: null, Meta: default, Bytes: 0, error, isDenied);
}

/// <summary>The merged result of a group's members. Immutable, and the same object until a member's contribution changes.</summary>
internal sealed class GroupResult<TRow>
{
    private readonly string _group;
    private readonly MemberResult<TRow>[] _missing;
    private readonly Func<IEnumerable<(string, TRow)>, TRow[]> _merge;

    public GroupResult(string group, MemberResult<TRow>[] members, Func<IEnumerable<(string, TRow)>, TRow[]> merge)
    {
        (_group, Members, _merge) = (group, members, merge);
        _missing = Array.FindAll(members, static each => each.Rows is null);
        Rows = Merge(members);
        Missing = string.Join(',', _missing.Select(static each => each.Member.Name));
        Meta = members.Where(static each => each.Rows is not null).Select(static each => each.Meta)
            .Aggregate(new QueryMeta(Index: 0, LastContactNs: 0, KnownLeader: HasMember), Add);
    }

    public MemberResult<TRow>[] Members { get; }

    /// <summary>The rows of the present members, ordered by member.</summary>
    public IReadOnlyList<TRow> Rows { get; }

    /// <summary>The index is the sum of the present members' indexes, so that all agents report the same index.</summary>
    public QueryMeta Meta { get; }

    /// <summary>The names of the missing members, separated by commas.</summary>
    public string Missing { get; }

    public bool IsPartial => _missing.Length > 0;

    /// <summary>Whether any member is present.</summary>
    public bool HasMember => _missing.Length < Members.Length;

    /// <summary>Returns the rows with those of one member first.</summary>
    public IReadOnlyList<TRow> GetRowsStartingWith(string datacenter) => Merge(Members.OrderBy(each => each.Member.Name != datacenter));

    /// <summary>Returns whether a lookup that selects none of the rows may be empty only because members are missing.</summary>
    /// <param name="selectsNone">Returns whether the lookup selects none of some rows.</param>
    public bool MayLackRows(Func<IReadOnlyList<TRow>, bool> selectsNone) =>
        !HasMember || _missing.Any(each => each.LastRows is not { } last || !selectsNone(last));

    /// <summary>Returns a member's rejection of the filter, unless another member, which may run a later version, accepts it.</summary>
    public string? FindFilterError() =>
        HasMember ? null : _missing.Select(static each => each.Error).FirstOrDefault(FilterExpression.IsCompileError);

    /// <summary>
    /// Describes the missing members. Their errors are quoted, so that no member's error classifies the whole lookup as denied, or its
    /// datacenter as unknown.
    /// </summary>
    public string DescribeMissing() => $"datacenter group {GoText.Quote(_group)} lacks "
        + string.Join(", ", _missing.Select(static each => $"{each.Member.Name} ({GoText.Quote(each.Error)})"));

    /// <summary>Returns the error that replaces an empty partial result, which would make load balancers drop all instances.</summary>
    public string FormatEmptyError() => !HasMember && _missing.All(static each => RpcErrors.IsAclDenied(each.Error))
        ? _missing[0].Error : $"{DescribeMissing()}, and no other member has a result";

    private static QueryMeta Add(QueryMeta sum, QueryMeta member) => new(
        sum.Index + Math.Max(member.Index, 1), Math.Max(sum.LastContactNs, member.LastContactNs), sum.KnownLeader && member.KnownLeader)
    {
        FilteredByAcls = sum.FilteredByAcls || member.FilteredByAcls,
    };

    private TRow[] Merge(IEnumerable<MemberResult<TRow>> members) =>
        _merge(from each in members from row in each.Rows ?? [] select (each.Member.Name, row));
}
