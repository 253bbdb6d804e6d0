namespace Consul.Fast.Daemon.Checks;

/// <summary>One run of a check, or one update of a TTL check.</summary>
/// <param name="Started">A timestamp of the agent's monotonic clock.</param>
/// <param name="Status">The run's own result, which becomes the check's status only once its threshold is reached.</param>
internal readonly record struct CheckRun(long Started, TimeSpan Duration, string Status, string Output);
