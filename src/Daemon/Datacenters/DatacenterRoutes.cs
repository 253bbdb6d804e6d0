using System.Collections.Frozen;
using Consul.Fast.Daemon.Datacenters.Core;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Datacenters;

/// <summary>
/// Keeps the routes to other datacenters in sync with the WAN pool and health-checks their servers. Callers read the last published routes
/// without locking.
/// </summary>
/// <param name="own">The local datacenter, which has no route.</param>
/// <param name="ping">Pings a server and returns the error, or null on success. Does not throw.</param>
internal sealed class DatacenterRoutes(
    string own, WanMap map, Func<RpcServerAddress, CancellationToken, ValueTask<string?>> ping, TimeProvider time, IMetrics metrics,
    ILoggerFactory loggers) : IDatacenterRoutes, IAsyncDisposable
{
    /// <summary>A server that takes longer to reply to a ping is considered unhealthy.</summary>
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(5);

    private readonly ILogger _serverLogger = loggers.CreateLogger("agent.server");
    private readonly ILogger _callLogger = loggers.CreateLogger("agent.server.rpc");
    private readonly ILogger _checkLogger = loggers.CreateLogger("agent.router.manager");
    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<string, DatacenterState> _datacenters = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stop = new();
    private readonly LogThrottle _noPathLog = LogThrottle.OncePer(TimeSpan.FromSeconds(1), time);
    private readonly List<Task> _checks = [];
    private volatile FrozenDictionary<string, Published> _published = FrozenDictionary<string, Published>.Empty;
    private ITimer? _timer;
    private bool _stopped;

    private TimeSpan Now => time.GetElapsedTime(_start);

    /// <summary>Adds the existing WAN members that have not left, including failed members.</summary>
    public void Start(IMembership wan)
    {
        foreach (Member member in wan.Members)
        {
            if (member.Status != MemberStatus.Left) OnMemberEvent(new MemberEvent(MemberEventKind.Update, member), isReported: false);
        }
    }

    /// <summary>Handles a WAN member event. Does not block.</summary>
    public void OnMemberEvent(MemberEvent memberEvent) => OnMemberEvent(memberEvent, isReported: true);

    public RouteChoice Next(string datacenter)
    {
        if (!_published.TryGetValue(datacenter, out Published? route))
        {
            if (_noPathLog.ShouldLog()) DatacenterLog.NoPath(_callLogger, datacenter);
            return new RouteChoice(null, 0, RpcErrors.NoPathToDatacenter);
        }

        if (route.IsOffline)
        {
            if (route.State.OfflineLog.ShouldLog()) DatacenterLog.Offline(_callLogger, datacenter);
            return new RouteChoice(null, route.Servers.Length, RpcErrors.DatacenterUnreachable);
        }

        route.State.Calls.Record(1);
        return new RouteChoice(route.Servers[0], route.Servers.Length, null);
    }

    public IReadOnlyList<RpcServerAddress> ListServers(string datacenter) =>
        _published.TryGetValue(datacenter, out Published? route) ? route.Servers : [];

    public void NotifyFailed(RpcServerAddress server) => Change(server, static (route, server, now) => route.Fail(server, now));

    public void NotifyUnable(RpcServerAddress server) => Change(server, static (route, server, _) => route.Rotate(server));

    public ValueTask<IReadOnlyList<string>> ByDistanceAsync() => map.DatacentersByDistanceAsync();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        Task[] running;
        lock (_gate)
        {
            _stopped = true;
            _timer?.Dispose();
            running = [.. _checks];
        }

        await Task.WhenAll(running);
        _stop.Dispose();
    }

    private void OnMemberEvent(MemberEvent memberEvent, bool isReported)
    {
        if (!ServerTags.TryRead(memberEvent.Member, out ServerTags server)) return;
        if (isReported) DatacenterLog.ServerEvent(_serverLogger, GetName(memberEvent.Kind), server.Name);
        if (server.Datacenter == own) return;
        lock (_gate)
        {
            _datacenters.TryGetValue(server.Datacenter, out DatacenterState? state);
            if (memberEvent.IsPresent)
            {
                if (state is null) _datacenters.Add(server.Datacenter, state = CreateState(server.Datacenter));
                state.Route.Put(server.RpcAddress, Now);
            }
            else if (state is not null && memberEvent.Kind == MemberEventKind.Failed)
            {
                state.Route.Suspect(server.ShortName, Now);
            }
            else if (state is not null)
            {
                state.Route.Remove(server.ShortName);
                if (state.Route.Servers.Count == 0) _datacenters.Remove(server.Datacenter);
            }

            PublishLocked();
        }
    }

    private static string GetName(MemberEventKind kind) => kind switch
    {
        MemberEventKind.Join => "member-join",
        MemberEventKind.Leave => "member-leave",
        MemberEventKind.Failed => "member-failed",
        MemberEventKind.Update => "member-update",
        _ => "member-reap",
    };

    private DatacenterState CreateState(string datacenter) => new(
        new DatacenterRoute(Now, Random.Shared.Next),
        metrics.Series(MetricKind.Counter, "rpc.cross-dc", new MetricLabel("datacenter", datacenter)),
        LogThrottle.OncePer(TimeSpan.FromSeconds(1), time));

    private void Change(RpcServerAddress server, Action<DatacenterRoute, RpcServerAddress, TimeSpan> change)
    {
        lock (_gate)
        {
            if (!_datacenters.TryGetValue(server.Datacenter, out DatacenterState? state)) return;
            RpcServerAddress before = state.Route.Servers[0];
            change(state.Route, server, Now);
            if (state.Route.Servers[0] != before) DatacenterLog.Cycled(_checkLogger, before);
            PublishLocked();
        }
    }

    private void PublishLocked()
    {
        _published = _datacenters.ToFrozenDictionary(
            static pair => pair.Key,
            static pair => Published.Create(pair.Value),
            StringComparer.Ordinal);
        ArmLocked();
    }

    private void ArmLocked()
    {
        if (_stopped) return;
        TimeSpan due = TimeSpan.MaxValue;
        foreach (DatacenterState state in _datacenters.Values) due = state.Route.CheckDue < due ? state.Route.CheckDue : due;
        if (due == TimeSpan.MaxValue) return;
        TimeSpan delay = due - Now;
        if (delay < TimeSpan.Zero) delay = TimeSpan.Zero;
        _timer ??= time.CreateTimer(
            static routes => ((DatacenterRoutes)routes!).OnDue(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(delay, Timeout.InfiniteTimeSpan);
    }

    private void OnDue()
    {
        lock (_gate)
        {
            if (_stopped) return;
            _checks.RemoveAll(static check => check.IsCompleted);
            foreach ((string datacenter, DatacenterState state) in _datacenters)
            {
                IReadOnlyList<RpcServerAddress> servers = state.Route.StartCheck(Now);
                if (servers.Count > 0) _checks.Add(Task.Run(() => CheckAsync(datacenter, state.Route, servers)));
            }

            ArmLocked();
        }
    }

    private async Task CheckAsync(string datacenter, DatacenterRoute route, IReadOnlyList<RpcServerAddress> servers)
    {
        using var limit = new CancellationTokenSource(PingTimeout, time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, _stop.Token);
        double?[] distances = await Task.WhenAll(servers.Select(server => PingAsync(server, ending.Token)));
        (RpcServerAddress, double)[] responsive = [.. servers.Zip(distances).Where(static each => each.Second is not null)
            .Select(static each => (each.First, each.Second!.Value))];
        lock (_gate)
        {
            if (_stopped) return;
            bool wasOffline = route.IsOffline;
            route.EndCheck(responsive, Now);
            if (route.Servers.Count == 0) return;
            if (responsive.Length == 0) DatacenterLog.NoneHealthy(_checkLogger, datacenter);
            else DatacenterLog.Rebalanced(_checkLogger, route.Servers.Count, route.Servers[0]);
            if (wasOffline && !route.IsOffline) DatacenterLog.Back(_checkLogger, datacenter);
            PublishLocked();
        }
    }

    /// <summary>Pings a server. Returns the estimated RTT in seconds (infinite if unknown), or null if the ping fails.</summary>
    private async Task<double?> PingAsync(RpcServerAddress server, CancellationToken cancellation)
    {
        try
        {
            if (await ping(server, cancellation) is not { } error) return await map.RoundTripAsync($"{server.Node}.{server.Datacenter}");
            DatacenterLog.PingFailed(_checkLogger, server, error);
        }
        catch (Exception ex)
        {
            // The health check must finish, because only a finished check schedules the next one.
            if (!_stop.IsCancellationRequested) BackgroundTask.LogFailure(_checkLogger, ex, "datacenter health check");
        }

        return null;
    }

    /// <summary>The state for one datacenter. The route is guarded by <c>_gate</c>.</summary>
    private sealed record DatacenterState(DatacenterRoute Route, IMetricSeries Calls, LogThrottle OfflineLog);

    private sealed record Published(DatacenterState State, RpcServerAddress[] Servers, bool IsOffline)
    {
        public static Published Create(DatacenterState state) =>
            new(state, [.. state.Route.Servers], state.Route.IsOffline);
    }
}
