using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Cache.Groups;

/// <summary>
/// One member's part of a group lookup. It holds the ordinary cache entry of the same read in that datacenter, so the member applies its
/// own ACLs, and the entry's blocking query is the only traffic. Requires the cache's lock.
/// </summary>
/// <param name="request">The lookup, addressed to the member.</param>
/// <param name="isRemote">Whether the member is not the agent's datacenter.</param>
internal sealed class MemberFeed<TRequest, TRow>(
    AgentCache cache, CacheType<TRequest, IReadOnlyList<TRow>> type, TRequest request, GroupMember member, bool isRemote)
    where TRequest : QueryRequest
{
    private const string LocalToken = "the token is local to another datacenter";

    private static readonly string s_timeout = LocalWait.FormatTimeout(GroupTimes.FirstResultWait);

    /// <summary>The error that ended the previous entry. It stands until the current entry's first fetch ends.</summary>
    private string? _denial;

    private TimeSpan _openedAt;
    private bool _hasAccepted;

    /// <summary>When the member first denied the token, if it had accepted it before.</summary>
    private TimeSpan? _revokedAt;

    /// <summary>Null until the member is first read, and for a token that is local to another datacenter.</summary>
    public CachedReply<TRequest, IReadOnlyList<TRow>>? Entry { get; private set; }

    /// <summary>The time until which lookups wait for the member's first result; zero if they do not wait.</summary>
    public TimeSpan PendingUntil =>
        Entry is { Value: null, Failure: null } && _denial is null ? _openedAt + GroupTimes.FirstResultWait : TimeSpan.Zero;

    /// <summary>Whether the entry is current, or the member has served another entry since this one failed.</summary>
    public bool IsReachable => Entry is { LostAt: { } lost } ? member.FetchedAt > lost : Entry is { Value: not null };

    /// <summary>Returns the member's current contribution, and starts a fetch if one is due.</summary>
    public MemberResult<TRow> Read(ResolvedToken? caller, TimeSpan now)
    {
        // The member would treat the token as anonymous, and its filtered result would look complete.
        if (isRemote && caller?.Token is { Local: true }) return MemberResult<TRow>.Missing(member, LocalToken, isDenied: true);
        if (Entry is { IsEnded: true, Failure: var (error, failedAt) } && RpcErrors.IsAclDenied(error))
        {
            _denial = error;
            if (_hasAccepted) (_hasAccepted, _revokedAt) = (false, now);
            if (now - failedAt < GroupTimes.RetryInterval) return MemberResult<TRow>.Missing(member, error, isDenied: true);
        }

        CachedReply<TRequest, IReadOnlyList<TRow>> entry = Open(caller, now);
        // The entry's own backoff grows to minutes, for which a member that has returned would stay missing.
        if (entry.Phase == FetchPhase.Idle || now - entry.Failure?.At >= GroupTimes.RetryInterval) _ = entry.FetchAsync(now);
        if (entry.Value is not null || entry.Failure is not null) _denial = null;
        _hasAccepted |= entry.Value is not null;
        if (entry.FetchedAt > member.FetchedAt) member.FetchedAt = entry.FetchedAt;
        var missing = MemberResult<TRow>.Missing(member, _denial ?? entry.Failure?.Error ?? s_timeout, isDenied: _denial is not null);
        return entry.Value is null ? missing
            : now - (entry.LostAt ?? now) >= GroupTimes.Retention ? missing with { LastRows = entry.Reply.Value, Bytes = entry.Bytes }
            : new MemberResult<TRow>(member, entry.Reply.Value, entry.Reply.Meta, entry.Bytes);
    }

    /// <summary>
    /// Returns the denial if the token has probably been revoked, which the other members notice only at their next change. If the agent
    /// still accepts the token later, only this member has lost it.
    /// </summary>
    public string? FindRevocation(TimeSpan now) => now - _revokedAt < GroupTimes.Retention ? _denial : null;

    /// <summary>Waits until the entry is as current as the member's leader. Does not require the cache's lock.</summary>
    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        var current = (TRequest)request.Copy();
        current.RequireLeader();
        current.Cancellation = cancellation;
        RpcResult<IReadOnlyList<TRow>> reply = await cache.Services.CallAsync(type.Method, current);
        if (reply.Error is not null) return;
        lock (cache.Gate)
        {
            // The entry's own fetch would confirm an unchanged result only after blocking for a while.
            if (Entry is { LostAt: not null, Value: not null } entry && entry.Index == reply.Meta.Index) entry.LostAt = cache.Now;
        }

        if (reply.Meta.Index <= 1) return;
        current.MinQueryIndex = reply.Meta.Index - 1;
        await cache.WaitAsync(type, current);
    }

    private CachedReply<TRequest, IReadOnlyList<TRow>> Open(ResolvedToken? caller, TimeSpan now)
    {
        if (Entry is { IsEnded: false } entry && entry.MayDeliverTo(caller))
        {
            cache.Core.Touch(entry, now);
            return entry;
        }

        _openedAt = now;
        return Entry = cache.Open(type.GetKey(request, member.Name), type, request, caller);
    }
}
