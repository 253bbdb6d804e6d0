using System.Text.Json;
using Consul.Fast.Daemon.Tests.Agent;

namespace Consul.Fast.Daemon.Tests.Leader;

/// <summary>Clocks are set while a cluster runs: by hand, by a daemon that found its server again, by a host that was moved.</summary>
[StartsFirst]
public sealed class SteppedClockTests
{
    [Theory]
    // Beyond the last contact that a healthy server may have.
    [InlineData(20)]
    [InlineData(3600)]
    [InlineData(-3600)]
    public async Task Servers_stay_healthy_and_a_new_one_gets_its_vote(int seconds)
    {
        var step = TimeSpan.FromSeconds(seconds);
        RunningServer[] servers = await RunningServer.FoundAsync(3);
        RunningServer? late = null;
        try
        {
            await Eventually.TrueAsync(async () => await ToleranceAsync(servers[0]) == 1, "three healthy voters");
            foreach (RunningServer server in servers) server.Time.Step(step);
            late = await RunningServer.StartAsync(4);
            await Eventually.TrueAsync(async () => await IsInRaftAsync(servers[0], "s4"), "the new server is in the cluster");
            late.Time.Step(-step);
            await Eventually.TrueAsync(async () => await VotersAsync(servers[0]) == 4, "the new server has its vote");
            await Eventually.TrueAsync(async () => await ToleranceAsync(servers[0]) == 1, "four healthy voters");
        }
        finally
        {
            if (late is not null) await late.DisposeAsync();
            foreach (RunningServer server in servers) await server.DisposeAsync();
        }
    }

    /// <summary>-1 while a server is not healthy.</summary>
    private static async Task<int> ToleranceAsync(RunningServer asked) =>
        await asked.GetAsync("/v1/operator/autopilot/health") is { } health && health.GetProperty("Healthy").GetBoolean()
            ? health.GetProperty("FailureTolerance").GetInt32() : -1;

    private static async Task<bool> IsInRaftAsync(RunningServer asked, string node) =>
        (await ServersAsync(asked)).Any(server => server.GetProperty("Node").GetString() == node);

    private static async Task<int> VotersAsync(RunningServer asked) =>
        (await ServersAsync(asked)).Count(static server => server.GetProperty("Voter").GetBoolean());

    private static async Task<IEnumerable<JsonElement>> ServersAsync(RunningServer asked) =>
        await asked.GetAsync("/v1/operator/raft/configuration") is { } answer ? answer.GetProperty("Servers").EnumerateArray() : [];
}
