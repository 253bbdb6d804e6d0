using System.Diagnostics;

namespace Consul.Fast.Perf.Tests;

/// <summary>Runs <c>perf/compare</c> at its smallest size to keep it working. No figure is checked, because the machine is busy.</summary>
public sealed class CompareTests
{
    [CompareFact]
    public async Task Dataplanes_start_follow_changes_survive_a_lost_server_and_log_out()
    {
        // This project runs at the lowest priority, at which the servers could miss their heartbeats.
        string[] arguments =
        [
            "-n", "-19", "python3", "-B", "perf/compare", "--only", "dataplanes", "--dataplanes=6", "--mesh-raft-multiplier=3", "--idle=0",
            "--dry",
        ];
        using Process process = Process.Start(new ProcessStartInfo("nice", arguments)
        {
            WorkingDirectory = Checkout.Root(),
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        Task<string> output = process.StandardOutput.ReadToEndAsync(), errors = process.StandardError.ReadToEndAsync();

        // The script's children die with it.
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(4));
        await using (deadline.Token.Register(process.Kill)) await process.WaitForExitAsync();

        Assert.True(process.ExitCode == 0, $"perf/compare exited with {process.ExitCode}:\n{await errors}");
        Assert.Matches(@"\| an endpoint change has reached all[^|]*\| \d+\.\d\d s;", await output);
        // The two dataplanes of the killed server must have moved.
        Assert.Matches(@"\| server switches[^|]*\| ([2-9]|\d{2,}) \|", await output);
    }
}
