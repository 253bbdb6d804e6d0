using System.Collections.Concurrent;
using System.Diagnostics;

namespace Sample;

/// <summary>One of the sample's services, as a process on a free port.</summary>
public sealed class ServiceProcess : IDisposable
{
    private readonly ConcurrentQueue<string?> _log = new();
    private readonly Process _process;

    public ServiceProcess(string assembly, Dictionary<string, string> environment)
    {
        string[] arguments = [Path.Combine(AppContext.BaseDirectory, assembly), "--urls=http://127.0.0.1:0"];
        var start = new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["Logging__LogLevel__Default"] = "Warning";
        start.Environment["Logging__LogLevel__Consul"] = "Information";
        foreach ((string name, string value) in environment) start.Environment[name] = value;
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => _log.Enqueue(line.Data);
        _process.ErrorDataReceived += (_, line) => _log.Enqueue(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Log => string.Join('\n', _log);

    /// <summary>Requests a graceful shutdown, as systemd and Kubernetes do, and returns the exit code.</summary>
    public async Task<int> TerminateAsync()
    {
        using Process kill = Process.Start("sh", ["-c", $"kill -TERM {_process.Id}"]);
        await _process.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(60));
        return _process.ExitCode;
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
