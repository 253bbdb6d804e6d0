using System.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>One run of an agent. Copies its output to a log file, and reports its exit.</summary>
internal sealed class DemoProcess
{
    private const int TailLines = 5;

    private readonly SpawnedProcess _process;
    private readonly Queue<string> _tail = new();
    private volatile bool _isKilled;

    public DemoProcess(string name, SpawnedProcess process, string logFile, Action<string> report)
    {
        _process = process;
        Exited = Task.Run(() => WaitAsync(name, logFile, report));
    }

    public int Id => _process.Id;

    public Task Exited { get; }

    /// <summary><c>running</c>, <c>stopped</c>, <c>killed</c> or <c>failed</c>.</summary>
    public string State { get; private set; } = "running";

    /// <summary>The last lines of the output. Valid after the exit.</summary>
    public string LogTail => string.Join('\n', _tail);

    /// <exception cref="CommandException">The operating system rejected the signal.</exception>
    public async Task KillAsync()
    {
        _isKilled = true;
        if (_process.Kill() is { } error) throw new CommandException($"cannot kill process {Id}: {error}");
        await Exited;
    }

    private async Task WaitAsync(string name, string logFile, Action<string> report)
    {
        using SpawnedProcess process = _process;
        using var output = new StreamReader(process.Output);
        try
        {
            await using var log = new FileStream(logFile, FileMode.Append, FileAccess.Write, FileShare.Read, bufferSize: 0);
            await CopyAsync(output, log);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            report($"the log of {name} is incomplete: {GoErrors.File("write", logFile, ex)}");
            await CopyAsync(output, Stream.Null);
        }

        ProcessEnd end = await process.ReapAsync();
        (State, string what) = _isKilled ? ("killed", "was killed")
            : end.Code == ExitCode.Success ? ("stopped", "has stopped") : ("failed", $"has exited ({end}); see {logFile}");
        report($"{name} {what}");
    }

    private async Task CopyAsync(StreamReader output, Stream log)
    {
        while (await output.ReadLineAsync() is { } line)
        {
            _tail.Enqueue(line);
            if (_tail.Count > TailLines) _tail.Dequeue();
            await log.WriteAsync(Encoding.UTF8.GetBytes(line + "\n"));
        }
    }
}
