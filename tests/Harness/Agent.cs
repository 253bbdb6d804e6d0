using System.Diagnostics;
using System.Globalization;

namespace Consul.Fast.Tests.Harness;

/// <summary>A running agent with its ports and directory. Disposing it always kills the process and removes the directory.</summary>
internal sealed class Agent : IDisposable
{
    /// <summary>A JIT-compiled agent needs seconds of CPU time to start, which can take minutes on a loaded machine.</summary>
    private static readonly TimeSpan s_startDeadline = TimeSpan.FromMinutes(3);

    private readonly AgentOptions _options;
    private readonly string _folder;
    private readonly int[] _ports;
    private readonly string[] _httpsFlags = [];
    private Process? _process;

    private Agent(AgentOptions options)
    {
        _options = options;
        Program = options.Program ?? ProgramFile.FullPath;
        _folder = Leftovers.NewFolder(options.NodeName);
        DataDir = options.DataDir ?? Path.Combine(_folder, "data");
        _ports = [.. Enumerable.Range(0, 5).Select(_ => Ports.Free())];
        if (Http2Lane.IsEnabled)
        {
            int httpsPort = Ports.Free();
            _httpsFlags = Http2Lane.Configure(_folder, httpsPort);
            Api = new Api($"https://127.0.0.1:{httpsPort}", http2Certificate: Http2Lane.Certificate);
        }
        else
        {
            Api = new Api($"http://127.0.0.1:{HttpPort}");
        }
    }

    /// <summary>The binary that the next start runs.</summary>
    public string Program { get; set; }

    public string DataDir { get; }

    public string Folder => _folder;

    public string ConfigFile => Path.Combine(_folder, "config.json");

    public int HttpPort => _ports[0];

    public int DnsPort => _ports[1];

    public int ServerPort => _ports[2];

    public int LanPort => _ports[3];

    public int WanPort => _ports[4];

    /// <summary>The address that other agents join.</summary>
    public string LanAddress => $"127.0.0.1:{LanPort}";

    public string Name => _options.NodeName;

    public string HttpAddress => $"127.0.0.1:{HttpPort}";

    public Api Api { get; }

    public ProcessOutput Output { get; private set; } = null!;

    public int ProcessId => _process!.Id;

