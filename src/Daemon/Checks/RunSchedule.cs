using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Daemon.Checks;

/// <summary>
/// The delays between the runs of one check. Until its first success, the check is retried with a backoff, because its application may
/// still be starting. One random delay then separates it from the checks that started with it. Not thread safe.
/// </summary>
internal sealed class RunSchedule(TimeSpan interval, TimeSpan minInterval)
{
    private Backoff _retries = new(FirstRuns.DelayMin, interval);
    private bool _hasSucceeded;
    private bool _isBelowThreshold;
    private bool _isSpread;

    public void Record(bool isSuccess, bool isBelowThreshold)
    {
        _hasSucceeded |= isSuccess;
        _isBelowThreshold = isBelowThreshold;
    }

    /// <param name="chance">A random value between 0 and 1.</param>
    public TimeSpan PlanNext(double chance)
    {
        // Results that count toward a threshold must be a whole interval apart.
        if (_isSpread || _isBelowThreshold) return interval;
        TimeSpan retry = _retries.Next();
        if (!_hasSucceeded && retry < interval) return retry;
        _isSpread = true;
        return minInterval + ((interval - minInterval) * chance);
    }
}
