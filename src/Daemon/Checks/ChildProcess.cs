using System.IO.Pipes;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.Tasks;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Daemon.Checks;

/// <summary>
/// A command that runs in its own process group, so that it can be killed together with its descendants. Stdout and stderr share one pipe.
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

    /// <summary>The command's output. Reaches EOF when the command and all processes that inherited the pipe have closed it.</summary>
    public Stream Output { get; }

    /// <summary>Starts a command without a shell. Returns null and an error message if it cannot be started.</summary>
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

    /// <summary>Reads the output to EOF, then returns the exit status.</summary>
    public async Task<ProcessEnd> RunToEndAsync(TailBuffer output)
    {
        await output.FillAsync(Output, CancellationToken.None).ConfigureAwait(false);
        return await EndAsync().ConfigureAwait(false);
    }

    /// <summary>Waits for the exit status. Call only after the output has reached EOF, which is when most processes exit.</summary>
    public async Task<ProcessEnd> EndAsync()
    {
        // The pipe closes shortly before the process can be reaped, or much earlier if the process closed it explicitly.
        var backoff = new Backoff(TimeSpan.FromMilliseconds(1), ReapRetryMax);
        ProcessEnd end;
        while (!_process.TryReap(out end)) await Task.Delay(backoff.Next()).ConfigureAwait(false);
        return end;
    }

    /// <summary>Kills the process group when the token is canceled, synchronously on the canceling thread.</summary>
    /// <param name="failed">Called with the error if the kill fails.</param>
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
