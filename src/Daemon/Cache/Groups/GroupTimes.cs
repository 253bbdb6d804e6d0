namespace Consul.Fast.Daemon.Cache.Groups;

/// <summary>How long group lookups wait for a member, and rely on its last result.</summary>
internal static class GroupTimes
{
    /// <summary>The wait for an uncached member. With the wait of <see cref="KnownDatacenters"/>, it stays below a second.</summary>
    public static readonly TimeSpan FirstResultWait = TimeSpan.FromMilliseconds(800);

    /// <summary>How long a last result is used after a fetch has failed. The keepalive fails the fetch from a frozen member.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromSeconds(30);

    /// <summary>The interval at which lookups have a failing member fetched again.</summary>
    public static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);
}
