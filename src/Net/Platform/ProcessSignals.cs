using System.Runtime.InteropServices;
using System.Threading.Channels;

namespace Consul.Fast.Net.Platform;

/// <summary>
/// Queues the signals sent to this process. Their default actions are suppressed until the instance is disposed. On Windows, Ctrl-C arrives
/// as SIGINT; Ctrl-Break, closing the console and a system shutdown arrive as SIGTERM; and other signals never arrive.
/// </summary>
public sealed class ProcessSignals : IDisposable
{
    private static readonly CancellationTokenSource s_interrupted = new();

    private readonly Channel<PosixSignal> _caught = Channel.CreateUnbounded<PosixSignal>();
    private readonly TaskCompletionSource _disposed = new();
    private readonly DuplicateSignals? _duplicates = CurrentPlatform.Processes.IsChildOfInit ? new(TimeProvider.System) : null;
    private readonly List<IDisposable> _registrations;

    public ProcessSignals(params PosixSignal[] signals) =>
        _registrations = [.. signals.SelectMany(Register), s_interrupted.Token.Register(() => _caught.Writer.TryWrite(PosixSignal.SIGINT))];

    /// <summary>SIGUSR1, by its number. .NET accepts raw signal numbers in addition to the enum values.</summary>
    public static PosixSignal UserOne => (PosixSignal)(OperatingSystem.IsLinux() ? 10 : 30);

    /// <summary>SIGUSR2, by its number.</summary>
    public static PosixSignal UserTwo => (PosixSignal)(OperatingSystem.IsLinux() ? 12 : 31);

    public ChannelReader<PosixSignal> Caught => _caught.Reader;

    /// <summary>Listens for the signals that terminate any command: SIGINT and SIGTERM.</summary>
    public static ProcessSignals ForEnd() => new(PosixSignal.SIGINT, PosixSignal.SIGTERM);

    /// <summary>Also listens for SIGHUP, unless the process was started with that signal ignored, as by <c>nohup</c>.</summary>
    public static ProcessSignals ForEndOrHangup()
    {
        ProcessSignals signals = ForEnd();
        if (!OperatingSystem.IsWindows()) signals._registrations.Add(signals.Register(PosixSignal.SIGHUP, PosixSignal.SIGHUP));
        return signals;
    }

    /// <summary>
    /// Lets SIGINT and SIGTERM terminate the process until a handler is registered. Must be called before any output, because initializing
    /// the .NET console permanently determines how SIGINT is handled.
    /// </summary>
    public static void ExpectEnd()
    {
        CurrentPlatform.Processes.StopIgnoring(PosixSignal.SIGINT);
        CurrentPlatform.Processes.StopIgnoring(PosixSignal.SIGTERM);
    }

    /// <summary>Delivers one SIGINT to every instance, including those that are created later.</summary>
    public static void Interrupt() => s_interrupted.Cancel();

    /// <summary>Returns the signal name used in log lines.</summary>
    public static string Name(PosixSignal signal) => signal switch
    {
        PosixSignal.SIGINT => "interrupt",
        PosixSignal.SIGTERM => "terminated",
        PosixSignal.SIGHUP => "hangup",
        _ => signal == UserOne ? "user defined signal 1" : "user defined signal 2",
    };

    /// <summary>Discards signals until this instance is disposed. Uses handlers, because a child inherits an ignored signal.</summary>
    public void Discard(params PosixSignal[] signals)
    {
        if (OperatingSystem.IsWindows()) return;
        _registrations.AddRange(signals.Select(static each => PosixSignalRegistration.Create(each, static caught => caught.Cancel = true)));
    }

    public void Dispose()
    {
        _disposed.TrySetResult();
        foreach (IDisposable registration in _registrations) registration.Dispose();
        _caught.Writer.TryComplete();
    }

    private IDisposable[] Register(PosixSignal signal)
    {
        CurrentPlatform.Processes.StopIgnoring(signal);
        if (!OperatingSystem.IsWindows() || signal == PosixSignal.SIGINT) return [Register(signal, signal)];
        // .NET reports Ctrl-Break as SIGQUIT, and a closed console as SIGHUP.
        return signal == PosixSignal.SIGTERM
            ? [Register(PosixSignal.SIGQUIT, signal), Register(PosixSignal.SIGHUP, signal), Register(signal, signal)] : [];
    }

    private PosixSignalRegistration Register(PosixSignal source, PosixSignal reported) => PosixSignalRegistration.Create(source, context =>
    {
        context.Cancel = true;
        if (_duplicates?.IsDuplicate(reported) != true) _caught.Writer.TryWrite(reported);
        // Windows ends the process when the handler of these events returns, or else after a few seconds.
        if (OperatingSystem.IsWindows() && source is PosixSignal.SIGHUP or PosixSignal.SIGTERM) _disposed.Task.Wait();
    });
}
