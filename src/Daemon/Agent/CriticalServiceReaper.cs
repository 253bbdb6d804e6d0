using Consul.Fast.Daemon.Checks;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Agent;

/// <summary>
/// Deregisters services whose checks have been critical for longer than <c>DeregisterCriticalServiceAfter</c>. A check with an interval
/// runs once more first, because its service may have recovered since the last run.
/// </summary>
internal sealed class CriticalServiceReaper(LocalAgent agent, TimerWheel wheel, TimeSpan interval, ILogger logger) : TimerEntry
{
    /// <summary>A last run that takes longer counts as failed. Docker checks have no timeout of their own.</summary>
    private static readonly TimeSpan s_runTimeout = TimeSpan.FromMinutes(1);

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
        foreach ((string serviceId, string checkId) in agent.ServicesToReap())
        {
            if (agent.RunningChecks.Find(checkId) is PeriodicCheck runner) _ = ConfirmAsync(serviceId, checkId, runner);
            else Deregister(serviceId, checkId);
        }

        if (!_stopped) wheel.Schedule(this, interval);
    }

    private async Task ConfirmAsync(string serviceId, string checkId, PeriodicCheck runner)
    {
        await runner.RunNowAsync().WaitAsync(s_runTimeout, wheel.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // A success below the check's threshold leaves the status critical, but shows that the service is alive.
        if (runner.LastRun is { Status: not CheckStatus.Critical }) return;
        agent.Changes.Post(() =>
        {
            if (!_stopped && agent.RunningChecks.Find(checkId) == runner && agent.ServicesToReap().Contains((serviceId, checkId)))
                Deregister(serviceId, checkId);
        });
    }

    private void Deregister(string serviceId, string checkId)
    {
        if (!agent.State.ServiceExists(serviceId)) return;
        if (agent.RemoveService(serviceId) is { } error) logger.ReapFailed(serviceId, error);
        else logger.ReapedService(serviceId, checkId);
    }
}
