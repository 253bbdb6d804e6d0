using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Platform.Portable;

/// <summary>A child on .NET's <see cref="Process"/>. Without a process group, a kill misses orphaned descendants.</summary>
internal sealed class PortableProcess : SpawnedProcess
{
    private readonly Lock _gate = new();
    private readonly Process _process;
    private readonly OutputRelay[] _relays;
    private readonly Task<ProcessEnd> _exited;
    private bool _isKilled;
    private bool _isReaped;

    private PortableProcess(Process process, ProcessLaunch launch)
    {
        _process = process;
        Id = process.Id;
        _relays = launch.Output switch
        {
            ProcessOutputMode.Merged => [new(process.StandardOutput.BaseStream, process.StandardError.BaseStream)],
            ProcessOutputMode.Separate => [new(process.StandardOutput.BaseStream), new(process.StandardError.BaseStream)],
            _ => [],
        };
        if (_relays.Length > 0) Output = _relays[0].Reader;
        if (_relays.Length > 1) Errors = _relays[1].Reader;
        if (launch.HoldsInputOpen) HoldInputOpen(process.StandardInput.BaseStream);
        else if (!launch.InheritsInput) _ = WriteInputAsync(process.StandardInput.BaseStream, launch.Input ?? default);
        _exited = WaitAsync();
    }

    public override int Id { get; }

    public static PortableProcess? Start(ProcessLaunch launch, out string error)
    {
        error = launch.Validate() ?? "";
        if (error.Length > 0) return null;
        if (FindProgram(launch.Args[0]) is not { } program)
        {
            error = launch.NotFoundError;
            return null;
        }

        try
        {
            return new PortableProcess(Process.Start(CreateStartInfo(program, launch))!, launch);
        }
        catch (Win32Exception ex)
        {
            error = launch.FormatError(GoErrors.SystemText(ex.NativeErrorCode));
            return null;
        }
    }

    public override string? Kill()
    {
        try
        {
            lock (_gate)
            {
                if (_isReaped || _process.HasExited) return null;
                _isKilled = true;
                _process.Kill(entireProcessTree: true);
            }

            return null;
        }
        catch (Exception ex) when (ex is Win32Exception or AggregateException or InvalidOperationException)
        {
            return ex.Message;
        }
        finally
        {
            // A descendant that the kill has missed may hold the pipes open.
            foreach (OutputRelay relay in _relays) relay.Stop();
        }
    }

    public override IProcessGroup Supervise(Action<string> warn) => new Group(this, warn);

    public override void Dispose()
    {
        foreach (OutputRelay relay in _relays) relay.Stop();
        base.Dispose();
    }

    private protected override bool TryReap(out ProcessEnd end)
    {
        bool hasExited = _exited.IsCompleted;
        end = hasExited ? _exited.Result : default;
        return hasExited;
    }

    /// <summary>Searches only <c>PATH</c>. .NET would first try the current directory, which others may be able to write.</summary>
    private static string? FindProgram(string name)
    {
        bool isWindows = OperatingSystem.IsWindows();
        string[] names = isWindows && !Path.HasExtension(name) ? [name + ".com", name + ".exe", name + ".bat", name + ".cmd"] : [name];
        if (Path.GetFileName(name) != name) return names.Select(static path => Path.GetFullPath(path)).FirstOrDefault(Path.Exists);
        return (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator).Where(Path.IsPathFullyQualified)
            .SelectMany(directory => names.Select(file => Path.Combine(directory, file)))
            .FirstOrDefault(path => File.Exists(path) && (isWindows || IsExecutable(path)));
    }

    private static bool IsExecutable(string path) =>
        (File.GetUnixFileMode(path) & (UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute)) != 0;

    private static ProcessStartInfo CreateStartInfo(string program, ProcessLaunch launch)
    {
        ProcessStartInfo start = PlatformShell.GetVerbatimArguments(launch.Args) is { } line
            ? new(program, line) : new(program, launch.Args.Skip(1));
        start.RedirectStandardInput = !launch.InheritsInput;
        start.RedirectStandardOutput = start.RedirectStandardError = launch.Output != ProcessOutputMode.Inherited;
        foreach (string name in start.Environment.Keys.Where(SocketRuntime.IsInternal).ToArray()) start.Environment.Remove(name);
        foreach (string name in launch.OmittedVariables) start.Environment.Remove(name);
        foreach ((string name, string value) in launch.Variables) start.Environment[name] = value;
        return start;
    }

    private async Task<ProcessEnd> WaitAsync()
    {
        // Yield, because the exit may be reported inside Kill, which is still using the process.
        await _process.WaitForExitAsync().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        lock (_gate)
        {
            _isReaped = true;
            using (_process) return _isKilled ? ProcessEnd.Killed : ProcessEnd.FromCode(_process.ExitCode);
        }
    }

    /// <summary>Windows has no signal that asks a process to stop, so every request to stop is a kill.</summary>
    private sealed class Group : IProcessGroup
    {
        private readonly PortableProcess _leader;
        private readonly Action<string> _warn;
        private readonly PosixSignalRegistration[] _fatalSignals;

        public Group(PortableProcess leader, Action<string> warn)
        {
            (_leader, _warn) = (leader, warn);
            // These signals end this process, which must not leave the command running.
            _fatalSignals =
            [
                PosixSignalRegistration.Create(PosixSignal.SIGHUP, _ => Kill()),
                PosixSignalRegistration.Create(PosixSignal.SIGQUIT, _ => Kill()),
            ];
        }

        public Task<ProcessEnd> Exited => _leader._exited;

        public bool IsEmpty => Exited.IsCompleted;

        /// <summary>The command shares this process's console, so it has received a Ctrl-C itself.</summary>
        public void Forward(PosixSignal signal)
        {
            if (signal != PosixSignal.SIGINT) Kill();
        }

        public void Terminate() => Kill();

        public void Kill()
        {
            if (_leader.Kill() is { } error) _warn($"could not kill the child: {error}");
        }

        public ValueTask DisposeAsync()
        {
            foreach (PosixSignalRegistration registration in _fatalSignals) registration.Dispose();
            return default;
        }
    }
}
