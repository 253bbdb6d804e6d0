using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests log files across restarts and on a full disk.</summary>
[Trait("Platform", "uses files")]
public sealed class LogFileTests
{
    [Fact]
    public async Task Restarts_prune_to_the_configured_count_and_spare_unrelated_files()
    {
        string folder = Leftovers.NewFolder("log");
        string other = Path.Combine(folder, "consul-notes.log");
        File.WriteAllText(other, "");
        using Agent agent = await Agent.StartAsync(new AgentOptions { Flags = [$"-log-file={folder}/", "-log-rotate-max-files=1"] });
        for (int i = 0; i < 3; i++)
        {
            await agent.KillAsync();
            await agent.RestartAsync();
        }

        Assert.True(File.Exists(other));
        Assert.Equal(2, Directory.GetFiles(folder, "consul-1*.log").Length);
    }

    [Fact]
    public async Task Full_disk_stalls_only_the_log_file_until_space_is_freed()
    {
        using var disk = SmallDisk.TryMount(1);
        // Mounting a disk small enough to fill requires root.
        if (disk is null) return;
        string folder = Directory.CreateDirectory(Path.Combine(disk.Path, "log")).FullName;
        using Agent agent = await Agent.StartAsync(new AgentOptions { Flags = [$"-log-file={folder}/", "-log-level=debug"] });
        string filler = Path.Combine(disk.Path, "filler");
        Fill(filler);
        await Until.True(
            async () =>
            {
                // Each request logs a line, and the first few still fit.
                (await agent.Api.Put("/v1/kv/a", "1")).Expect(200);
                return agent.Output.Contains("Failed to write log lines, will retry: sink=file");
            },
            "the log tells of it");
        (await agent.Api.Get("/v1/kv/while-full")).Expect(404);
        File.Delete(filler);
        string file = Assert.Single(Directory.GetFiles(folder));
        await Until.True(() => File.ReadAllText(file).Contains("/v1/kv/while-full", StringComparison.Ordinal), "the line arrives late");
        Assert.DoesNotContain('\0', File.ReadAllText(file));
        agent.Send(Signal.Terminate);
        Assert.Equal(1, await agent.WaitForExit(TimeSpan.FromSeconds(10)));
    }

    private static void Fill(string path)
    {
        using FileStream file = File.Create(path, bufferSize: 1);
        try
        {
            while (true) file.Write(new byte[4096]);
        }
        catch (IOException)
        {
            // The disk is full.
        }
    }
}
