using System.Globalization;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Agents run on every machine and are mostly idle, so an idle agent should rarely wake up.</summary>
public sealed class IdleTests
{
    /// <summary>For comparison, Consul wakes about 250 times per second.</summary>
    private const int WakesMax = 100;

    [Fact]
    public async Task Idle_agent_rarely_wakes()
    {
        using Agent agent = await Agent.StartAsync();
        await Until.True(
            async () =>
            {
                long before = Wakes(agent.ProcessId);
                await Task.Delay(TimeSpan.FromSeconds(1));
                return Wakes(agent.ProcessId) - before < WakesMax;
            },
            $"a second with less than {WakesMax} wakes");
    }

    /// <summary>Returns the total voluntary context switches of the process's threads.</summary>
    private static long Wakes(int process) => Directory.GetDirectories($"/proc/{process}/task").Sum(static thread =>
    {
        try
        {
            string line = File.ReadLines(thread + "/status").First(static each => each.StartsWith("voluntary", StringComparison.Ordinal));
            return long.Parse(line.Split('\t')[1], CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            // The thread has just exited.
            return 0;
        }
    });
}
