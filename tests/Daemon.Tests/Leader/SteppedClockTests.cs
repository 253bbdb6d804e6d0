using System.Text.Json;

namespace Consul.Fast.Daemon.Tests.Leader;

/// <summary>
/// Tests wall clock steps in a running cluster, as caused by an operator, a time daemon that resynchronizes, or a host migration.
/// </summary>
[StartsFirst]
public sealed class SteppedClockTests
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(60);

    [Theory]
    [Trait("Suite", "Long")]
    // Larger than the last contact threshold for a healthy server.
    [InlineData(20)]
    [InlineData(3600)]
    [InlineData(-3600)]
    public async Task Servers_stay_healthy_and_a_new_server_is_promoted(int seconds)
    {
        var step = TimeSpan.FromSeconds(seconds);
        RunningServer[] servers = await RunningServer.FoundAsync(3);
        RunningServer? late = null;
        try
        {
            await Until.True(async () => await ToleranceAsync(servers[0]) == 1, "three healthy voters", s_deadline);
            foreach (RunningServer server in servers) server.Time.StepWallClock(step);
            late = await RunningServer.StartAsync(4);
            await Until.True(async () => await IsInRaftAsync(servers[0], "s4"), "the new server is in the cluster", s_deadline);
            late.Time.StepWallClock(-step);
            await Until.True(async () => await VotersAsync(servers[0]) == 4, "the new server has its vote", s_deadline);
            await Until.True(async () => await ToleranceAsync(servers[0]) == 1, "four healthy voters", s_deadline);
        }
        finally
        {
            if (late is not null) await late.DisposeAsync();
            foreach (RunningServer server in servers) await server.DisposeAsync();
        }
    }

    /// <summary>Returns the failure tolerance, or -1 if any server is unhealthy.</summary>
    private static async Task<int> ToleranceAsync(RunningServer via) =>
        await via.GetAsync("/v1/operator/autopilot/health") is { } health && health.GetProperty("Healthy").GetBoolean()
            ? health.GetProperty("FailureTolerance").GetInt32() : -1;

    private static async Task<bool> IsInRaftAsync(RunningServer via, string node) =>
        (await ServersAsync(via)).Any(server => server.GetProperty("Node").GetString() == node);

    private static async Task<int> VotersAsync(RunningServer via) =>
        (await ServersAsync(via)).Count(static server => server.GetProperty("Voter").GetBoolean());

    private static async Task<IEnumerable<JsonElement>> ServersAsync(RunningServer via) =>
        await via.GetAsync("/v1/operator/raft/configuration") is { } response ? response.GetProperty("Servers").EnumerateArray() : [];
}
