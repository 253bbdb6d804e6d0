namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>Replays config entry requests recorded from a Consul server.</summary>
public sealed class ConfigEntryConversationTests
{
    [Fact]
    public async Task Responses_match_Consul()
    {
        await using RecordedMesh mesh = await RecordedMesh.StartAsync(after: 13);
        Assert.Equal(30, await mesh.ReplayAsync("http-config-entries"));
        Assert.Equal(88, await mesh.ReplayAsync("http-config-entries-errors"));
        Assert.Equal(35, await mesh.ReplayAsync("http-gateway-entries"));
    }
}
