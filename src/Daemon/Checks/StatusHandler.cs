using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Checks;

/// <summary>
/// Publishes a result only after enough consecutive successes (passing or warning) or failures. The counter that matches the initial status
/// starts at its threshold, the other at zero. Not thread safe: only one run uses it at a time.
/// </summary>
internal sealed class StatusHandler(ICheckNotifier notifier, ILogger logger, CheckType check)
{
    private long _successes = IsSuccess(check.Status) ? check.SuccessBeforePassing : 0;
    private long _failures = IsSuccess(check.Status) ? 0 : check.FailuresBeforeCritical;

    /// <summary>Whether the last result needs more of its kind to take effect.</summary>
    public bool IsBelowThreshold => _successes > 0 ? _successes < check.SuccessBeforePassing : _failures < check.FailuresBeforeCritical;

    public void Update(string status, string output)
    {
        if (IsSuccess(status))
        {
            _successes = Math.Min(_successes, long.MaxValue - 1) + 1;
            _failures = 0;
            if (_successes < check.SuccessBeforePassing)
            {
                logger.CheckBelowSuccessThreshold(check.CheckId, status, _successes, check.SuccessBeforePassing);
                return;
            }

            logger.CheckStatusUpdated(check.CheckId, status);
        }
        else
        {
            _failures = Math.Min(_failures, long.MaxValue - 1) + 1;
            _successes = 0;
            // The service may have ended together with the previous agent process.
            if (notifier.HasDoubtfulStatus(check.CheckId)) _failures = check.FailuresBeforeCritical;
            if (_failures < check.FailuresBeforeCritical)
            {
                logger.CheckBelowFailureThreshold(check.CheckId, status, _failures, check.FailuresBeforeCritical);
                if (check.FailuresBeforeWarning > 0 && _failures >= check.FailuresBeforeWarning)
                    notifier.UpdateCheck(check.CheckId, CheckStatus.Warning, output);
                return;
            }

            logger.CheckIsCritical(check.CheckId);
        }

        notifier.UpdateCheck(check.CheckId, status, output);
    }

    private static bool IsSuccess(string status) => status is CheckStatus.Passing or CheckStatus.Warning;
}
