using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests scheduled snapshots and automatic configuration reloads.</summary>
[Trait("Platform", "uses files")]
public sealed class ScheduleTests
{
    [Fact]
    public async Task Snapshots_are_saved_verified_and_pruned_and_failures_are_reported()
    {
        string volume = Path.Combine(Leftovers.NewFolder("mounts"), "volume"), backups = Path.Combine(volume, "consul");
        Directory.CreateSymbolicLink(volume, Leftovers.NewFolder("backups"));
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Config = $$"""
                {"snapshot_schedule":{"path":"{{backups}}","interval":"1s","retain":3},"telemetry":{"prometheus_retention_time":"60s"} }
                """,
        });
        (await agent.Api.Put("/v1/kv/kept", "1")).Expect(200);
        string[] first = [];
        await Until.True(() => (first = Files(backups)).Length > 0, "a snapshot");
        await Until.True(() => !File.Exists(first[0]), "it has made room for others");
        Assert.InRange(Files(backups).Length, 1, 4);
        string copy = Path.Combine(agent.Folder, "copy.snap");
        File.Copy(Files(backups)[^1], copy);
        CommandResult verified = await agent.Run("snapshot", "verify", copy);
        Assert.True(verified.Exit == 0, verified.Error);
        Assert.DoesNotContain("[ERROR]", agent.Output.Text, StringComparison.Ordinal);

        // The agent keeps writing to the directory, so a file replaces the link in one step.
        await File.WriteAllTextAsync(volume + ".new", "in the way");
        File.Move(volume + ".new", volume, overwrite: true);
        await Until.True(() => agent.Output.Contains("[ERROR] agent.server: scheduled snapshot failed"), "the failure is logged");
        await Until.True(
            async () => (await agent.Api.Get("/v1/agent/metrics?format=prometheus")).Text.Split('\n')
                .Any(static line => line.StartsWith("consul_snapshot_schedule_error ", StringComparison.Ordinal) && !line.EndsWith(" 0", StringComparison.Ordinal)),
            "the failure is counted");
        Assert.Contains("CRITICAL  backups: scheduled snapshots are failing on n1", (await agent.Run("doctor")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Changed_files_are_reloaded()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions { Config = """{"auto_reload_config":true}""" });
        await File.WriteAllTextAsync(agent.ConfigFile, """{"auto_reload_config":true,"service":{"name":"added","port":80}}""");
        await Until.True(
            async () => (await agent.Api.Get("/v1/agent/services")).Text.Contains("added", StringComparison.Ordinal), "the new service");
        await File.WriteAllTextAsync(agent.ConfigFile, "{");
        await Until.True(() => agent.Output.Contains("failed to parse"), "a refused file is reported");
        Assert.Contains("added", (await agent.Api.Get("/v1/agent/services")).Text, StringComparison.Ordinal);
    }

    private static string[] Files(string directory) => !Directory.Exists(directory) ? []
        : [.. Directory.GetFiles(directory, "n1-*.snap").Order(StringComparer.Ordinal)];
}
