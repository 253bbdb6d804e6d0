using System.Diagnostics;
using System.Text.RegularExpressions;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Verifies that the commands in the manual work.</summary>
public sealed partial class ManualTests : IClassFixture<ManualTests.FreshAgent>
{
    private static readonly string[] s_pages = ["operate.md", "backup.md", "monitor.md", "troubleshoot.md", "migrate.md"];

    /// <summary>
    /// Prefixes of commands that are skipped because they need more than a fresh agent or never exit. Each prefix must occur in the manual.
    /// </summary>
    private static readonly string[] s_elsewhere =
    [
        "for i in", "consul-fast agent", "consul-fast kv put -datacenter=dc2", "curl 'http://127.0.0.1:8500/v1/health/service/web?dc=dc2'",
        "cp /usr/share/consul-fast", "systemctl", "journalctl", "consul-fast validate /etc/consul.d", "consul-fast operator raft recover",
        "consul-fast monitor", "consul-fast debug",
    ];

    private readonly Agent _agent;

    public ManualTests(FreshAgent fresh) => _agent = fresh.Agent;

    [Fact]
    public async Task Commands_in_the_manual_work()
    {
        string tools = Path.Combine(_agent.Folder, "tools");
        Directory.CreateDirectory(tools);
        File.CreateSymbolicLink(Path.Combine(tools, "consul-fast"), ProgramFile.FullPath);
        var left = new HashSet<string>(s_elsewhere);
        int run = 0;
        foreach (string command in s_pages.SelectMany(static page => Commands(File.ReadAllText(PathOf(page)))))
        {
            if (s_elsewhere.FirstOrDefault(start => command.StartsWith(start, StringComparison.Ordinal)) is { } elsewhere)
            {
                left.Remove(elsewhere);
                continue;
            }

            (int exit, string output) = await RunAsync(command.Replace("127.0.0.1:8500", _agent.HttpAddress, StringComparison.Ordinal), tools);
            Assert.True(exit == 0, $"{command}\n{output}");
            run++;
        }

        Assert.Empty(left);
        Assert.True(run >= 10, $"{run} commands");
    }

    /// <summary>Returns the commands in a page's shell blocks. A trailing backslash continues the line.</summary>
    private static IEnumerable<string> Commands(string page) => ShellBlock().Matches(page)
        .SelectMany(static block => block.Groups[1].Value.Replace("\\\n", "", StringComparison.Ordinal).Split('\n'))
        .Where(static line => line.Length > 0 && line[0] != ' ' && line != "done");

    private async Task<(int Exit, string Output)> RunAsync(string command, string tools)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", command])
        {
            WorkingDirectory = tools,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{tools}:{start.Environment["PATH"]}";
        start.Environment["CONSUL_HTTP_ADDR"] = _agent.HttpAddress;
        using Process process = Process.Start(start)!;
        process.StandardInput.Close();
        var output = new ProcessOutput(process);
        using var deadline = new CancellationTokenSource(Until.Deadline);
        await process.WaitForExitAsync(deadline.Token);
        return (process.ExitCode, output.Text);
    }

    private static string PathOf(string page) => Path.Combine(Checkout.Root(), "docs", page);

    [GeneratedRegex(@"```sh\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex ShellBlock();

    /// <summary>An agent with default settings and Prometheus metrics enabled.</summary>
    public sealed class FreshAgent : IAsyncLifetime
    {
        internal Agent Agent { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            Agent = await Agent.StartAsync(new AgentOptions { Config = """{"telemetry":{"prometheus_retention_time":"60s","disable_hostname":true}}""" });
            await Until.True(
                async () => (await Agent.Api.Get("/v1/health/node/n1")).Text.Contains("passing", StringComparison.Ordinal), "the node is registered");
        }

        public Task DisposeAsync()
        {
            Agent.Dispose();
            return Task.CompletedTask;
        }
    }
}
