using System.Diagnostics;
using System.Globalization;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Chaos.Tests.Lab;

/// <summary>A server or client agent: a restartable process with its own network namespace and disk.</summary>
internal sealed class LabServer : IDisposable
{
    /// <summary>Name of the folder on which the disk is mounted.</summary>
    public const string DiskName = "disk";

    /// <summary>The number of descriptors that a server can still open while its file limit is lowered.</summary>
    private const int SpareFiles = 8;

    private readonly string _folder;
    private readonly string _namespace;
    private readonly string _configFile;
    private Process? _process;

    /// <param name="network">A network that has a namespace for this server.</param>
    /// <param name="config">Content of the configuration file.</param>
    public LabServer(int index, LabNetwork network, string config, int diskMegabytes)
    {
        Index = index;
        Name = string.Create(CultureInfo.InvariantCulture, $"s{index + 1}");
        Address = network.Address(index);
        _namespace = network.Namespace(index);
        _folder = Leftovers.NewFolder($"{network.Name}-{Name}");
        _configFile = Path.Combine(_folder, "config.json");
        File.WriteAllText(_configFile, config);
        Http = new LabHttp(Address, TimeSpan.FromSeconds(2));
        Oversized = new OversizedRequests(Address);
        Disk = LabDisk.Create(Path.Combine(_folder, DiskName), diskMegabytes);
    }

    /// <summary>Zero-based.</summary>
    public int Index { get; }

    public string Name { get; }

    public string Address { get; }

    public LabDisk Disk { get; }

    public SyncFaults SyncFaults { get; } = new();

    /// <summary>The client for the test's own requests, with a two-second timeout.</summary>
    public LabHttp Http { get; }

    public OversizedRequests Oversized { get; }

    /// <summary>The combined output of all of this server's processes.</summary>
    public string LogFile => Path.Combine(_folder, $"{Name}.log");

    /// <summary>False while the test has the server stopped.</summary>
    public bool IsMeantToRun { get; private set; }

    public bool IsPaused { get; private set; }

    public bool HasEnded => _process is null or { HasExited: true };

    public void Start()
    {
        string[] agent =
        [
            ProgramFile.FullPath, "agent", $"-node={Name}", $"-bind={Address}", $"-client={Address}",
            $"-data-dir={Path.Combine(Disk.Path, "data")}", $"-config-file={_configFile}",
        ];
        // Each program execs the next, so the process started here becomes the server.
        string[] words = ["-c", "exec \"$@\" >>\"$0\" 2>&1", LogFile, "nsenter", $"--net=/run/netns/{_namespace}", .. agent];
        var start = new ProcessStartInfo("/bin/sh", words) { WorkingDirectory = _folder };
        // These variables configure the tests, not the agent.
        foreach (string name in start.Environment.Keys.Where(IsOurs).ToArray()) start.Environment.Remove(name);
        foreach ((string name, string value) in SyncFaults.Environment) start.Environment[name] = value;
        _process?.Dispose();
        _process = Process.Start(start)!;
        Leftovers.NoteProcess(_folder, _process.Id);
        IsMeantToRun = true;
        IsPaused = false;
    }

    /// <summary>Sends SIGKILL and waits for the process to exit.</summary>
    public Task KillAsync() => EndAsync(Signal.Kill);

    /// <summary>Sends SIGTERM, as an operator would; the server remains a cluster member.</summary>
    public Task TerminateAsync() => EndAsync(Signal.Terminate);

    public void Pause()
    {
        Signal.Send(_process!.Id, Signal.Stop);
        IsPaused = true;
    }

    public void Continue()
    {
        Signal.Send(_process!.Id, Signal.Continue);
        IsPaused = false;
    }

    /// <summary>Lowers the server's file descriptor limit to just above its current usage.</summary>
    public void TakeFiles() => LimitFiles(Directory.GetFileSystemEntries($"/proc/{_process!.Id}/fd").Length + SpareFiles);

    public void GiveFiles()
    {
        if (HasEnded) return;
        string limits = File.ReadLines($"/proc/{_process!.Id}/limits").First(static line => line.StartsWith("Max open files", StringComparison.Ordinal));
        LimitFiles(int.Parse(limits.Split(' ', StringSplitOptions.RemoveEmptyEntries)[4], CultureInfo.InvariantCulture));
    }

    /// <summary>Returns the server's Raft state, or null if it does not respond.</summary>
    public async Task<RaftState?> RaftAsync() =>
        (await Http.Get("/v1/agent/self")).Response is { Status: 200 } response ? RaftState.From(response.Json) : null;

    /// <summary>Returns the node names of the voters as this server sees them, or null if it does not respond.</summary>
    public async Task<IReadOnlyList<string>?> VotersAsync()
    {
        Reply reply = await Http.Get("/v1/operator/raft/configuration?stale");
        if (reply.Response is not { Status: 200 } response) return null;
        return
        [
            .. response.Json.GetProperty("Servers").EnumerateArray().Where(static each => each.GetProperty("Voter").GetBoolean())
                .Select(static each => each.GetProperty("Node").GetString()!).Order(StringComparer.Ordinal),
        ];
    }

    public string LogText => File.Exists(LogFile) ? File.ReadAllText(LogFile) : "";

    public void Dispose()
    {
        Disk.Resume();
        if (!HasEnded) _process!.Kill();
        _process?.WaitForExit(TimeSpan.FromSeconds(10));
        _process?.Dispose();
        Oversized.Dispose();
        Http.Dispose();
        Disk.Dispose();
    }

    private static bool IsOurs(string variable) => variable.StartsWith("CONSUL_FAST_", StringComparison.Ordinal);

    private void LimitFiles(int soft) => Tool.Run(
        "prlimit", "--pid", _process!.Id.ToString(CultureInfo.InvariantCulture), string.Create(CultureInfo.InvariantCulture, $"--nofile={soft}:"));

    private async Task EndAsync(int signal)
    {
        IsMeantToRun = false;
        if (!HasEnded) Signal.Send(_process!.Id, signal);
        using var timeout = new CancellationTokenSource(Until.Deadline);
        try
        {
            await _process!.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"{Name} did not end on signal {signal}.");
        }
    }
}
