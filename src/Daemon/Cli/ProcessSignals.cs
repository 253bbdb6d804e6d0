using System.Runtime.InteropServices;
using System.Threading.Channels;

namespace Consul.Fast.Daemon.Cli;

/// <summary>
/// Queues the signals sent to this process. Their default actions are suppressed until the instance is disposed. Signals are delivered even
/// if the parent process ignored them.
/// </summary>
internal sealed class ProcessSignals : IDisposable
{
    private readonly Channel<PosixSignal> _caught = Channel.CreateUnbounded<PosixSignal>();
    private readonly PosixSignalRegistration[] _registrations;

    public ProcessSignals(params PosixSignal[] signals) => _registrations = [.. signals.Select(Register)];

    /// <summary>SIGUSR1, by its Linux signal number. .NET accepts raw signal numbers in addition to the enum values.</summary>
    public static PosixSignal UserOne => (PosixSignal)10;

    public ChannelReader<PosixSignal> Caught => _caught.Reader;

    /// <summary>Listens for the signals that terminate any command: SIGINT and SIGTERM.</summary>
    public static ProcessSignals OfEnd() => new(PosixSignal.SIGINT, PosixSignal.SIGTERM);

    /// <summary>
    /// Lets SIGINT and SIGTERM terminate the process until a handler is registered. Must be called before any output, because initializing
    /// the .NET console permanently determines how SIGINT is handled.
    /// </summary>
    public static void ExpectEnd()
    {
        SignalActions.StopIgnoring(Number(PosixSignal.SIGINT));
        SignalActions.StopIgnoring(Number(PosixSignal.SIGTERM));
    }

    /// <summary>Returns the signal name used in log lines.</summary>
    public static string Name(PosixSignal signal) => signal switch
    {
        PosixSignal.SIGINT => "interrupt",
        PosixSignal.SIGTERM => "terminated",
        PosixSignal.SIGHUP => "hangup",
        _ => "user defined signal 1",
    };

    /// <summary>Returns the OS signal number.</summary>
    public static int Number(PosixSignal signal) => signal switch
    {
        PosixSignal.SIGINT => 2,
        PosixSignal.SIGTERM => 15,
        PosixSignal.SIGHUP => 1,
        _ => (int)signal,
    };

    public void Dispose()
    {
        foreach (PosixSignalRegistration registration in _registrations) registration.Dispose();
        _caught.Writer.TryComplete();
    }

    private PosixSignalRegistration Register(PosixSignal signal)
    {
        SignalActions.StopIgnoring(Number(signal));
        return PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            _caught.Writer.TryWrite(signal);
        });
    }
}
