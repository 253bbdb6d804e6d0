using System.Net.Sockets;
using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Transport;

/// <summary>The kind of traffic that a connection is accepted for.</summary>
public enum ConnectionUse
{
    /// <summary>HTTP API users and client agents.</summary>
    Client,

    /// <summary>Cluster traffic: Raft and gossip.</summary>
    Cluster,
}

/// <summary>
/// Rations the process's file descriptors, so that clients cannot take those needed for log segments, snapshots and outgoing connections.
/// The OS always assigns the lowest free number, so a high number means that all lower numbers are in use. The highest numbers therefore
/// serve as the reserve, and no counting is needed. Thread safe.
/// </summary>
public sealed class OpenFiles
{
    /// <summary>
    /// Cap on the reserve. Clients may not use the top quarter of descriptors, up to this many; cluster connections may not use the top
    /// half of that reserve.
    /// </summary>
    private const int ReserveMax = 512;

    /// <summary>
    /// A server warns at startup if its limit is below this, because a thousand agents and a few thousand blocking queries need more.
    /// </summary>
    private const int FewForServer = 8192;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly IDescriptorTable _table;
    private readonly LogThrottle _shortage = LogThrottle.OncePerSeries(TimeProvider.System);

    internal OpenFiles(IDescriptorTable table) => _table = table;

    public static OpenFiles OfProcess { get; } = new(CurrentPlatform.Sockets.Descriptors);

    /// <summary>Logs a warning if the open file limit is low for a server.</summary>
    public void WarnWhenFew(ILogger logger)
    {
        int limit = _table.Limit;
        if (limit < FewForServer) TransportLog.FewFiles(logger, limit, limit - Reserve(limit, ConnectionUse.Client));
    }

    /// <summary>Returns true if a connection may be accepted now.</summary>
    public bool HasCapacity(ConnectionUse use) => _table.NextFree() is >= 0 and int next && !IsReserved(next, use);

    /// <summary>Waits until a connection may be accepted. Accept loops call this before each accept. Does not throw.</summary>
    /// <param name="logger">Receives one warning per shortage, regardless of how many connections are affected.</param>
    public async ValueTask WaitForCapacityAsync(ConnectionUse use, ILogger logger, CancellationToken stop)
    {
        while (!HasCapacity(use) && !stop.IsCancellationRequested)
        {
            Note(logger);
            await Task.Delay(PollInterval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns false if an accepted client connection has a descriptor from the reserved range.</summary>
    internal bool MayServeClient(Socket socket, ILogger logger)
    {
        if (!IsReserved((int)socket.Handle, ConnectionUse.Client)) return true;
        Note(logger);
        return false;
    }

    private bool IsReserved(int number, ConnectionUse use)
    {
        int limit = _table.Limit;
        return number >= limit - Reserve(limit, use);
    }

    private static int Reserve(int limit, ConnectionUse use)
    {
        int reserve = Math.Min(limit / 4, ReserveMax);
        return use == ConnectionUse.Client ? reserve : reserve / 2;
    }

    private void Note(ILogger logger)
    {
        if (_shortage.ShouldLog()) TransportLog.OutOfFiles(logger, _table.Limit);
    }
}
