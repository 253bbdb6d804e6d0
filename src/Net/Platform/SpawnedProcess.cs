using System.Runtime.InteropServices;
using System.Text;
using Consul.Fast.Net.Tasks;

namespace Consul.Fast.Net.Platform;

/// <summary>
/// A child process that can be killed together with its descendants. Disposing it closes its pipes, but does not end it. Thread safe.
/// </summary>
public abstract class SpawnedProcess : IDisposable
{
    private static readonly TimeSpan s_reapRetryMax = TimeSpan.FromMilliseconds(50);

    private Stream? _input;

    public abstract int Id { get; }

    /// <summary>The captured output. Reaches EOF when the process and all descendants that inherited the pipe have closed it.</summary>
    public Stream Output { get; private protected set; } = Stream.Null;

    /// <summary>The captured stderr, with <see cref="ProcessOutputMode.Separate"/>.</summary>
    public Stream Errors { get; private protected set; } = Stream.Null;

    /// <summary>Kills the process and its descendants. Returns an error message, or null on success or if it has been reaped.</summary>
    public abstract string? Kill();

    /// <summary>Waits for the exit status. This polls, so call it after the output has reached EOF, when most processes exit.</summary>
    public async Task<ProcessEnd> ReapAsync()
    {
        // The pipe closes shortly before the process can be reaped, or much earlier if the process closed it explicitly.
        var backoff = new Backoff(TimeSpan.FromMilliseconds(1), s_reapRetryMax);
        ProcessEnd end;
        while (!TryReap(out end)) await Task.Delay(backoff.Next()).ConfigureAwait(false);
        return end;
    }

    /// <summary>Reads all of <see cref="Output"/> as text, then waits for the exit status. Only for programs with little output.</summary>
    public async Task<(string Output, ProcessEnd End)> ReadToEndAsync()
    {
        using var buffer = new MemoryStream();
        await Output.CopyToAsync(buffer).ConfigureAwait(false);
        return (Encoding.UTF8.GetString(buffer.ToArray()), await ReapAsync().ConfigureAwait(false));
    }

    /// <summary>Ties the process and its descendants to this process, in place of <see cref="ReapAsync"/>. Only for CLI commands.</summary>
    /// <param name="warn">Receives a message when a safeguard or a signal fails.</param>
    public abstract IProcessGroup Supervise(Action<string> warn);

    public virtual void Dispose()
    {
        _input?.Dispose();
        Output.Dispose();
        Errors.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected abstract bool TryReap(out ProcessEnd end);

    private protected void HoldInputOpen(Stream pipe) => _input = pipe;

    /// <summary>Writes the input and closes the pipe. Completes when all data is written or the process has closed its stdin.</summary>
    private protected async Task WriteInputAsync(Stream pipe, ReadOnlyMemory<byte> bytes)
    {
        _input = pipe;
        try
        {
            await using (pipe.ConfigureAwait(false)) await pipe.WriteAsync(bytes).ConfigureAwait(false);
        }
        catch (Exception ex) when (ex is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // A command need not read its input.
        }
    }
}

/// <summary>A user's command and the processes that it starts. Disposing the group releases them without ending them.</summary>
public interface IProcessGroup : IAsyncDisposable
{
    /// <summary>Completes when the leader, the process that was started, exits. Other members may still run.</summary>
    Task<ProcessEnd> Exited { get; }

    /// <summary>Whether no member is known to be running.</summary>
    bool IsEmpty { get; }

    /// <summary>Passes on a SIGINT or SIGTERM that this process has received.</summary>
    void Forward(PosixSignal signal);

    /// <summary>Asks the members to exit, or kills them if the platform cannot ask.</summary>
    void Terminate();

    void Kill();
}
