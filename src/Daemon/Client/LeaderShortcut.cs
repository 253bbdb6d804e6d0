using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Lets a busy client send RPCs straight to the leader if its preferred server would only forward them. This is a routing hint: the
/// receiver still decides who handles the RPC, and forwards it if it has lost leadership. Stale reads and blocking queries stay on the
/// preferred server, and a quiet client opens no further connection, so those loads remain spread across the servers. Thread safe.
/// </summary>
internal sealed class LeaderShortcut(RpcPool pool, ServerList servers, TimerWheel timers)
{
    /// <summary>RPCs per <see cref="Interval"/> that make a client busy. Forwarding this many costs as much as a TLS handshake.</summary>
    internal const int BusyCount = 50;

    /// <summary>How often a busy client looks up the leader, and how long a lookup may take.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>How long a lookup is valid, which bounds the time for which RPCs go to an unresponsive former leader.</summary>
    internal static readonly TimeSpan Lifetime = 2 * Interval;

    private long _intervalStart = timers.Time.GetTimestamp();
    private long _confirmedAt;
    private int _count;

    /// <summary>Returns the leader, or null if the RPC should go to the preferred server. Call once per RPC.</summary>
    public RpcServerAddress? Choose<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
    {
        if (servers.All.Count < 2 || !IsForLeader(method, request)) return null;
        long now = timers.Time.GetTimestamp();
        if (BecomesBusy(now)) _ = LookUpAsync(now);
        return servers.Leader is { } leader && timers.Time.GetElapsedTime(Volatile.Read(ref _confirmedAt), now) < Lifetime ? leader : null;
    }

    private bool IsForLeader<TRequest, TReply>(ServiceMethod<TRequest, TReply> method, TRequest request)
    {
        bool needsLeader = method.Route switch
        {
            MethodRoute.Leader => true,
            MethodRoute.Read => method.AsRead(request) is { AllowStale: false },
            _ => false,
        };
        if (!needsLeader || method.AsRead(request) is { MinQueryIndex: > 0 } or { Affinity: not null }) return false;
        string datacenter = method.GetDatacenter(request);
        return datacenter.Length == 0 || datacenter == servers.Head?.Datacenter;
    }

    /// <summary>Counts an RPC. Returns true at most once per interval.</summary>
    private bool BecomesBusy(long now)
    {
        long start = Volatile.Read(ref _intervalStart);
        if (timers.Time.GetElapsedTime(start, now) >= Interval && Interlocked.CompareExchange(ref _intervalStart, now, start) == start)
            Volatile.Write(ref _count, 0);
        return Interlocked.Increment(ref _count) == BusyCount;
    }

    private async Task LookUpAsync(long startedAt)
    {
        RpcDeadline deadline = RpcDeadline.Start(timers, Interval, CancellationToken.None);
        RpcServerAddress? leader = await FindReachableLeaderAsync(deadline.Token);
        deadline.Finish(timers);
        servers.Leader = leader;
        Volatile.Write(ref _confirmedAt, startedAt);
    }

    /// <summary>Returns the leader that the preferred server reports, or null if there is none or this client cannot reach it.</summary>
    private async Task<RpcServerAddress?> FindReachableLeaderAsync(CancellationToken cancellation)
    {
        if (servers.Head is not { } preferred) return null;
        var request = new DcSpecificRequest { Datacenter = preferred.Datacenter, AllowStale = true };
        RpcResponse<RpcResult<string>> reply = await pool.CallAsync(preferred, StatusMethods.Leader.Call, request, cancellation);
        if (reply.Error is not null) return null;
        RpcServerAddress? leader = servers.All.FirstOrDefault(server => server.EndPoint.ToString() == reply.Value.Value);
        if (leader is null || leader == preferred) return leader;
        if (servers.HasBetter(leader))
        {
            // An overdue RPC would leave this server again, until a probe has cleared it.
            servers.RequestProbe(leader);
            return null;
        }

        return (await pool.CallAsync(leader, StatusMethods.Ping.Call, default(RpcNothing), cancellation)).Error is null ? leader : null;
    }
}
