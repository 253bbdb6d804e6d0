using Consul.Fast.Daemon.Client.Core;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.Timers;

namespace Consul.Fast.Daemon.Client;

/// <summary>
/// Combines everything that can cancel one attempt of an RPC into one token, and tells afterwards what has ended the attempt. Each part is
/// optional, and is also canceled by the part before it.
/// </summary>
internal readonly record struct AttemptScope(TimerWheel Timers, CancellationToken Caller) : IDisposable
{
    public CancellationToken Token => Watch?.Token ?? WatchedToken;

    private RpcDeadline? Deadline { get; init; }

    private BlockingReads.Attempt? Blocking { get; init; }

    private OverdueWatch? Watch { get; init; }

    private CancellationToken WatchedToken => Blocking?.Token ?? Deadline?.Token ?? Caller;

    /// <param name="timeout">Zero for no limit.</param>
    public AttemptScope WithTimeout(TimeSpan timeout) =>
        timeout > TimeSpan.Zero ? this with { Deadline = RpcDeadline.Start(Timers, timeout, Caller) } : this;

    /// <summary>Lets the attempt leave its server together with the other blocking queries.</summary>
    public AttemptScope WithBlockingReads(BlockingReads reads, RpcServerAddress server) =>
        this with { Blocking = reads.Register(server, WatchedToken) };

    /// <summary>Lets the attempt leave its server once it is overdue.</summary>
    /// <param name="wait">The time for which the RPC may block before its reply is due.</param>
    public AttemptScope WithOverdueWatch(IServerFailover sender, RpcServerAddress server, TimeSpan wait) =>
        this with { Watch = OverdueWatch.Start(Timers, sender, server, onStranded: null, wait, WatchedToken) };

    /// <summary>Call once when the attempt has ended. <see cref="Token"/> must not be used afterwards.</summary>
    public AttemptEnd Finish(RpcOutcome outcome)
    {
        bool wasMoved = Watch?.Finish(outcome, WatchedToken) == true || Blocking is { WasMoved: true };
        bool hasTimedOut = Deadline is { Token.IsCancellationRequested: true };
        Deadline?.Finish(Timers);
        return Caller.IsCancellationRequested ? AttemptEnd.CallerLeft
            : wasMoved ? AttemptEnd.Moved
            : hasTimedOut ? AttemptEnd.TimedOut
            : AttemptEnd.Response;
    }

    public void Dispose() => Blocking?.Dispose();
}
