using System.Collections.Concurrent;
using System.Net;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Telemetry.Load;
using Consul.Fast.Net;
using Consul.Fast.Net.Metrics;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Limits the blocking queries and streams of all clients together. A connection limit cannot protect the agent's memory from them, because
/// it ignores HTTP/2 streams, Unix sockets and the number of addresses. Also counts them by client and route. Thread safe.
/// </summary>
internal sealed class WatchLimiter(RequestMemory memory, ILogger logger, IMetrics metrics)
{
    public const string Rejection = "too many blocking queries and streams for this agent's memory; close those that are unused, "
        + "give the agent more memory, or set limits.http_max_conns_per_client to replace this limit";

    /// <summary>Groups without watches are retained up to this number, so that a client's next query allocates nothing.</summary>
    private const int GroupsRetained = 1024;

    private readonly ConcurrentDictionary<(IPAddress? Client, Route? Route), Group> _groups = new();
    private readonly LogThrottle _rejections = LogThrottle.OncePer(TimeSpan.FromMinutes(1), TimeProvider.System);

    /// <summary>The number of groups that may be added before those without watches are removed.</summary>
    private int _addsUntilCleanup = GroupsRetained;

    /// <summary>Counts a watch until its permit is released, or returns false if it or its connection does not fit the memory.</summary>
    public bool TryEnter(HttpExchange exchange, out Permit permit)
    {
        permit = new Permit(EnterGroup(exchange), exchange.WatchExtraBytes);
        bool fits = memory.AddWatch(exchange.Options.MaxWatches, exchange.WatchExtraBytes);
        if (fits && !exchange.HasTemporaryConnection) return true;
        permit.Release();
        metrics.IncrCounter(LoadMetrics.WatchesRejected);
        if (!fits && _rejections.ShouldLog()) HttpLog.TooManyWatches(logger, exchange.RemoteEndPoint, exchange.Options.MaxWatches);
        return false;
    }

    /// <summary>Returns the number of watches by client and route. The client is null for a Unix socket.</summary>
    public IEnumerable<(IPAddress? Client, Route? Route, int Count)> List() =>
        _groups.Select(static each => (each.Key.Client, each.Key.Route, each.Value.Count)).Where(static each => each.Count > 0);

    private Group EnterGroup(HttpExchange exchange)
    {
        (IPAddress?, Route?) key = (exchange.RemoteAddress, exchange.Route);
        if (!_groups.TryGetValue(key, out Group? group))
        {
            if (Interlocked.Decrement(ref _addsUntilCleanup) == 0) RemoveEmptyGroups();
            group = _groups.GetOrAdd(key, new Group(memory));
        }

        group.Add(1);
        return group;
    }

    /// <summary>A watch that enters a group during its removal is missing from <see cref="List"/>, but counts against the limit.</summary>
    private void RemoveEmptyGroups()
    {
        foreach (KeyValuePair<(IPAddress?, Route?), Group> each in _groups)
        {
            if (each.Value.Count == 0) _groups.TryRemove(each);
        }

        Volatile.Write(ref _addsUntilCleanup, Math.Max(GroupsRetained, _groups.Count));
    }

    /// <summary>The watches of one client on one route.</summary>
    internal sealed class Group(RequestMemory memory)
    {
        private int _count;

        public RequestMemory Memory => memory;

        public int Count => Volatile.Read(ref _count);

        public void Add(int count) => Interlocked.Add(ref _count, count);
    }

    /// <summary>One watch's part of the limit; the default value holds nothing. Only one copy may be released.</summary>
    internal struct Permit(Group group, int extraBytes)
    {
        public readonly bool IsHeld => group is not null;

        public void Release()
        {
            if (!IsHeld) return;
            group.Memory.RemoveWatch(extraBytes);
            group.Add(-1);
            this = default;
        }
    }
}
