using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Released;

/// <summary>A server whose released version imported Consul's data continues with its own writes, and never returns to Consul's.</summary>
public sealed class ReleasedImportTests
{
    /// <summary>Valid in Consul's data, and deleted after the import.</summary>
    private const string DeletedToken = "aaaaaaaa-0000-0000-0000-000000000001";

    private readonly ReleasedData _data = new("caab3c41-imported");

    private string ConsulFiles => _data.GetPath("data/raft");

    [Fact]
    public async Task Server_gives_the_recorded_responses_and_leaves_Consuls_files_unchanged()
    {
        string[] before = CrashImages.Describe(ConsulFiles);
        await AssertStateAsync();
        Assert.Equal(before, CrashImages.Describe(ConsulFiles));
    }

    [Fact]
    public async Task Server_gives_the_recorded_responses_without_Consuls_files()
    {
        Directory.Delete(ConsulFiles, recursive: true);
        await AssertStateAsync();
    }

    /// <summary>A server skips a snapshot that it cannot read, if its log covers that snapshot.</summary>
    [Fact]
    public async Task Every_snapshot_is_readable()
    {
        string[] snapshots = Directory.GetDirectories(_data.GetPath("data/raft-fast/snapshots"));
        Assert.NotEmpty(snapshots);
        foreach (string snapshot in snapshots)
        {
            CommandResult verify = await CommandResult.Create(["snapshot", "verify", snapshot]);
            Assert.True(verify.Exit == 0, $"{snapshot}: {verify}");
        }
    }

    private async Task AssertStateAsync()
    {
        using Agent agent = await _data.StartAsync("data");
        await _data.AssertResponsesAsync(agent, _data.Read("facts.json"));
        (await agent.Api.Get($"/v1/kv/app/last?token={DeletedToken}")).Expect(403);
        // The configuration has no api_version, so this default comes from the record of the import.
        AgentResponse self = await _data.GetAsync(agent, "/v1/agent/self");
        Assert.Equal("1.21.4", self.Json.GetProperty("Config").GetProperty("Version").GetString());
        (await _data.PutAsync(agent, "/v1/kv/app/new", "1")).Expect(200);
    }
}
