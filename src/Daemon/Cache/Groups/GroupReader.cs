using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Cache.Groups;

/// <summary>
/// Serves lookups in datacenter groups from the agent cache, also on a server. A cached lookup completes synchronously, and sends no RPC.
/// Thread safe.
/// </summary>
internal sealed class GroupReader(DatacenterGroups groups, AgentCache cache)
{
    public DatacenterGroups Groups => groups;

    /// <summary>
    /// Reads the group that the request names as its datacenter. Before the caller returns an empty list, it must check
    /// <see cref="GroupResult{TRow}.MayLackRows"/>.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledTaskBuilder<>))]
    public async ValueTask<RpcResult<GroupResult<TRow>>> ReadAsync<TRequest, TRow>(GroupQuery<TRequest, TRow> query, TRequest request)
        where TRequest : QueryRequest
    {
        using var held = new HeldEntries(cache);
        TimeSpan start = cache.Now;
        string? permissions = null;
        for (bool isFirst = true; ; isFirst = false)
        {
            // A reload, a new datacenter or a revocation can occur during a wait.
            RpcResult<ResolvedGroup?> resolved = await groups.ResolveAsync(request.Datacenter);
            ResolvedToken? caller = await cache.Authorizer.ResolveAsync(request.Token);
            if ((resolved.Error ?? caller?.Error) is { } error) return RpcResult<GroupResult<TRow>>.Fail(error);
            if (resolved.Value is not { } group)
                return RpcResult<GroupResult<TRow>>.Fail($"{GoText.Quote(request.Datacenter)} is no longer a datacenter group");
            if (isFirst) permissions = caller?.PermissionsVersion;
            GroupReading<TRequest, TRow> reading = GroupEntry<TRequest, TRow>.Read(cache, query, request, group, caller);
            if (reading.Revocation is { } denial) return RpcResult<GroupResult<TRow>>.Fail(denial);
            if (isFirst && MustConfirm(query, request, group.Group, reading.Entry))
            {
                int wakeups = group.Group.Wakeups.Count;
                if (start + GroupTimes.FirstResultWait - cache.Now is { Ticks: > 0 } limit) await reading.Entry.CatchUpAsync(limit);
                reading.Entry.ConfirmedWakeups = wakeups;
                continue;
            }

            // An invalid or slow filter fails in all members, which says nothing about them.
            bool reportsMembers = reading.Result.HasMember || request.Filter.Length == 0;
            TimeSpan wait = GetFirstResultWait(request, reading, start);
            if (wait <= TimeSpan.Zero)
            {
                if (reportsMembers) NoteMembers(reading.Result);
                if (DeliveryAuthorizer.MayDeliver(permissions, caller)) wait = GetChangeWait(request, reading, start);
            }

            if (wait <= TimeSpan.Zero || request.Cancellation.IsCancellationRequested || cache.Core.IsShutDown)
            {
                if (query.IsCatalogWide) group.Group.Wakeups.Note(request, reading.Result.Meta);
                Count(group.Group, reportsMembers ? reading.Result.Members : []);
                return reading.Result.FindFilterError() is { } invalid ? RpcResult<GroupResult<TRow>>.Fail(invalid)
                    : RpcResult<GroupResult<TRow>>.Ok(reading.Result, GetMeta(reading, isHit: isFirst));
            }

            await reading.Entry.WatchAsync(reading.Result, caller, held).WaitAtMostAsync(wait, cache.Time, request.Cancellation);
        }
    }

    /// <summary>Applies the rule of <see cref="Wakeups"/> to the group.</summary>
    private static bool MustConfirm<TRequest, TRow>(
        GroupQuery<TRequest, TRow> query, TRequest request, DatacenterGroup group, GroupEntry<TRequest, TRow> entry)
        where TRequest : QueryRequest =>
        query.Type.Rules.IsDiscovery && request is { MinQueryIndex: 0, IsUrgent: false } && entry.ConfirmedWakeups != group.Wakeups.Count;

    /// <summary>Returns how long to wait for members that are not cached yet. A blocking query may wait for them at any time.</summary>
    private TimeSpan GetFirstResultWait<TRequest, TRow>(TRequest request, in GroupReading<TRequest, TRow> reading, TimeSpan start)
        where TRequest : QueryRequest
    {
        if (reading.PendingUntil == TimeSpan.Zero) return TimeSpan.Zero;
        TimeSpan end = start + GroupTimes.FirstResultWait + (request.MinQueryIndex > 0 ? LocalWait.Get(request) : TimeSpan.Zero);
        return Min(reading.PendingUntil, end) - cache.Now;
    }

    /// <summary>Returns how long a blocking query waits before it reads the members again.</summary>
    private TimeSpan GetChangeWait<TRequest, TRow>(TRequest request, in GroupReading<TRequest, TRow> reading, TimeSpan start)
        where TRequest : QueryRequest
    {
        ulong index = reading.Result.Meta.Index;
        if (request.MinQueryIndex < index || !reading.Result.HasMember) return TimeSpan.Zero;
        // The index falls whenever a member goes missing, so any higher index may be from a discarded history.
        TimeSpan limit = IndexRollback.LimitWait(LocalWait.Get(request), request.MinQueryIndex, index, rolledBackFrom: ulong.MaxValue);
        // No fetch ends when a retry is due, when a retained result expires, or when a datacenter joins.
        bool isFailing = reading.Result.IsPartial || reading.Age is not null;
        return Min(start + limit - cache.Now, isFailing ? GroupTimes.RetryInterval : KnownDatacenters.Lifetime);
    }

    private static QueryMeta GetMeta<TRequest, TRow>(in GroupReading<TRequest, TRow> reading, bool isHit)
        where TRequest : QueryRequest
    {
        QueryMeta meta = reading.Result.Meta;
        if (reading.Age is { } age) meta = new LeaderContact(meta.LastContact + age, KnownLeader: false).Apply(meta);
        return meta.FromCache(isHit, reading.Age ?? TimeSpan.Zero);
    }

    private static void NoteMembers<TRow>(GroupResult<TRow> result)
    {
        foreach (ref readonly MemberResult<TRow> each in result.Members.AsSpan())
        {
            if (each.Rows is null) each.Member.NoteMissing(each.IsDenied);
            else each.Member.NotePresent();
        }
    }

    private static void Count<TRow>(DatacenterGroup group, ReadOnlySpan<MemberResult<TRow>> members)
    {
        group.CountLookup();
        foreach (ref readonly MemberResult<TRow> each in members)
        {
            if (each.Rows is null) each.Member.CountMissing();
        }
    }

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;
}
