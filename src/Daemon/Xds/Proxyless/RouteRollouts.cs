using Consul.Fast.Daemon.Envoy.Proxyless;
using Consul.Fast.Daemon.Xds.Ads;

namespace Consul.Fast.Daemon.Xds.Proxyless;

/// <summary>Runs the <see cref="RouteRollout"/>s of one stream, and wakes the stream at their deadlines. Not thread safe.</summary>
internal sealed class RouteRollouts(Subscription routes, Subscription assignments, TimeProvider time, Action wake) : IDisposable
{
    private readonly Dictionary<string, RouteRollout> _rollouts = [];
    private readonly long _start = time.GetTimestamp();
    private ITimer? _timer;

    /// <summary>Returns the response that updates the client's routes, or null if none is due.</summary>
    /// <param name="read">Returns the configured routes for a requested name, or null if they are not loaded.</param>
    public DiscoveryResponse? TakeResponse(Func<string, ProxylessResource?> read)
    {
        foreach (string name in _rollouts.Keys)
        {
            if (!routes.WasSent(name)) _rollouts.Remove(name);
        }

        TimeSpan now = time.GetElapsedTime(_start);
        DiscoveryResponse? response = routes.TakeResponse(name => Advance(name, read(name), now));
        _timer?.Dispose();
        _timer = _rollouts.Values.Select(static rollout => rollout.Deadline).Where(deadline => deadline > now).Min() is { } next
            ? time.CreateTimer(_ => wake(), state: null, next - now, Timeout.InfiniteTimeSpan) : null;
        return response;
    }

    public void Dispose() => _timer?.Dispose();

    private ProxylessResource? Advance(string name, ProxylessResource? resource, TimeSpan now)
    {
        if (resource?.Routes is not { } configured) return resource;
        if (!_rollouts.TryGetValue(name, out RouteRollout? rollout)) _rollouts[name] = rollout = new RouteRollout(assignments);
        return rollout.Advance(configured, now);
    }
}
