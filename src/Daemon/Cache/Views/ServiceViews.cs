using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Cache.Views.Core;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cache.Views;

/// <summary>The materialized views of all services queried on this agent. Thread safe.</summary>
internal sealed class ServiceViews : SharedQueries<ViewKey, ServiceView>, IDisposable
{
    /// <summary>Exceeds the number of services that one host typically queries. Each view costs the servers a subscription.</summary>
    private const int DefaultCapacity = 4096;

    /// <summary>How long an unused view is retained.</summary>
    internal static readonly TimeSpan IdleTime = TimeSpan.FromMinutes(20);

    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(1);

    private readonly DeliveryAuthorizer _authorizer;
    private readonly LeaderContacts _contacts;
    private readonly string _datacenter;
    private readonly int _capacity;
    private readonly long _idleBytesMax;
    private readonly long _start;
    private readonly ITimer _sweeper;

    /// <summary>The bytes that the views have gained since <see cref="EvictExcess"/> last ran.</summary>
    private long _growth;

    /// <param name="feed">Keeps the views up to date.</param>
    /// <param name="authorizer">Checks that a token's permissions are still those that its view was created with.</param>
    /// <param name="contacts">Reports how current the feed's server is.</param>
    /// <param name="datacenter">The local datacenter.</param>
    /// <param name="capacity">Maximum number of views. Views with waiting requests are never evicted, so they may exceed it.</param>
    /// <param name="idleBytesMax">Bounds the memory of the views without waiting requests; null for the memory budget's share.</param>
    public ServiceViews(
        IViewFeed feed, DeliveryAuthorizer authorizer, LeaderContacts contacts, string datacenter, TimeProvider time, ILogger logger,
        int capacity = DefaultCapacity, long? idleBytesMax = null)
    {
        _authorizer = authorizer;
        _contacts = contacts;
        Feed = feed;
        Time = time;
        Logger = logger;
        _datacenter = datacenter;
        _capacity = capacity;
        _idleBytesMax = idleBytesMax ?? MemoryBudget.Process.IdleViewBytes;
        _start = time.GetTimestamp();
        _sweeper = time.CreateTimer(static views => ((ServiceViews)views!).EvictIdle(), this, SweepInterval, SweepInterval);
    }

    internal IViewFeed Feed { get; }

    internal TimeProvider Time { get; }

    internal ILogger Logger { get; }

    internal TimeSpan Now => Time.GetElapsedTime(_start);

    /// <summary>Resolves a request's token for <see cref="Open"/>. A token with an error must not be served from a view.</summary>
    public ValueTask<ResolvedToken?> ResolveAsync(ServiceSpecificRequest request) =>
        _authorizer.ResolveAsync(request.Token, request.Datacenter);

    /// <summary>Returns the view for a request. It is new if there was none, or if the token's permissions have changed.</summary>
    /// <param name="isNew">The view did not exist before, however quickly it gets its first state.</param>
    public ServiceView Open(ServiceSpecificRequest request, ResolvedToken? caller, out bool isNew)
    {
        ViewKey key = ViewKey.Create(request, _datacenter);
        isNew = false;
        ServiceView view = Find(key, caller) ?? Create(key, caller, out isNew);
        view.UsedAt = Now;
        return view;
    }

    /// <summary>Returns a state newer than the request's index. Completes synchronously if the view has such a state.</summary>
    /// <param name="isNew">Whether the view was created for this request.</param>
    /// <param name="wakeups">The value of <see cref="Wakeups.Count"/>.</param>
    public ValueTask<RpcResult<ServiceState>> ReadAsync(ServiceView view, ServiceSpecificRequest request, bool isNew, int wakeups)
    {
        if (view.State is not { } state || state.Index <= request.MinQueryIndex) return WaitAsync(view, request);
        return request.MinQueryIndex == 0 && wakeups != 0
            ? ConfirmAndDeliverAsync(view, request, wakeups, isHit: !isNew) : DeliverAsync(view, state, request, isHit: !isNew);
    }

