using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests agents whose data directory is full, read-only or deleted.</summary>
public sealed class DataDirectoryTests
{
    private const string Warning = "X-Consul-Warning";

    [Fact]
    public async Task Client_with_a_full_disk_is_drained_and_reported()
    {
        using var disk = SmallDisk.TryMount(1);
        // Mounting requires root.
        if (disk is null) return;
        using Agent server = await Agent.StartAsync();
        using Agent client = await Agent.StartAsync(new AgentOptions
        {
            NodeName = "c1",
            Server = false,
            Flags = ["-node=c1", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={disk.Path}", $"-retry-join={server.LanAddress}"],
        });
        await Assert.ThrowsAsync<IOException>(() => File.AppendAllBytesAsync(Path.Combine(disk.Path, "filler"), new byte[2 << 20]));

        CommandResult drained = await client.Run("maint", "-enable");
        Assert.Equal(0, drained.Exit);
        Assert.Matches("Warning: the change is in effect.*no space left on device", drained.Error);
        Assert.Contains("_node_maintenance", (await server.Api.Get("/v1/health/node/c1")).Text);
        await Until.True(async () => (await client.Api.Get("/v1/agent/self")).Text.Contains("write_error"), "a failed probe");
        string findings = (await client.Run("doctor", "-only=disks")).Out;
        Assert.Contains("c1 cannot write its data directory: no space left on device", findings);
        Assert.Contains("c1 has not stored deregistrations or maintenance mode", findings);

        disk.Grow(2);
        await Until.True(
            async () => !(await client.Api.Get("/v1/agent/self")).Json.GetProperty("Stats").TryGetProperty("data_dir", out _), "the retry");
        await client.KillAsync();
        await client.RestartAsync();
        Assert.Contains("_node_maintenance", (await client.Api.Get("/v1/agent/checks")).Text);
    }

    [Fact]
    public async Task Deregistration_on_a_read_only_disk_outlasts_a_reload_and_is_stored_later()
    {
        using var disk = SmallDisk.TryMount(1);
        if (disk is null) return;
        using Agent agent = await Agent.StartAsync();
        Directory.CreateSymbolicLink(Path.Combine(agent.DataDir, "services"), disk.Path);
        await RegisterAsync("web");
        await RegisterAsync("db");
        disk.Remount("ro");

        Assert.EndsWith("read-only file system", (await agent.Api.Put("/v1/agent/service/deregister/web")).Expect(200).Headers[Warning]);
        (await agent.Api.Put("/v1/agent/service/deregister/db")).Expect(200);
        (await agent.Api.Put("/v1/agent/reload")).Expect(200);
        Assert.Empty(await ListAsync("services"));
        Assert.Equal(0, (await agent.Api.Get("/v1/catalog/service/web")).Json.GetArrayLength());
        // A crash would restore the services, so their checks must remain.
        Assert.Equal(2, Directory.GetFiles(Path.Combine(agent.DataDir, "checks")).Length);

        await RegisterAsync("db");
        disk.Remount("rw");
        await Until.True(() => agent.Output.Contains("maintenance mode are stored"), "the retry");
        await agent.KillAsync();
        await agent.RestartAsync();
        Assert.Equal("db", Assert.Single(await ListAsync("services")));
        Assert.Equal("service:db", Assert.Single(await ListAsync("checks")));

        async Task RegisterAsync(string name) =>
            (await agent.Api.Put("/v1/agent/service/register", $$"""{"Name":"{{name}}","Check":{"TTL":"1h"} }""")).Expect(200);

        async Task<IEnumerable<string>> ListAsync(string kind) =>
            (await agent.Api.Get($"/v1/agent/{kind}")).Json.EnumerateObject().Select(static each => each.Name);
    }

    [Fact]
    public async Task Server_without_its_data_directory_is_reported_and_can_save_a_snapshot()
    {
        using Agent server = await Agent.StartAsync();
        (await server.Api.Put("/v1/kv/a", "1")).Expect(200);
        Directory.Move(server.DataDir, server.DataDir + ".moved");
        Directory.Delete(server.DataDir + ".moved", recursive: true);

        string snapshot = Path.Combine(server.Folder, "backup.snap");
        Assert.Equal("", (await server.Run("snapshot", "save", snapshot)).Error);
        // The snapshot has created the directory again.
        CommandResult doctor = await server.Run("doctor", "-only=disks");
        Assert.Equal(2, doctor.Exit);
        Assert.Contains($"the data directory of {server.Name} was deleted or moved", doctor.Out);

        await server.KillAsync();
        Directory.Delete(server.DataDir, recursive: true);
        await server.RestartAsync();
        Assert.Equal(0, (await server.Run("snapshot", "restore", snapshot)).Exit);
        Assert.Equal("1", (await server.Api.Get("/v1/kv/a?raw")).Text);
    }
}
