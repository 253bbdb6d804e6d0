using Consul.Fast.Daemon.Cli.Children;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Locking;

/// <summary>The timings that ensure a holder's command has exited before the next holder can start.</summary>
/// <remarks>
/// Counted from the moment the last successful renewal was sent, the command gets SIGTERM at 15 s (the TTL) and SIGKILL at 20 s, and
/// the watchdog fires at 21 s. A failed node check can invalidate a lock's session right after that renewal, so the
/// lock-delay is 22 s. Lock-delay does not protect a semaphore slot, so a semaphore's session has no node check: it ends when it
/// expires, which the servers do after twice the TTL, at 30 s.
/// </remarks>
internal static class LockTimings
{
    /// <summary>Short, so that most of the TTL is left to outlast a leader election or an agent restart.</summary>
    public static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(3);

    /// <summary>The delay between TTL expiry and the watchdog firing.</summary>
    public static readonly TimeSpan WatchdogDelay = ChildGroup.GracePeriod + TimeSpan.FromSeconds(1);

    public static readonly TimeSpan LockDelay = HeldSession.Ttl + WatchdogDelay + TimeSpan.FromSeconds(1);
}
