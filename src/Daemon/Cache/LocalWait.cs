using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cache;

/// <summary>The wait time of a blocking query that the agent serves itself.</summary>
internal static class LocalWait
{
    private static readonly TimeSpan s_default = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_longest = TimeSpan.FromMinutes(10);

    public static TimeSpan Get(QueryRequest request) =>
        request.MaxQueryTime <= TimeSpan.Zero ? s_default : request.MaxQueryTime > s_longest ? s_longest : request.MaxQueryTime;

    /// <summary>Returns the error for a wait that ends without any result.</summary>
    public static string FormatTimeout(TimeSpan limit) => $"no reply from the servers within {GoDuration.Format(limit)}";
}
