using System.Text;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Cli.Connect.Redirect;

/// <summary>Applies redirect rules with the iptables programs. Methods throw <see cref="CommandException"/>.</summary>
/// <param name="networkNamespace">The path of a network namespace; empty for the namespace of this process.</param>
internal sealed class Iptables(string networkNamespace)
{
    /// <summary>Applies all rules or none: a partial set could leave the application's ports open.</summary>
    public async Task ApplyAsync(RedirectRules rules)
    {
        List<string> missing = [];
        foreach (string jump in RedirectRules.Jumps)
        {
            // The check also fails if iptables cannot work at all. The restore then reports the cause.
            if (await RunAsync(["iptables", "--wait", "-t", "nat", "-C", .. jump.Split(' ')], input: "") is not null) missing.Add(jump);
        }

        if (await RunAsync(["iptables-restore", "--wait", "--noflush"], rules.Format(missing)) is { } error)
            throw new CommandException(error);
    }

    /// <returns>The error message if the program exits with an error, or else null.</returns>
    private async Task<string?> RunAsync(string[] command, string input)
    {
        if (networkNamespace.Length > 0) command = ["nsenter", $"--net={networkNamespace}", "--", .. command];
        var launch = new ProcessLaunch(command) { Input = Encoding.UTF8.GetBytes(input), Output = ProcessOutputMode.Merged };
        using SpawnedProcess process = CurrentPlatform.Processes.Start(launch, out string error) ?? throw new CommandException(error);
        (string output, ProcessEnd end) = await process.ReadToEndAsync();
        return end.Code == 0 ? null : $"failed to run command: {string.Join(' ', command)}, err: {end}, output: {output.Trim()}";
    }
}
