using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>
/// A real Consul agent on loopback, killed on dispose. <c>CONSUL_FAST_PEER_CONSUL</c> names the binary; most tests need at least the Consul
/// version that this project implements.
/// </summary>
internal sealed partial class ConsulAgent : IDisposable
{
    public const string Name = "consul";
    public const string Older = "consul, older";
    private const string Variable = "CONSUL_FAST_PEER_CONSUL";
    private static readonly Version s_needed = new(1, 10);
    private static readonly Lazy<string?> s_missing = new(static () => FindMissing(s_needed));
    private static readonly Lazy<string?> s_olderMissing = new(static () => FindMissing(new Version()));
    private readonly string _folder;
    private readonly string[] _words;
    private Process _process = null!;

    private ConsulAgent(string node, string[] more)
    {
        _folder = Leftovers.NewFolder(node);
        int http = Ports.Free();
        HttpAddress = $"127.0.0.1:{Text(http)}";
        LanPort = Ports.Free();
        WanPort = Ports.Free();
        Api = new Api($"http://{HttpAddress}");
        ServerPort = Ports.Free();
        _words =
        [
            "agent", $"-node={node}", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={DataDir}", $"-http-port={Text(http)}",
            $"-serf-lan-port={Text(LanPort)}", $"-serf-wan-port={Text(WanPort)}", $"-server-port={Text(ServerPort)}", "-dns-port=-1",
            "-hcl=disable_update_check=true", "-hcl=performance{raft_multiplier=1}",
            "-hcl=gossip_lan{gossip_interval=\"20ms\" probe_interval=\"200ms\" probe_timeout=\"100ms\" suspicion_mult=2}", .. more,
        ];
        Start();
    }

    /// <summary>The reason why no Consul agent is available, or null if one is.</summary>
    public static string? Missing => s_missing.Value;

    /// <summary>The reason why no Consul agent of any version is available, or null if one is.</summary>
    public static string? OlderMissing => s_olderMissing.Value;

    public string DataDir => Path.Combine(_folder, "data");

    public int ServerPort { get; }

    public int LanPort { get; }

    public int WanPort { get; }

    public string LanAddress => $"127.0.0.1:{Text(LanPort)}";

    public string HttpAddress { get; }

    public Api Api { get; }

    public ProcessOutput Output { get; private set; } = null!;

    public static string? Program => Environment.GetEnvironmentVariable(Variable);

    /// <summary>Starts an agent without waiting for it.</summary>
    public static ConsulAgent Launch(string node, params string[] more) => new(node, more);

    public static async Task<ConsulAgent> StartAsync(string node, params string[] more)
    {
        var agent = new ConsulAgent(node, more);
        try
        {
            await Until.True(() => agent.Output.Contains("Consul agent running!"), "Consul runs");
            return agent;
        }
        catch (TimeoutException ex)
        {
            agent.Dispose();
            throw new InvalidOperationException(agent.Output.Text, ex);
        }
    }

    /// <summary>Starts or restarts the agent with the same arguments and data.</summary>
    public void Start()
    {
        _process?.Dispose();
        _process = Process.Start(new ProcessStartInfo(Program!, _words) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        Leftovers.NoteProcess(_folder, _process.Id);
        Output = new ProcessOutput(_process);
    }

    public void Kill()
    {
        if (!_process.HasExited) _process.Kill();
        _process.WaitForExit();
    }

    public void Dispose()
    {
        Kill();
        _process.Dispose();
        Api.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Runs a Consul CLI command that needs no agent.</summary>
    public static async Task RunAsync(string folder, params string[] words)
    {
        var start = new ProcessStartInfo(Program!, words)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = folder,
        };
        using Process process = Process.Start(start)!;
        var output = new ProcessOutput(process);
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, output.Text);
    }

    private static string? FindMissing(Version needed)
    {
        if (!File.Exists(Program)) return $"{Variable} names no program";
        using Process process = Process.Start(new ProcessStartInfo(Program, ["version"]) { RedirectStandardOutput = true })!;
        string text = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Match found = VersionLine().Match(text);
        if (!found.Success) return $"{Program} names no version";
        return Version.Parse(found.Groups[1].Value) >= needed ? null : $"{Program} is older than {needed}";
    }

    [GeneratedRegex(@"^Consul v(\d+\.\d+\.\d+)")]
    private static partial Regex VersionLine();

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
