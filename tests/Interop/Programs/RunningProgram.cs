using System.Diagnostics;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>A process in an isolated network, with its own working directory. Disposing it kills the process.</summary>
internal sealed class RunningProgram(string name, IsolatedNetwork network) : IDisposable
{
    /// <summary>The only variables that a program inherits. Others could name a proxy, or a real cluster and its token.</summary>
    private static readonly string[] s_inherited = ["PATH", "DOTNET_ROOT"];

    private string[] _command = [];
    private Process? _process;
    private ProcessOutput? _output;

    public string Name => name;

    public string Folder { get; } = Leftovers.NewFolder(name);

    /// <summary>The output since the last start.</summary>
    public string Log => _output?.Text ?? "";

    /// <summary>Writes a file into the working directory and returns its path.</summary>
    public string WriteFile(string file, string content)
    {
        string path = Path.Combine(Folder, file);
        File.WriteAllText(path, content);
        return path;
    }

    public void Start(params string[] command)
    {
        _command = network.Wrap(command);
        Restart();
    }

    /// <summary>Runs the same command again, after the process has exited.</summary>
    public void Restart()
    {
        var start = new ProcessStartInfo(_command[0], _command[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = Folder,
        };
        foreach (string variable in start.Environment.Keys.Except(s_inherited).ToList()) start.Environment.Remove(variable);
        start.Environment["HOME"] = Folder;
        _process?.Dispose();
        _process = Process.Start(start)!;
        Leftovers.NoteProcess(Folder, _process.Id);
        _output = new ProcessOutput(_process);
    }

    public Task StopAsync(int signal = Signal.Terminate)
    {
        Signal.Send(_process!.Id, signal);
        return WaitForExitAsync();
    }

    public async Task<int> WaitForExitAsync()
    {
        await _process!.WaitForExitAsync().WaitAsync(SecuredCluster.Deadline);
        return _process.ExitCode;
    }

    public void Dispose()
    {
        _process?.Kill(entireProcessTree: true);
        _process?.WaitForExit(Until.Deadline);
        _process?.Dispose();
    }
}
