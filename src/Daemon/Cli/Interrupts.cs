using System.Runtime.InteropServices;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli;

/// <summary>
/// Cancels a command on a signal or when the caller cancels. Signals are forwarded to the child process, if there is one.
/// SIGUSR1 and SIGUSR2 are discarded: they are meant for agents, but a signal that is sent by name reaches every command.
/// </summary>
internal sealed class Interrupts : IAsyncDisposable
{
    private readonly ProcessSignals _signals;
    private readonly CancellationTokenSource _ended;
    private readonly Task _taking;
    private readonly Lock _gate = new();
    private Action<PosixSignal>? _child;
    private PosixSignal? _undelivered;

    public Interrupts(CancellationToken cancellation)
        : this(ProcessSignals.ForEnd(), cancellation)
    {
    }

    /// <param name="signals">Disposed with this instance.</param>
    public Interrupts(ProcessSignals signals, CancellationToken cancellation)
    {
        _signals = signals;
        signals.Discard(ProcessSignals.UserOne, ProcessSignals.UserTwo);
        _ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Token = _ended.Token;
        _taking = TakeAsync();
    }

    /// <summary>Cancelled by the first signal.</summary>
    public CancellationToken Token { get; }

    /// <summary>
    /// Sets a callback that receives each subsequent signal before the token is cancelled. It also receives a signal that arrived while
    /// the child was starting.
    /// </summary>
    public void ForwardTo(Action<PosixSignal>? child)
    {
        lock (_gate)
        {
            _child = child;
            if (_undelivered is { } signal) Forward(signal);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _signals.Dispose();
        await _taking;
        _ended.Dispose();
    }

    private void Forward(PosixSignal signal)
    {
        _undelivered = _child is null ? signal : null;
        _child?.Invoke(signal);
    }

    private async Task TakeAsync()
    {
        await foreach (PosixSignal signal in _signals.Caught.ReadAllAsync())
        {
            lock (_gate) Forward(signal);
            await _ended.CancelAsync();
        }
    }
}
