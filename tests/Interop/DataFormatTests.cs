using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Runs earlier releases on a data directory that this binary has created.</summary>
public sealed class DataFormatTests
{
    /// <summary>Release 0.2.0, the last one without FASTER snapshots.</summary>
    private const string FlatSnapshotRelease = "c8cdda15";

    [PeerTheory(EarlierVersion.Name)]
    [Trait("Suite", "Release")]
    [InlineData("76ed4ae1")]
    [InlineData("caab3c41")]
    public Task Older_release_with_the_same_format_opens_a_new_directory_and_its_snapshots(string release) =>
        Newest_release_opens_a_new_directory_and_its_snapshots(release);

    [PeerTheory(EarlierVersion.Name)]
    [InlineData(UpgradeTests.NewestRelease)]
    public async Task Newest_release_opens_a_new_directory_and_its_snapshots(string release)
    {
        using Agent agent = await CreateDirectoryAndRollBackAsync(release, config: null);
        // A server skips a snapshot that it cannot read, if its log covers that snapshot.
        CommandResult verify = await CommandResult.Create(["snapshot", "verify", agent.DataDir], program: agent.Program);
        Assert.True(verify.Exit == 0, verify.ToString());
        await agent.RestartAsync();
        Assert.Equal("blue", (await agent.Api.Get("/v1/kv/color?raw")).Text);
    }

    [PeerFact(EarlierVersion.Name)]
    [Trait("Suite", "Release")]
    public async Task Earlier_release_rejects_a_new_directory_and_its_snapshots_by_their_version()
    {
        using Agent agent = await CreateDirectoryAndRollBackAsync(FlatSnapshotRelease, config: null);
        agent.Start();
        Assert.Equal(1, await agent.WaitForExit());
        Assert.Contains("written by a newer version (format 7, this binary supports 6)", agent.Output.Text, StringComparison.Ordinal);

        CommandResult verify = await CommandResult.Create(["snapshot", "verify", agent.DataDir], program: agent.Program);
        Assert.Equal(1, verify.Exit);
        Assert.Contains("unsupported snapshot version 2", verify.Error, StringComparison.Ordinal);
    }

    [PeerFact(EarlierVersion.Name)]
    [Trait("Suite", "Release")]
    public async Task Earlier_release_opens_a_directory_that_was_created_with_a_cap()
    {
        using Agent agent = await CreateDirectoryAndRollBackAsync(FlatSnapshotRelease, """{"max_state_level":4}""");
        await agent.RestartAsync();
        Assert.Equal("blue", (await agent.Api.Get("/v1/kv/color?raw")).Text);
    }

    /// <summary>Returns a stopped server that has a Raft snapshot, and whose next start runs the earlier release.</summary>
    private static async Task<Agent> CreateDirectoryAndRollBackAsync(string release, string? config)
    {
        Agent agent = await Agent.StartAsync(new AgentOptions { Config = config });
        try
        {
            (await agent.Api.Put("/v1/kv/color", "blue")).Expect(200);
            (await agent.Api.Get("/v1/snapshot")).Expect(200);
            await agent.KillAsync();
            agent.Program = EarlierVersion.GetProgram(release);
            return agent;
        }
        catch
        {
            agent.Dispose();
            throw;
        }
    }
}
