namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>A token bucket for work whose cost is known only afterwards: work may start whenever the bucket is not in debt.</summary>
/// <param name="burst">The bucket holds the tokens of this long.</param>
internal sealed class RateBudget(double perSecond, TimeSpan burst)
{
    /// <summary>The earliest time at which more work may start.</summary>
    public TimeSpan AvailableAt { get; private set; } = TimeSpan.MinValue;

    public void Spend(double cost, TimeSpan now) =>
        AvailableAt = (AvailableAt > now - burst ? AvailableAt : now - burst) + TimeSpan.FromSeconds(cost / perSecond);
}
