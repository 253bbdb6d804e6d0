using Consul.Fast.Net.Timers;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent;

/// <summary>Deregisters services whose checks have been critical for longer than <c>DeregisterCriticalServiceAfter</c>.</summary>
internal sealed class CriticalServiceReaper(LocalAgent agent, TimerWheel wheel, TimeSpan interval, ILogger logger) : TimerEntry
{
    private volatile bool _stopped;

    public void Start() => wheel.Schedule(this, interval);

    public void Stop()
    {
        _stopped = true;
        wheel.Cancel(this);
    }

    protected override void OnTimer() => agent.Changes.Post(Reap);

    private void Reap()
    {
        if (_stopped) return;
        var reaped = new HashSet<string>(StringComparer.Ordinal);
        foreach ((string serviceId, string checkId) in agent.ServicesToReap())
        {
            if (!reaped.Add(serviceId)) continue;
            if (agent.RemoveService(serviceId) is { } error) logger.ReapFailed(serviceId, error);
            else logger.ReapedService(serviceId, checkId);
        }

        if (!_stopped) wheel.Schedule(this, interval);
    }
}