    /// <summary>Waits for a state newer than the request's index. Returns the latest state when the wait time expires.</summary>
    public async ValueTask<RpcResult<ServiceState>> WaitAsync(ServiceView view, ServiceSpecificRequest request)
    {
        TimeSpan limit = LocalWait.Get(request);
        while (true)
        {
            if (view.State is null) _contacts.Check(Feed.Server, request);
            RpcResult<ServiceState> found = await view.WaitAsync(request.MinQueryIndex, limit, request.Cancellation);
            bool wasDropped = found.Error == RpcErrors.Canceled && !IsShutDown;
            if (found.Error is not null && (!wasDropped || request.Cancellation.IsCancellationRequested)) return found;
            ResolvedToken? caller = await ResolveAsync(request);
            if (caller?.Error is not null) return await ReadFromLeaderAsync(view.Key, request.Cancellation);
            if (!view.MayDeliverTo(caller))
            {
                request = (ServiceSpecificRequest)request.CopyWithoutBlocking();
            }
            else if (!wasDropped)
            {
                // A change that has just arrived is not delayed by a probe, unless the request needs a bound.
                bool isChange = request.MinQueryIndex > 0 && found.Value.Index > request.MinQueryIndex && !request.LimitsStaleness();
                return isChange
                    ? RpcResult<ServiceState>.Ok(found.Value, new QueryMeta { KnownLeader = true, Origin = ResultOrigin.CacheMiss })
                    : await DeliverAsync(view, found.Value, request, isHit: false);
            }

            view = Open(request, caller, out _);
        }
    }

    public void Dispose()
    {
        _sweeper.Dispose();
        Shutdown();
    }

    internal void NoteGrowth(long bytes) => Interlocked.Add(ref _growth, bytes);

    private ServiceView Create(in ViewKey key, ResolvedToken? caller, out bool isNew)
    {
        lock (Gate)
        {
            ServiceView? view = Find(key, caller);
            isNew = view is null;
            if (view is not null) return view;
            // Evict in a batch, so that not every new view triggers an eviction.
            if (Count >= _capacity) Evict(unused => unused.OrderBy(static old => old.UsedAt).Take(Math.Max(1, _capacity / 16)));
            if (Volatile.Read(ref _growth) > _idleBytesMax / 16) EvictExcess();
            view = Add(new ServiceView(this, key), caller);
            view.Start();
            return view;
        }
    }

    private async ValueTask<RpcResult<ServiceState>> ConfirmAndDeliverAsync(
        ServiceView view, ServiceSpecificRequest request, int wakeups, bool isHit)
    {
        await view.ConfirmAsync(wakeups);
        return await (view.State is { } state ? DeliverAsync(view, state, request, isHit) : WaitAsync(view, request));
    }

    /// <summary>Returns a state with its staleness, or the leader's result if the state is staler than the request allows.</summary>
    private async ValueTask<RpcResult<ServiceState>> DeliverAsync(
        ServiceView view, ServiceState state, ServiceSpecificRequest request, bool isHit)
    {
        LeaderContact contact = await _contacts.GetAsync(Feed.Server, request);
        TimeSpan age = request.UseCache || request.LimitsStaleness() ? contact.GetAge(view.Age) : default;
        if (!request.IsTooStale(contact.LastContact + age))
            return RpcResult<ServiceState>.Ok(state, contact.Apply(default).FromCache(isHit, age));
        request.RequireLeader();
        return await ReadFromLeaderAsync(view.Key, request.Cancellation);
    }

    /// <summary>Bypasses a view that is too stale, or whose token this agent can no longer resolve.</summary>
    private async ValueTask<RpcResult<ServiceState>> ReadFromLeaderAsync(ViewKey key, CancellationToken cancellation)
    {
        RpcResult<IReadOnlyList<CheckServiceNode>> found = await Feed.ReadFromLeaderAsync(key, cancellation);
        return found.Error is { } error
            ? RpcResult<ServiceState>.Fail(error)
            : RpcResult<ServiceState>.Ok(ServiceState.Create(found.Meta.Index, found.Value), found.Meta);
    }

    private void EvictIdle()
    {
        Evict(unused => unused.Where(view => Now - view.UsedAt >= IdleTime));
        EvictExcess();
    }

    /// <summary>Retains the most recently used views that fit, and the latest one even if it does not.</summary>
    private void EvictExcess()
    {
        Volatile.Write(ref _growth, 0);
        long total = 0;
        Evict(unused => unused.OrderByDescending(static view => view.UsedAt)
            .SkipWhile((view, newer) => (total += view.Bytes) <= _idleBytesMax || newer == 0));
    }

    /// <summary>Ends a selection of the views that have no waiting request.</summary>
    private void Evict(Func<IEnumerable<ServiceView>, IEnumerable<ServiceView>> select)
    {
        foreach (ServiceView view in select(Queries.Where(static view => !view.HasWaiters))) view.End();
    }
}
