using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Streams when servers are rebuilt or recovered.</summary>
public sealed class StreamOutageTests : IDisposable
{
    private const string Keys = "kv/app/?recurse", Health = "health/service/web";

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 });

    public void Dispose() => _http.Dispose();

    [Theory]
    [InlineData("command")]
    [InlineData("setting")]
    public async Task Positions_get_a_resync_after_a_rebuild_from_a_snapshot(string restoreBy)
    {
        using var cluster = new Cluster();
        Agent lost = await cluster.ServerAsync("lost");
        await ServerGroup.PutAsync(lost, "app/color", "blue");
        string backup = Path.Combine(lost.Folder, "backup.snap");
        await File.WriteAllBytesAsync(backup, (await lost.Api.Get("/v1/snapshot")).Expect(200).Body);
        SseEvent position = await WriteDiscardedValueAsync(lost);
        await lost.KillAsync();

        Agent rebuilt = await cluster.ServerAsync("rebuilt", "", restoreBy == "setting" ? [$"-restore={backup}"] : []);
        if (restoreBy == "command") (await rebuilt.Api.Put("/v1/snapshot", await File.ReadAllBytesAsync(backup))).Expect(200);
        await AssertResyncAsync(rebuilt, position);
    }

    [Theory]
    [InlineData("raft recover")]
    [InlineData("peers.json")]
    public async Task Positions_get_a_resync_after_a_recovery_discards_a_write(string recoverBy)
    {
        using ServerGroup group = await ServerGroup.FoundAsync(3, autopilot: "\"min_quorum\":3");
        Agent leader = await group.AgreesAsync(3), survivor = group.Follower(leader);
        await ServerGroup.PutAsync(leader, "app/color", "blue");
        await group.HaveAsync("app/color", "blue");
        string id = (await ServerGroup.ConfigurationAsync(leader))[survivor.Name].GetProperty("ID").GetString()!;
        await group.KillAsync(survivor);
        SseEvent position = await WriteDiscardedValueAsync(leader);
        Agent[] lost = [.. group.Running];
        foreach (Agent server in lost) await group.KillAsync(server);

        string peers = $$"""[{"id":"{{id}}","address":"127.0.0.1:{{survivor.ServerPort}}"}]""";
        if (recoverBy == "peers.json") await File.WriteAllTextAsync(Path.Combine(survivor.DataDir, "raft", "peers.json"), peers);
        group.Restart(survivor);
        string giveUp = "-give-up=" + string.Join(',', lost.Select(static server => File.ReadAllText($"{server.DataDir}/node-id")));
        if (recoverBy == "raft recover")
            await Until.True(async () => (await survivor.Run("operator", "raft", "recover", giveUp)).Exit == 0, "the recovery");
        await group.AgreesAsync(1);
        await AssertResyncAsync(survivor, position);
    }

    /// <summary>Returns a position after a write that the test then discards.</summary>
    private async Task<SseEvent> WriteDiscardedValueAsync(Agent server)
    {
        // These writes put the position above the index at which the next history begins.
        for (int i = 0; i < 30; i++) await ServerGroup.PutAsync(server, "other", $"{i}");
        await ServerGroup.PutAsync(server, "app/color", "red");
        using SseClient stream = await OpenAsync(server, Keys);
        return await stream.ExpectAsync("resync");
    }

    private async Task AssertResyncAsync(Agent server, SseEvent position)
    {
        for (ulong i = 0; i <= position.Index; i++) await ServerGroup.PutAsync(server, "other", $"new {i}");
        foreach (string target in new[] { Keys, Health })
        {
            // Earlier releases issued IDs without a view.
            foreach (string id in new[] { position.Id!, $"{position.Index}" })
            {
                using SseClient stream = await OpenAsync(server, target, id);
                await stream.ExpectAsync("resync");
            }
        }

        JsonElement changes = (await server.Api.Get($"/v1/{Keys}&changes&index={position.Index}&view={position.View}")).Expect(200).Json;
        JsonElement entry = Assert.Single(changes.GetProperty("Entries").EnumerateArray());
        Assert.Equal("blue"u8.ToArray(), entry.GetProperty("Value").GetBytesFromBase64());
    }

    private Task<SseClient> OpenAsync(Agent agent, string target, string? lastEventId = null) =>
        SseClient.OpenAsync(_http, $"http://{agent.HttpAddress}/v1/stream/{target}", lastEventId);
}
