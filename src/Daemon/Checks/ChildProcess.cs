using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Checks;

/// <summary>A command that can be killed together with its descendants. Its stdout and stderr form one stream.</summary>
internal sealed class ChildProcess : IDisposable
{
    private readonly SpawnedProcess _process;
    private CancellationTokenRegistration _end;
    private CancellationToken _stop;
    private Action<string>? _killFailed;

    private ChildProcess(SpawnedProcess process) => _process = process;

    /// <summary>The command's output. Reaches EOF when the command and all processes that inherited the pipe have closed it.</summary>
    public Stream Output => _process.Output;

    /// <summary>Starts a command without a shell. Returns null and an error message if it cannot be started.</summary>
    public static ChildProcess? Start(ScriptCommand command, out string error)
    {
        var launch = new ProcessLaunch(command.Args)
        {
            Input = command.Input,
            Output = ProcessOutputMode.Merged,
            Variables = command.Variables,
        };
        return CurrentPlatform.Processes.Start(launch, out error) is { } process ? new ChildProcess(process) : null;
    }

    /// <summary>Reads the output to EOF, then returns the exit status.</summary>
    public async Task<ProcessEnd> RunToEndAsync(TailBuffer output)
    {
        await output.FillAsync(Output, CancellationToken.None).ConfigureAwait(false);
        return await EndAsync().ConfigureAwait(false);
    }

    /// <summary>Waits for the exit status. Call only after the output has reached EOF, which is when most processes exit.</summary>
    public Task<ProcessEnd> EndAsync() => _process.ReapAsync();

    /// <summary>Kills the command and its descendants when the token is canceled, synchronously on the canceling thread.</summary>
    /// <param name="failed">Called with the error if the kill fails.</param>
    public void EndWith(Action<string> failed, CancellationToken stop)
    {
        (_killFailed, _stop) = (failed, stop);
        _end = stop.UnsafeRegister(_ => Kill(), null);
    }

    public void Dispose()
    {
        // The same cancellation may have ended the caller's read first, before it has reached this registration.
        if (_stop.IsCancellationRequested && _end.Unregister()) Kill();
        _end.Dispose();
        _process.Dispose();
    }

    private void Kill()
    {
        if (_process.Kill() is { } error) _killFailed!(error);
    }
}
