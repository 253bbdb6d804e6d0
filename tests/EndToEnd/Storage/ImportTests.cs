using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A server starts on the recorded data directory of a cluster's only Consul server.</summary>
[Trait("Platform", "uses files")]
public sealed class ImportTests
{
    private const string Recording = "1.21-segments";
    private const string Imported = "imported Consul's state";

    [Fact]
    public async Task Server_continues_with_the_last_write_and_never_changes_Consuls_files()
    {
        string data = Extract();
        string[] before = CrashImages.Describe(Path.Combine(data, "raft"));
        using Agent agent = await Agent.StartAsync(CreateOptions(data));
        await AssertImportedAsync(agent);
        Assert.Contains("going back to Consul loses every write from now on: index=74 state_level=5 api_version=1.21", agent.Output.Text);
        (await agent.Api.Put("/v1/kv/app/last", "later")).Expect(200);

        await agent.KillAsync();
        await agent.RestartAsync();
        Assert.Equal("later", (await agent.Api.Get("/v1/kv/app/last?raw")).Expect(200).Text);
        Assert.DoesNotContain(Imported, agent.Output.Text);
        await agent.KillAsync();
        Assert.Equal(before, CrashImages.Describe(Path.Combine(data, "raft")));

        Directory.Delete(Path.Combine(data, "raft"), recursive: true);
        await agent.RestartAsync();
        Assert.Equal("later", (await agent.Api.Get("/v1/kv/app/last?raw")).Expect(200).Text);
        Assert.Equal("1.21.4", (await agent.Api.Get("/v1/agent/self")).Json.GetProperty("Config").GetProperty("Version").GetString());

        await agent.KillAsync();
        Directory.Delete(Path.Combine(data, "raft-fast"), recursive: true);
        await agent.RestartAsync();
        Assert.Contains("its Raft data is gone, so it starts empty", agent.Output.Text);
    }

    [Fact]
    public async Task Second_import_needs_the_operators_choice()
    {
        string data = Extract("1.16-restored"), ours = Path.Combine(data, "raft-fast"), record = Path.Combine(data, "consul-import.json");
        using Agent agent = await Agent.StartAsync(CreateOptions(data));
        (await agent.Api.Put("/v1/kv/since", "x")).Expect(200);
        await agent.KillAsync();

        // This recording's log ends later, as if Consul had run again.
        Directory.Delete(Path.Combine(data, "raft"), recursive: true);
        Directory.Move(Path.Combine(Extract(), "raft"), Path.Combine(data, "raft"));
        await AssertRejectedAsync(agent, "two histories, Consul's and Consul.Fast's, because Consul has run since the import");

        Directory.Delete(Path.Combine(data, "raft"), recursive: true);
        ConsulRecording.Extract("1.16-restored", data);
        Directory.Delete(ours, recursive: true);
        await AssertRejectedAsync(agent, $"{ours}, which has the writes since, has lost its data");

        File.Delete(record);
        await agent.RestartAsync();
        (await agent.Api.Get("/v1/kv/app/last")).Expect(200);
        (await agent.Api.Get("/v1/kv/since")).Expect(404);
        await agent.KillAsync();

        File.Delete(record);
        await AssertRejectedAsync(agent, "because no import is recorded");
    }

    [Theory]
    [InlineData("-restore=backup.snap", "-restore names another state")]
    [InlineData("-hcl=max_state_level=0", "need state level 1, but max_state_level is 0")]
    public async Task Conflicting_setting_stops_the_start(string flag, string error)
    {
        using Agent agent = Agent.Launch(CreateOptions(Extract()) with { Flags = [flag] });
        Assert.Equal(1, await agent.WaitForExit());
        Assert.Contains(error, agent.Output.Text);
    }

    [Fact]
    public async Task Invalid_peers_file_is_named_with_its_remedy()
    {
        string data = Extract(), peers = Path.Combine(data, "raft", "peers.json");
        await File.WriteAllTextAsync(peers, "[");
        using Agent agent = Agent.Launch(CreateOptions(data));
        Assert.Equal(1, await agent.WaitForExit());
        Assert.Contains($"Correct or delete {peers}", agent.Output.Text);
    }

