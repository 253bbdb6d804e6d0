using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Consul's Raft data is never treated as empty, even if it cannot be read.</summary>
[Trait("Platform", "uses files")]
public sealed class ForeignDataTests
{
    private const string Database = "raft/raft.db";
    private const string Snapshot = "raft/snapshots/2-120-1700000000000/state.bin";

    [Theory]
    [InlineData(Database, Database)]
    [InlineData("raft/snapshots/2-120-1700000000000/meta.json", Database, Snapshot, "node-id")]
    [InlineData("raft/wal/wal-meta.db", "raft/wal/wal-meta.db")]
    [InlineData(Database, Database, "server_metadata.json")]
    [InlineData(Database, Snapshot)]
    // An earlier Consul.Fast version was started on the directory and left its version file.
    [InlineData(Database, Database, "raft/version")]
    public async Task Startup_fails_with_migration_instructions(string named, params string[] files)
    {
        string data = Leftovers.NewFolder("foreign");
        foreach (string file in files)
        {
            string path = Path.Combine(data, file);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, file == "raft/version" ? "2 1f3c07aa\n" : "7fff8a3e-1c4e-4e0b-9a5a-5d5f3c0e7d11");
        }

        string[] before = Describe(data);
        using Agent agent = Agent.Launch(new AgentOptions { DataDir = data });
        Assert.Equal(1, await agent.WaitForExit());
        Assert.Contains(Path.Combine(data, named), agent.Output.Text);
        Assert.Contains("consul snapshot save", agent.Output.Text);
        Assert.Contains("-restore=backup.snap", agent.Output.Text);
        Assert.Contains("migrate check -copy-to", agent.Output.Text);
        Assert.Equal(before, Describe(data));
    }

    /// <summary>Earlier versions started their own log next to Consul's data, and later writes exist only in that log.</summary>
    [Fact]
    public async Task Native_log_takes_precedence_over_Consul_data()
    {
        using Agent agent = await Agent.StartAsync();
        (await agent.Api.Put("/v1/kv/mine", "kept")).Expect(200);
        await agent.KillAsync();
        File.WriteAllText(Path.Combine(agent.DataDir, Database), "foreign");
        await agent.RestartAsync();
        Assert.Equal("kept", (await agent.Api.Get("/v1/kv/mine?raw")).Expect(200).Text);
    }

    private static string[] Describe(string folder) =>
        [.. new DirectoryInfo(folder).EnumerateFileSystemInfos("*", SearchOption.AllDirectories)
            .Select(static entry => $"{entry.FullName} {entry.LastWriteTimeUtc:O}").Order(StringComparer.Ordinal)];
}
