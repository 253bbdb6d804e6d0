using System.Diagnostics;

namespace Consul.Fast.Perf.Tests;

/// <summary>Runs <c>perf/compare</c> at its smallest size to keep it working. No cost is checked, because the machine is busy.</summary>
[Trait("Suite", "Release")]
public sealed class CompareTests
{
    [CompareFact]
    public async Task Longest_read_is_measured_with_keys_instances_and_clients()
    {
        string output = await CompareAsync(
            "pause-keys", "pause-catalog", "pause-clients", "--keys=500", "--instances=100", "--connected-clients=3", "--minutes=0.02");
        Assert.Equal(3, output.Split("| a read: longest | ").Length - 1);
    }

    [CompareFact]
    public async Task Capacity_has_a_rate_for_each_workload_and_holds_its_clients()
    {
        string output = await CompareAsync("capacity", "--hold=1", "--max-p99=5000", "--connected-clients=3", "--minutes=0.02");
        foreach (string row in (string[])["key reads", "key writes", "DNS lookups"])
            Assert.Matches($@"\| {row} a second \| [\d,]+, p99 [\d.]+ ms \|", output);
        Assert.Contains("| 3 connected clients for 0.02 min | held, ", output, StringComparison.Ordinal);
    }

    /// <summary>The pool exceeds the backlog of pool events, and a tenth of it the leader's batch of node updates.</summary>
    [CompareFact]
    public async Task Agents_in_a_large_pool_find_their_servers_and_the_catalog_follows_the_members()
    {
        string output = await CompareAsync("datacenter", "--members=5000");
        Assert.Contains("| 3 client agents join: servers that they do not find | 0 |", output, StringComparison.Ordinal);
        Assert.Contains("| real agents that were declared failed | 0 |", output, StringComparison.Ordinal);
        Assert.Contains("| 40 concurrent joins: served | 40 |", output, StringComparison.Ordinal);
        // The leader's full reconciliation, once a minute, must not be needed.
        foreach (string row in (string[])["all members join", "a tenth of the members fail", "they return"])
            Assert.Matches($@"\| {row}[^|]*\| \d\.\d s \|", output);
    }

    private static async Task<string> CompareAsync(string table, params string[] options)
    {
        // This project runs at the lowest priority, at which the servers could miss their heartbeats. The empty option overrides the
        // environment's Consul, which may be too old for the clients' tokens.
        string[] arguments = ["-n", "-19", "python3", "-B", "perf/compare", "--only", table, .. options, "--consul=", "--dry"];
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
        return await output;
    }
}
