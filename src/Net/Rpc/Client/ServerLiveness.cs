using System.Collections.Concurrent;
using Consul.Fast.Net.Tasks;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// Distinguishes a server that is silent from one that is only slow. A server is silent if a ping fails, or if no byte of any reply arrives
/// for <see cref="SilenceMax"/> after it, not counting the time for which the ping advances behind an upload. A server is pinged only while
/// callers poll its state, and they share the ping. Thread safe; no method waits.
/// </summary>
public sealed class ServerLiveness(RpcPool pool)
{
    /// <summary>Longer than a TCP retransmission on a LAN, and than a round trip between continents.</summary>
    public static readonly TimeSpan SilenceMax = TimeSpan.FromMilliseconds(600);

    /// <summary>Silence is counted in separate waits, so that a pause of this process counts as only one of them.</summary>
    private const int Steps = 3;

    private static readonly TimeSpan s_pingInterval = TimeSpan.FromMilliseconds(750);
    private static readonly RpcMethodCall<RpcNothing, RpcNothing> s_ping =
        new("Status.Ping", RpcCodecs.WriteNothing, RpcCodecs.ReadNothing);

    private readonly ConcurrentDictionary<RpcServerAddress, PingLoop> _loops = new();

    private enum PingState
    {
        Undecided,
        Responsive,

        /// <summary>A server that is fenced or overloaded is alive, but cannot replace another.</summary>
        Rejecting,

        Silent,
    }

    /// <summary>Returns whether a server is known to be silent, and has it pinged for later polls.</summary>
    public bool IsSilent(RpcServerAddress server) => Poll(server) == PingState.Silent;

    /// <summary>Returns whether a server's latest ping has succeeded, and has it pinged for later polls.</summary>
    public bool IsResponsive(RpcServerAddress server) => Poll(server) == PingState.Responsive;

    /// <summary>Like <see cref="IsSilent"/>, but causes no ping.</summary>
    public bool WasFoundSilent(RpcServerAddress server) => _loops.TryGetValue(server, out PingLoop? loop) && loop.State == PingState.Silent;

    /// <summary>Returns whether the latest ping had to wait behind a transfer that makes progress. Causes no ping.</summary>
    public bool HasBacklog(RpcServerAddress server) => _loops.TryGetValue(server, out PingLoop? loop) && loop.HasBacklog;

    /// <summary>Like <see cref="HasBacklog"/>, but also true while a pending ping leaves that open. Causes no ping.</summary>
    public bool MayHaveBacklog(RpcServerAddress server) =>
        _loops.TryGetValue(server, out PingLoop? loop) && (loop.HasBacklog || loop.State == PingState.Undecided);

    private PingState Poll(RpcServerAddress server)
    {
        if (_loops.TryGetValue(server, out PingLoop? loop)) loop.IsPolled = true;
        else if (_loops.TryAdd(server, loop = new PingLoop())) _ = RunAsync(server, loop);
        return loop.State;
    }

    private async Task RunAsync(RpcServerAddress server, PingLoop loop)
    {
        do
        {
            await PingAsync(server, loop).ConfigureAwait(false);
            loop.IsPolled = false;
            await Task.Delay(s_pingInterval, pool.Timers.Time).ConfigureAwait(false);
        }
        while (loop.IsPolled);

        _loops.TryRemove(server, out _);
    }

    /// <summary>Waits for one ping. Without a reply, the keepalive or the dial timeout ends it.</summary>
    private async Task PingAsync(RpcServerAddress server, PingLoop loop)
    {
        RpcPoolConnection? connection = pool.FindConnection(server);
        Task<RpcResponse<RpcNothing>> ping = pool.CallAsync(server, s_ping, default).AsTask();
        var upload = new PingUpload(connection);
        bool hasBacklog = false;
        for (int silentSteps = 0; ;)
        {
            long reads = pool.CountReads(server);
            await ping.WaitAtMostAsync(SilenceMax / Steps, pool.Timers.Time, CancellationToken.None);
            if (ping.IsCompleted) break;
            // On a slow link, the ping waits behind other requests, and its reply behind other replies.
            silentSteps = upload.Advance() || pool.CountReads(server) > reads ? 0 : silentSteps + 1;
            loop.HasBacklog = hasBacklog = silentSteps == 0 || (hasBacklog && silentSteps < Steps);
            if (silentSteps >= Steps) loop.State = PingState.Silent;
            else if (silentSteps == 0 || loop.State != PingState.Silent) loop.State = PingState.Undecided;
            // Nothing can pass data that the network drops, such as a packet above the link's MTU. New RPCs use a new connection.
            if (silentSteps == Steps && upload.IsUndelivered) connection?.Drop("the server receives no data");
        }

        loop.HasBacklog = hasBacklog;
        loop.State = (await ping.ConfigureAwait(false)).Outcome switch
        {
            RpcOutcome.Success => PingState.Responsive,
            RpcOutcome.Rejected => PingState.Rejecting,
            _ => PingState.Silent,
        };
    }

    private sealed class PingLoop
    {
        public volatile PingState State;
        public volatile bool IsPolled;
        public volatile bool HasBacklog;
    }

    /// <summary>Follows a ping until the server's host has received it. A frozen server's host also receives later data.</summary>
    private sealed class PingUpload
    {
        private readonly RpcPoolConnection? _connection;
        private long _end;
        private long _acknowledged;

        /// <param name="connection">Null if the ping has to dial.</param>
        public PingUpload(RpcPoolConnection? connection)
        {
            _connection = connection;
            (_end, _acknowledged, _) = connection?.GetSendProgress() ?? default;
        }

        public bool IsUndelivered => _acknowledged < _end;

        /// <summary>Returns whether data before the ping has arrived since the last call, and the ping itself has not.</summary>
        public bool Advance()
        {
            SendProgress progress = _connection?.GetSendProgress() ?? default;
            // The kernel may not have accepted the ping yet.
            if (progress.HasUnsent) _end = progress.Written;
            bool hasAdvanced = progress.Acknowledged > _acknowledged;
            _acknowledged = progress.Acknowledged;
            return hasAdvanced && IsUndelivered;
        }
    }
}