    [Fact]
    public async Task Commands_rehearse_the_import_without_writing()
    {
        string data = Extract();
        string[] before = CrashImages.Describe(data);
        CommandResult check =
            await CommandResult.Create(["migrate", "check", "-hcl=server=true", "-hcl=bind_addr=\"127.0.0.1\"", $"-data-dir={data}"]);
        Assert.Contains("can be imported, up to its last entry: term 2, index 74", check.Out);
        Assert.Equal((0, false), (check.Exit, check.Out.Contains("-copy-to", StringComparison.Ordinal)));
        CommandResult verify = await CommandResult.Create(["snapshot", "verify", data]);
        Assert.Matches(@"Index +74\n", verify.Out);
        Assert.Equal(0, verify.Exit);
        Assert.Equal(before, CrashImages.Describe(data));

        File.Delete(Path.Combine(data, "raft", "wal", "00000000000000000053-0000000000000002.wal"));
        check = await CommandResult.Create(["migrate", "check", $"-data-dir={data}"]);
        Assert.Matches("problem +Raft data .*0002.wal is missing.*consul snapshot save", check.Out);
        Assert.Equal(2, check.Exit);
    }

    [SyncFaultFact]
    [Trait("LinuxOnly", "preloads a library")]
    public async Task Start_after_a_kill_at_any_file_operation_completes_the_import()
    {
        string data = Extract("1.16-restored");
        string[] before = CrashImages.Describe(Path.Combine(data, "raft"));
        var crashes = new CrashImages(data);
        using (Agent first = Agent.Launch(CreateOptions(data) with { Environment = crashes.Environment }))
        {
            await Until.True(() => first.Output.Contains(Imported), () => first.Output.Text, TimeSpan.FromMinutes(2));
            await first.KillAsync();
        }

        // Raft's own start follows the first image whose record is complete.
        string[] images = crashes.List();
        int complete = Array.FindIndex(images, static image => ReadRecord(image).Contains("Imported", StringComparison.Ordinal));
        images = complete < 0 ? [.. images, data] : images[..(complete + 1)];
        Assert.InRange(images.Count(static image => ReadRecord(image).Contains("Importing", StringComparison.Ordinal)), 6, 100);
        foreach (string image in images)
        {
            using Agent agent = await Agent.StartAsync(CreateOptions(image));
            await AssertImportedAsync(agent);
            Assert.Contains("Imported", ReadRecord(image));
            Assert.Equal(before, CrashImages.Describe(Path.Combine(image, "raft")));
        }
    }

    [RootFact]
    [Trait("LinuxOnly", "mounts a file system")]
    public async Task Full_disk_stops_the_start_until_the_import_fits()
    {
        using SmallDisk disk = SmallDisk.TryMount(100) ?? throw new InvalidOperationException("cannot mount a tmpfs");
        string data = ConsulRecording.Extract(Recording, Path.Combine(disk.Path, "data")), filler = Path.Combine(disk.Path, "filler");
        int failures = 0;
        for (long free = 0; !ReadRecord(data).Contains("Imported", StringComparison.Ordinal); free = Math.Max(4096, free * 2))
        {
            File.Delete(filler);
            File.WriteAllBytes(filler, new byte[Math.Max(0, new DriveInfo(disk.Path).AvailableFreeSpace - free)]);
            using Agent full = Agent.Launch(CreateOptions(data));
            Task<int> exit = full.WaitForExit();
            await Until.True(() => exit.IsCompleted || full.Output.Contains(Imported), () => full.Output.Text);
            if (full.Output.Contains(Imported))
            {
                await full.KillAsync();
                break;
            }

            Assert.Equal(1, await exit);
            // The portable platform reports a failed preallocation in the runtime's words.
            Assert.Matches("[Nn]o space left on device|the disk was full", full.Output.Text);
            Assert.InRange(++failures, 1, 20);
        }

        Assert.InRange(failures, 3, 20);
        File.Delete(filler);
        using Agent agent = await Agent.StartAsync(CreateOptions(data));
        await AssertImportedAsync(agent);
    }

    private static string Extract(string recording = Recording) => ConsulRecording.Extract(recording, Leftovers.NewFolder("consul"));

    private static AgentOptions CreateOptions(string data) => new() { DataDir = data, NodeName = "s1" };

    private static string ReadRecord(string data) =>
        Path.Combine(data, "consul-import.json") is var path && File.Exists(path) ? File.ReadAllText(path) : "";

    private static async Task AssertImportedAsync(Agent agent)
    {
        (await agent.Api.Get("/v1/kv/app/last")).Expect(200);
        Assert.NotEmpty((await agent.Api.Get("/v1/kv/app/lock")).Expect(200).Json[0].GetProperty("Session").GetString()!);
    }

    private static async Task AssertRejectedAsync(Agent agent, string error)
    {
        string[] before = CrashImages.Describe(agent.DataDir);
        agent.Start();
        Assert.Equal(1, await agent.WaitForExit());
        Assert.Contains(error, agent.Output.Text);
        Assert.Equal(before, CrashImages.Describe(agent.DataDir));
    }
}