    /// <summary>The process's current resident set size.</summary>
    public long ResidentBytes
    {
        get
        {
            string line = File.ReadLines($"/proc/{ProcessId}/status").First(static each => each.StartsWith("VmRSS:", StringComparison.Ordinal));
            return long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture) * 1024;
        }
    }

    /// <summary>Starts an agent without ACLs, and waits until the leader has registered its node, which sessions need.</summary>
    public static async Task<Agent> StartRegisteredAsync(AgentOptions? options = null)
    {
        Agent agent = await StartAsync(options);
        try
        {
            await Until.True(
                async () => (await agent.Api.Get($"/v1/health/node/{agent.Name}")).Text.Contains("serfHealth", StringComparison.Ordinal),
                "the node is registered");
            return agent;
        }
        catch
        {
            agent.Dispose();
            throw;
        }
    }

    /// <summary>Starts an agent and waits until it knows a leader.</summary>
    public static async Task<Agent> StartAsync(AgentOptions? options = null)
    {
        Agent agent = Launch(options);
        try
        {
            await agent.WaitForLeader();
            return agent;
        }
        catch
        {
            agent.Dispose();
            throw;
        }
    }

    /// <summary>Starts an agent without waiting for it.</summary>
    public static Agent Launch(AgentOptions? options = null)
    {
        var agent = new Agent(options ?? new AgentOptions());
        if (agent._options.Config is { } config) File.WriteAllText(agent.ConfigFile, config);
        agent.Start();
        return agent;
    }

    /// <summary>Restarts the agent with the same arguments and data.</summary>
    public async Task RestartAsync()
    {
        Start();
        await WaitForLeader();
    }

    public void Start()
    {
        string[] words = [.. _options.Wrapper, Program, .. Arguments()];
        var start = new ProcessStartInfo(words[0], words[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = _folder,
        };
        // These variables belong to the harness and are not agent settings.
        start.Environment.Remove(ProgramFile.Variable);
        start.Environment.Remove(Http2Lane.Variable);
        foreach (string name in start.Environment.Keys.Where(IsPeerVariable).ToArray()) start.Environment.Remove(name);
        foreach ((string name, string value) in _options.Environment) start.Environment[name] = value;
        _process?.Dispose();
        _process = Process.Start(start)!;
        Leftovers.NoteProcess(_folder, _process.Id);
        Output = new ProcessOutput(_process);
    }

    public async Task WaitForLeader()
    {
        try
        {
            await Until.True(
                () => _process!.HasExited ? throw new InvalidOperationException("The agent ended.") : Api.HasLeader(), "a leader",
                s_startDeadline);
        }
        catch (Exception ex) when (ex is TimeoutException or InvalidOperationException)
        {
            throw new InvalidOperationException($"{ex.Message}\n{Output.Text}", ex);
        }
    }

    /// <summary>Waits until the Serf snapshot lists a member, through which the agent can rejoin after a crash.</summary>
    public Task WaitForSavedMember(Agent member) => Until.True(
        () => $"alive: {member.Name} {member.LanAddress}" == File.ReadLines(Path.Combine(DataDir, "serf", "local.snapshot"))
            .LastOrDefault(line => line.Split(' ') is [_, var name, ..] && name == member.Name),
        $"{member.Name} in the Serf snapshot of {Name}");

    public void Send(int signal) => Signal.Send(ProcessId, signal);

    /// <summary>Sends SIGKILL and waits for the process to exit.</summary>
    public async Task KillAsync()
    {
        Send(Signal.Kill);
        await WaitForExit();
    }

    /// <summary>Waits until the process has exited and all its output is read, and returns the exit code.</summary>
    public async Task<int> WaitForExit(TimeSpan? deadline = null)
    {
        using var timeout = new CancellationTokenSource(deadline ?? Until.Deadline);
        try
        {
            await _process!.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"The agent did not end.\n{Output.Text}");
        }

        return _process.ExitCode;
    }

    /// <summary>Runs a CLI command against this agent.</summary>
    public Task<CommandResult> Run(params string[] words) =>
        CommandResult.Create(words, new() { ["CONSUL_HTTP_ADDR"] = HttpAddress }, _folder);

    public void Dispose()
    {
        if (_process is { HasExited: false }) _process.Kill();
        _process?.WaitForExit(TimeSpan.FromSeconds(5));
        _process?.Dispose();
        Api.Dispose();
        try
        {
            Directory.Delete(_folder, recursive: true);
        }
        catch (IOException)
        {
            // Something is still mounted or being written there; the sweep at the end of the run removes it.
        }
    }

    private static bool IsPeerVariable(string name) => name.StartsWith("CONSUL_FAST_PEER_", StringComparison.Ordinal);

    private string[] Arguments()
    {
        string Port(int index) => _ports[index].ToString(CultureInfo.InvariantCulture);
        string[] arguments = ["agent", $"-http-port={Port(0)}", $"-dns-port={Port(1)}", $"-server-port={Port(2)}",
            $"-serf-lan-port={Port(3)}", $"-serf-wan-port={Port(4)}"];
        if (_options.Server)
        {
            arguments = [.. arguments, "-server", "-bootstrap-expect=1", "-bind=127.0.0.1", "-client=127.0.0.1",
                $"-node={_options.NodeName}", $"-data-dir={DataDir}"];
        }

        if (_options.Config is not null) arguments = [.. arguments, $"-config-file={ConfigFile}"];
        return [.. arguments, .. _httpsFlags, .. _options.Flags];
    }
}
