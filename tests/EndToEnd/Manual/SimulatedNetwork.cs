using System.Diagnostics;
using System.Globalization;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Manual;

/// <summary>An isolated network of simulated hosts, each with one shell of an unprivileged user. Hosts boot on first use.</summary>
internal sealed class SimulatedNetwork : IAsyncDisposable
{
    /// <summary>The last line that <c>Scripts/shell</c> prints for a block starts with this text.</summary>
    private const string ExitPrefix = "==> block exited with ";

    private readonly Process _network;
    private readonly Dictionary<string, Process> _shells = [];

    private SimulatedNetwork(Process network) => _network = network;

    /// <param name="hasPackage">Whether the hosts have the Debian package and the examples, or only the binary.</param>
    /// <param name="consul">A Consul binary to install as <c>consul</c> on each host, or empty.</param>
    public static async Task<SimulatedNetwork> StartAsync(bool hasPackage, string consul = "")
    {
        string root = Checkout.Root();
        string script = Path.Combine(root, "tests", "EndToEnd", "Manual", "Scripts", "network");
        string software = hasPackage ? "package" : "binary";
        var network = new SimulatedNetwork(
            Start("unshare", ["--pid", "--fork", "--mount-proc", "--net", "bash", script, root, ProgramFile.FullPath, software, consul]));
        if (await network._network.StandardOutput.ReadLineAsync() == "ready") return network;
        string error = await network._network.StandardError.ReadToEndAsync();
        await network.DisposeAsync();
        throw new InvalidOperationException($"The simulated network did not start: {error}");
    }

    /// <summary>Runs a command block in the host's shell. The output combines stdout and stderr.</summary>
    public async Task<(int ExitCode, string Output)> RunAsync(string host, string commands, CancellationToken cancellation)
    {
        if (!_shells.TryGetValue(host, out Process? shell))
            _shells[host] = shell = Enter("/run/network/login", host, "/run/network/shell");
        await shell.StandardInput.WriteAsync(commands + '\0');
        var output = new StringBuilder();
        while (await shell.StandardOutput.ReadLineAsync(CancellationToken.None).AsTask().WaitAsync(cancellation) is { } line)
        {
            if (line.StartsWith(ExitPrefix, StringComparison.Ordinal))
                return (int.Parse(line[ExitPrefix.Length..], CultureInfo.InvariantCulture), output.ToString());
            output.AppendLine(line);
        }

        throw new InvalidOperationException($"The shell on {host} exited: {output}{await shell.StandardError.ReadToEndAsync(cancellation)}");
    }

    /// <summary>Returns the last lines of each host's latest output and log files.</summary>
    public async Task<string> ReadLogsAsync()
    {
        using Process tail = Enter("bash", "-c", """
            for host in /run/network/hosts/*; do
                /run/network/login "${host##*/}" bash -c 'echo "--- $HOSTNAME"; tail -n 12 /tmp/output /tmp/*.journal *.log 2>/dev/null'
            done
            """);
        return await tail.StandardOutput.ReadToEndAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _network.StandardInput.Close();
        foreach (Process process in _shells.Values.Append(_network))
        {
            await process.WaitForExitAsync().WaitAsync(Until.Deadline);
            process.Dispose();
        }
    }

    private Process Enter(params string[] command)
    {
        string namespaces = $"/proc/{_network.Id}/ns";
        return Start(
            "nsenter", [$"--pid={namespaces}/pid_for_children", $"--mount={namespaces}/mnt", $"--net={namespaces}/net", .. command]);
    }

    private static Process Start(string program, string[] arguments) => Process.Start(new ProcessStartInfo(program, arguments)
    {
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
    })!;
}
