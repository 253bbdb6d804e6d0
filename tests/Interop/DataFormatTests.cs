using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Runs the previous release on a data directory that this binary has written.</summary>
public sealed class DataFormatTests
{
    [PeerTheory(EarlierVersion.Name)]
    [InlineData(UpgradeTests.NewestRelease)]
    public async Task Newest_release_opens_a_new_directory_and_its_snapshots(string release)
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions());
        (await agent.Api.Put("/v1/kv/color", "blue")).Expect(200);
        (await agent.Api.Get("/v1/snapshot")).Expect(200);
        await agent.KillAsync();
        agent.Program = EarlierVersion.GetProgram(release);
        // A server skips a snapshot that it cannot read, if its log covers that snapshot.
        CommandResult verify = await CommandResult.Create(["snapshot", "verify", agent.DataDir], program: agent.Program);
        Assert.True(verify.Exit == 0, verify.ToString());
        await agent.RestartAsync();
        Assert.Equal("blue", (await agent.Api.Get("/v1/kv/color?raw")).Text);
    }
}
