using System.Runtime.CompilerServices;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Helpers for the threads that poll sockets and run their requests inline. Slow work on these threads stalls other connections.
/// </summary>
internal static class ConnectionThread
{
    /// <summary>Lists of at least this length take milliseconds to write.</summary>
    public const int LongList = 500;

    /// <summary>Continues on the thread pool. The exchange stays valid.</summary>
    public static ConfiguredTaskAwaitable LeaveAsync() => Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
}
