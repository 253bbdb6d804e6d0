using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Datacenters.Core;

/// <summary>
/// The servers of one remote datacenter in order of preference, and their health check schedule. Only health checks determine reachability:
/// a failed RPC just moves its server to the end and schedules an early check. Times are relative to an arbitrary fixed origin.
/// </summary>
/// <param name="below">Returns a random number from 0 up to, but excluding, its argument.</param>
internal sealed class DatacenterRoute(TimeSpan now, Func<int, int> below)
{
    /// <summary>The interval between health checks while the datacenter is reachable.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(2);
    public static readonly TimeSpan CheckSpread = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The initial backoff between health checks while no server is reachable. It is short because a server may only be restarting.
    /// </summary>
    public static readonly TimeSpan OfflineBackoffMin = TimeSpan.FromMilliseconds(250);
    public static readonly TimeSpan OfflineBackoffMax = TimeSpan.FromSeconds(4);

    /// <summary>The minimum interval between health checks triggered by failed RPCs.</summary>
    public static readonly TimeSpan SuspicionInterval = TimeSpan.FromSeconds(1);

    /// <summary>Servers whose RTT is within this factor of the lowest RTT count as equally near.</summary>
    private const double NearFactor = 1.25;
    private const double NearSeconds = 0.002;

    private readonly List<RpcServerAddress> _servers = [];
    private TimeSpan _checkStart = now - SuspicionInterval;
    private Backoff _offlineBackoff = new(OfflineBackoffMin, OfflineBackoffMax);
    private bool _checking;
    private bool _hasChanged;

    /// <summary>The servers in order of preference.</summary>
    public IReadOnlyList<RpcServerAddress> Servers => _servers;

    /// <summary>Whether no server replied to the last health check, and no server has joined or changed since.</summary>
    public bool IsOffline { get; private set; }

    /// <summary>When the next health check starts; <c>TimeSpan.MaxValue</c> while a check is running.</summary>
    public TimeSpan CheckDue => _checking ? TimeSpan.MaxValue : Due;

    private TimeSpan Due { get; set; } = now + CheckInterval;

    /// <summary>Adds or updates a server. This marks the datacenter as online again, because the outage may be over.</summary>
    public void Put(RpcServerAddress server, TimeSpan now)
    {
        int known = _servers.FindIndex(each => each.Node == server.Node);
        if (known >= 0) _servers[known] = server;
        else _servers.Add(server);
        _hasChanged = true;
        if (!IsOffline) return;
        Open();
        // Move this server to the front, ahead of the servers that failed.
        _servers.Remove(server);
        _servers.Insert(0, server);
        Due = now + CheckInterval;
    }

    /// <summary>Removes a server that left or was reaped.</summary>
    public void Remove(string node) => _servers.RemoveAll(each => each.Node == node);

    /// <summary>Handles a server that gossip reports as failed. The server stays in the list, because gossip may be wrong.</summary>
    public void Suspect(string node, TimeSpan now)
    {
        int known = _servers.FindIndex(each => each.Node == node);
        if (known < 0) return;
        MoveToEnd(known);
        CheckSoon(now);
    }

    /// <summary>Handles an RPC to a server that failed or could not be sent.</summary>
    public void Fail(RpcServerAddress server, TimeSpan now)
    {
        Rotate(server);
        CheckSoon(now);
    }

    /// <summary>
    /// Moves a server to the end of the list so that the next RPC uses another server, unless it has been rotated already.
    /// </summary>
    public void Rotate(RpcServerAddress server)
    {
        if (_servers.Count > 1 && _servers[0] == server) MoveToEnd(0);
    }

    /// <summary>Starts a health check if one is due, and returns the servers to ping.</summary>
    public IReadOnlyList<RpcServerAddress> StartCheck(TimeSpan now)
    {
        if (now < CheckDue) return [];
        _checking = true;
        _hasChanged = false;
        _checkStart = now;
        return [.. _servers];
    }

    /// <summary>
    /// Finishes a health check. The nearest healthy servers move to the front in random order, to spread the load across them.
    /// </summary>
    /// <param name="responsive">The servers that replied, each with its estimated RTT in seconds.</param>
    public void EndCheck(IReadOnlyList<(RpcServerAddress Server, double RoundTrip)> responsive, TimeSpan now)
    {
        _checking = false;
        if (responsive.Count > 0)
        {
            Open();
            Order(responsive);
            Due = now + CheckInterval + (CheckSpread * below(1000) / 1000);
            return;
        }

        // Stay online if a server joined during the check, because it was not pinged.
        IsOffline = !_hasChanged;
        Due = now + _offlineBackoff.Next();
    }

    private void Open()
    {
        IsOffline = false;
        _offlineBackoff.Reset();
    }

    private void CheckSoon(TimeSpan now)
    {
        TimeSpan soonest = _checkStart + SuspicionInterval;
        if (soonest < now) soonest = now;
        if (soonest < Due) Due = soonest;
    }

    private void MoveToEnd(int index)
    {
        RpcServerAddress server = _servers[index];
        _servers.RemoveAt(index);
        _servers.Add(server);
    }

    private void Order(IReadOnlyList<(RpcServerAddress Server, double RoundTrip)> responsive)
    {
        double near = (responsive.Min(static each => each.RoundTrip) * NearFactor) + NearSeconds;
        var order = responsive.Where(each => _servers.Contains(each.Server)).ToList();
        for (int i = order.Count - 1; i > 0; i--)
        {
            int other = below(i + 1);
            (order[i], order[other]) = (order[other], order[i]);
        }

        RpcServerAddress[] front =
            [.. order.OrderBy(each => each.RoundTrip <= near ? 0 : each.RoundTrip).Select(static each => each.Server)];
        RpcServerAddress[] others = [.. _servers.Where(server => !front.Contains(server))];
        _servers.Clear();
        _servers.AddRange(front);
        _servers.AddRange(others);
    }
}
