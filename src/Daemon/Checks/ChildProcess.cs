using System.IO.Pipes;
using Consul.Fast.Daemon.Outbound;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Daemon.Checks;

/// <summary>
/// A command that runs in a process group of its own, so that it can be ended together with everything it started. Both outputs
/// go to one pipe.
/// </summary>
internal sealed class ChildProcess : IDisposable
{
    private const int SignalKill = 9;
    private static readonly TimeSpan ReapRetryMax = TimeSpan.FromMilliseconds(50);

    private readonly OwnProcess _process;
    private readonly ProcessInput? _input;
    private CancellationTokenRegistration _end;

    private ChildProcess(OwnProcess process, Stream output, ProcessInput? input)
    {
        _process = process;
        _input = input;
        Output = output;
    }

    /// <summary>What the command writes, until it and all that inherited its output have closed it.</summary>
    public Stream Output { get; }

    /// <summary>Starts a command without a shell; null and the text of the fault when it cannot be started.</summary>
    public static ChildProcess? Start(ScriptCommand command, out string error)
    {
        ProcessInput? input = null;
        if (command.Input is not null && (input = ProcessInput.Open(out error)) is null) return null;
        if (Start(command, input, out error) is not { } child)
        {
            input?.Dispose();
            return null;
        }

        if (command.Input is { } bytes) _ = input!.WriteAsync(bytes);
        return child;
    }

    private static ChildProcess? Start(ScriptCommand command, ProcessInput? input, out string error)
    {
        if (!OwnProcess.TryOpenPipe(out SafePipeHandle reading, out SafePipeHandle writing, out error)) return null;
        using (writing)
        {
            int end = (int)writing.DangerousGetHandle();
            var launch = new ProcessLaunch(command.Args)
            {
                Input = input?.Descriptor,
                Output = end,
                Error = end,
                Variables = command.Variables,
                OwnGroup = true,
            };
            OwnProcess? process = OwnProcess.Start(launch, out error);
            if (process is not null) return new ChildProcess(process, new AnonymousPipeClientStream(PipeDirection.In, reading), input);
        }

        reading.Dispose();
        return null;
    }

    /// <summary>Collects the output until its end, then answers how the process ended.</summary>
    public async Task<ProcessEnd> RunToEndAsync(TailBuffer output)
    {
        await output.FillAsync(Output, CancellationToken.None).ConfigureAwait(false);
        return await EndAsync().ConfigureAwait(false);
    }

    /// <summary>How the process ended. Only after the end of the output, which is when most end.</summary>
    public async Task<ProcessEnd> EndAsync()
    {
        // The pipe closes a moment before the process can be reaped, or long before when the process closed it itself.
        var wait = TimeSpan.FromMilliseconds(1);
        ProcessEnd end;
        while (!_process.TryReap(out end))
        {
            await Task.Delay(wait).ConfigureAwait(false);
            wait = TimeSpan.FromTicks(Math.Min(wait.Ticks * 2, ReapRetryMax.Ticks));
        }

        return end;
    }

    /// <summary>Ends the process and all its descendants that stayed in its group when the token is cancelled, on that thread.</summary>
    /// <param name="failed">Gets the error when they could not be ended.</param>
    public void EndWith(Action<string> failed, CancellationToken stop) => _end = stop.UnsafeRegister(
        _ =>
        {
            if (_process.Signal(SignalKill) is { } fault) failed(fault);
        },
        null);

    public void Dispose()
    {
        _end.Dispose();
        _input?.Dispose();
        Output.Dispose();
    }
}
