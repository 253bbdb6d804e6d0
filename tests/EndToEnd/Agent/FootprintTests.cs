using System.Globalization;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Guards the private memory of a client agent, which every host pays for.</summary>
public sealed class FootprintTests
{
    [NativeFact]
    public async Task Idle_client_has_little_anonymous_memory()
    {
        using Agent server = await Agent.StartAsync();
        using Agent client = await Agent.StartAsync(new()
        {
            Server = false,
            Flags = ["-node=c1", $"-data-dir={Leftovers.NewFolder("client")}", "-bind=127.0.0.1", $"-retry-join={server.LanAddress}"],
        });

        await AssertSettlesAsync(client.ProcessId, limitMiB: 7);
    }

    [NativeFact]
    public async Task Idle_client_from_init_has_little_anonymous_memory()
    {
        using var cluster = new RenewingCluster();
        await cluster.InitAsync("s1", "c1");
        cluster.Deploy("s1");
        await cluster.WaitForWritesAsync("s1");
        cluster.Deploy("c1");
        await cluster.WaitAsync(() => cluster.GetLog("c1").Contains("Synced node info", StringComparison.Ordinal), "the registration");

        await AssertSettlesAsync(cluster.GetProcessId("c1"), limitMiB: 9);
    }

    /// <summary>
    /// Startup leaves up to 5 MiB of garbage, which the agent trims after one second. If a loaded machine delays the startup beyond that,
    /// the next trim follows within a minute.
    /// </summary>
    private static Task AssertSettlesAsync(int processId, int limitMiB) => Until.True(
        () => ReadAnonymousMiB(processId) <= limitMiB,
        () => $"at most {limitMiB} MiB, but the agent has {ReadAnonymousMiB(processId):F1} MiB",
        TimeSpan.FromMinutes(2));

    /// <summary>Omits transparent huge pages, with which some hosts round each stack and heap up to 2 MiB.</summary>
    private static double ReadAnonymousMiB(int processId)
    {
        Dictionary<string, int> kibibytes = File.ReadLines($"/proc/{processId}/smaps_rollup").Skip(1)
            .Select(static line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries))
            .ToDictionary(static words => words[0], static words => int.Parse(words[1], CultureInfo.InvariantCulture));
        return (kibibytes["Anonymous"] - kibibytes["AnonHugePages"]) / 1024.0;
    }
}
