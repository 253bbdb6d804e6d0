namespace Consul.Fast.Daemon.Server.Leader;

/// <summary>
/// Resumes the clock that ages write results when this server gains leadership. If the first write resumed it instead, results would not
/// age in a cluster that has about one write per leader.
/// </summary>
internal sealed class ResultClockStarter(CommandEnvelopes? envelopes) : ILeaderRoutine
{
    /// <inheritdoc/>
    public ValueTask<string?> StartAsync(CancellationToken leadership)
    {
        envelopes?.ReadClock();
        return default;
    }

    /// <inheritdoc/>
    public ValueTask StopAsync() => default;
}
