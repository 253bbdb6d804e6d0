using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A failed fsync is reported, and the data that the unsynced file was meant to replace stays intact.</summary>
public sealed class SyncFailureTests
{
    private readonly SyncFaults _syncFaults = new();

    [SyncFaultFact]
    public async Task Log_is_not_compacted_behind_a_snapshot_that_failed_to_sync()
    {
        using Agent agent = await StartAgentAsync("""{"raft_trailing_logs":5}""");
        for (int i = 0; i < 30; i++) (await agent.Api.Put($"/v1/kv/k{i}", "v")).Expect(200);

        _syncFaults.Fail(SyncFaults.SnapshotFiles);
        Assert.Contains("input/output error", (await agent.Api.Get("/v1/snapshot")).Expect(500).Text);
        _syncFaults.Heal();

        (await agent.Api.Put("/v1/kv/last", "v")).Expect(200);
        await agent.KillAsync();
        await agent.RestartAsync();
        Assert.Equal(31, (await agent.Api.Get("/v1/kv/?keys")).Json.GetArrayLength());
    }

    [SyncFaultFact]
    [Trait("LinuxOnly", "needs directory syncs")]
    public async Task Restore_that_failed_to_sync_its_directory_stays_rolled_back_after_a_restart()
    {
        using Agent agent = await StartAgentAsync();
        (await agent.Api.Put("/v1/kv/k", "old")).Expect(200);
        byte[] snapshot = (await agent.Api.Get("/v1/snapshot")).Expect(200).Body;
        (await agent.Api.Put("/v1/kv/k", "new")).Expect(200);

        _syncFaults.Fail("*/raft/snapshots/");
        (await agent.Api.Put("/v1/snapshot", snapshot)).Expect(500);
        _syncFaults.Heal();

        await agent.KillAsync();
        await agent.RestartAsync();
        Assert.Equal("new", (await agent.Api.Get("/v1/kv/k?raw")).Text);
    }

    [SyncFaultFact]
    [Trait("LinuxOnly", "needs directory syncs")]
    public async Task Snapshot_save_keeps_the_previous_backup()
    {
        using Agent agent = await Agent.StartAsync();
        string folder = Leftovers.NewFolder("backup");
        string backup = Path.Combine(folder, "backup.snap");
        string[] save = ["snapshot", "save", $"-http-addr={agent.HttpAddress}", backup];
        (await agent.Api.Put("/v1/kv/k", "v")).Expect(200);
        Assert.Equal(0, (await CommandResult.Create(save)).Exit);
        byte[] previous = await File.ReadAllBytesAsync(backup);

        _syncFaults.Fail($"{backup}*");
        CommandResult failed = await CommandResult.Create(save, _syncFaults.Environment);
        Assert.Equal((1, ""), (failed.Exit, failed.Out));
        Assert.Matches("^Error writing unverified snapshot file: write .*: input/output error\n$", failed.Error);
        Assert.Equal([backup], Directory.GetFiles(folder));
        Assert.Equal(previous, await File.ReadAllBytesAsync(backup));

        _syncFaults.Fail($"{folder}/");
        failed = await CommandResult.Create(save, _syncFaults.Environment);
        Assert.Equal((1, ""), (failed.Exit, failed.Out));
        Assert.Contains($"{backup} may not survive a power failure", failed.Error);
    }

    [SyncFaultFact]
    [Trait("LinuxOnly", "needs directory syncs")]
    public async Task Scheduled_snapshot_that_failed_to_sync_does_not_replace_older_ones()
    {
        string folder = Leftovers.NewFolder("backups");
        using Agent agent = await StartAgentAsync($$"""{"snapshot_schedule":{"path":"{{folder}}","interval":"1s","retain":1} }""");
        (await agent.Api.Put("/v1/kv/k", "v")).Expect(200);
        await Until.True(() => Directory.GetFiles(folder, "*.snap").Length > 0, "a scheduled snapshot");

        _syncFaults.Fail($"{folder}/*[!/]");
        await WaitForFailuresAsync(1);
        string[] saved = Directory.GetFiles(folder, "*.snap");
        _syncFaults.Fail($"{folder}/");
        await WaitForFailuresAsync(2);
        _syncFaults.Fail($"{folder}/*[!/]");
        await WaitForFailuresAsync(2);

        Assert.Equal(saved, Directory.GetFiles(folder, "*.snap"));
        Assert.Matches("scheduled snapshot failed.*input/output error", agent.Output.Text);
    }

    [SyncFaultFact]
    public async Task Agent_state_files_keep_their_content()
    {
        using Agent agent = await StartAgentAsync("""{"acl":{"enabled":true,"default_policy":"allow","enable_token_persistence":true}}""");
        string tokens = Path.Combine(agent.DataDir, "acl-tokens.json");
        await Until.True(async () => (await agent.Api.Put("/v1/agent/token/replication", """{"Token":"old"}""")).Status == 200, "ACLs");
        (await agent.Api.Put("/v1/agent/service/register", """{"Name":"web","Port":1}""")).Expect(200);
        string service = Assert.Single(Directory.GetFiles(Path.Combine(agent.DataDir, "services")));
        (string, string) before = (File.ReadAllText(tokens), File.ReadAllText(service));

        _syncFaults.Fail($"{agent.DataDir}/*.tmp");
        Assert.NotEqual(200, (await agent.Api.Put("/v1/agent/service/register", """{"Name":"web","Port":2}""")).Status);
        await agent.Api.Put("/v1/agent/token/replication", """{"Token":"new"}""");

        Assert.Equal(2, _syncFaults.Failures);
        Assert.Equal(before, (File.ReadAllText(tokens), File.ReadAllText(service)));
    }

    [SyncFaultFact]
    public async Task Serf_snapshot_error_is_logged()
    {
        using Agent agent = await StartAgentAsync();
        _syncFaults.Fail("*/serf/local.snapshot");
        agent.Send(Signal.Terminate);
        await agent.WaitForExit();
        Assert.Matches("local.snapshot.*input/output error", agent.Output.Text);
    }

    [SyncFaultFact]
    public async Task Certificate_command_leaves_no_files()
    {
        string folder = Leftovers.NewFolder("ca");
        _syncFaults.Fail("*-key.pem");
        CommandResult failed = await CommandResult.Create(["tls", "ca", "create"], _syncFaults.Environment, folder);
        Assert.Equal(1, failed.Exit);
        Assert.Contains("write consul-agent-ca-key.pem: input/output error", failed.Error);
        Assert.Empty(Directory.GetFiles(folder));
    }

    private Task<Agent> StartAgentAsync(string? config = null) =>
        Agent.StartAsync(new AgentOptions { Config = config, Environment = _syncFaults.Environment });

    private Task WaitForFailuresAsync(int count)
    {
        int target = _syncFaults.Failures + count;
        return Until.True(() => _syncFaults.Failures >= target, $"{count} more failed syncs");
    }
}
