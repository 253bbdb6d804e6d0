using Consul.Fast.Daemon.Tests.Server;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>Replays discovery chain requests recorded from a Consul server.</summary>
public sealed class DiscoveryChainConversationTests
{
    /// <summary>
    /// Raft indexes on the recorded server: the last write before the requests, and the first write after the requests for chains without
    /// config entries.
    /// </summary>
    private const ulong RequestIndex = 138, Configured = 141;

    /// <summary>The index of the recorded server's last federation state write.</summary>
    private const ulong Federated = 152;

    [Fact]
    public async Task Responses_match_Consul()
    {
        await using RecordedMesh mesh = await RecordedMesh.StartAsync(RequestIndex);
        Assert.Equal(10, await mesh.ReplayAsync("http-discovery-chain", static recorded => recorded.Number <= 10));
        mesh.Follow(Configured);
        Assert.Equal(18, await mesh.ReplayAsync("http-discovery-chain", static recorded => recorded.Number is > 10 and <= 28));
        mesh.Follow(Federated);
        Assert.Equal(5, await mesh.ReplayAsync("http-discovery-chain", static recorded => recorded.Number > 28));
    }

    [Fact]
    public async Task Blocking_query_returns_only_when_the_chain_changes()
    {
        await using RecordedMesh mesh = await RecordedMesh.StartAsync(RequestIndex);
        TestServer server = mesh.Server;
        Assert.Equal("true", (await server.PutAsync("/v1/config", """{"Kind":"service-resolver","Name":"web"}""")).Body.Trim());
        ulong index = (await server.GetAsync("/v1/discovery-chain/web")).Index;
        Task<Reply> watch = server.GetAsync($"/v1/discovery-chain/web?index={index}&wait=60s");
        await Until.True(() => server.Store.Watches.Sleeping == 1, "the read waits");
        await server.PutAsync("/v1/config", """{"Kind":"proxy-defaults","Name":"global","Config":{"x":1}}""");
        await server.PutAsync("/v1/config", """{"Kind":"service-defaults","Name":"web","Expose":{"Checks":true}}""");
        await server.PutAsync("/v1/config", """{"Kind":"service-resolver","Name":"other"}""");
        await Until.True(() => server.Store.Watches.Sleeping == 1, "the read has looked and waits again");
        Assert.False(watch.IsCompleted);
        await server.PutAsync("/v1/config", """{"Kind":"service-resolver","Name":"web","ConnectTimeout":"9s"}""");
        Reply woken = await watch.WaitAsync(Until.Deadline);
        Assert.True(woken.Index > index);
        Assert.Contains("\"ConnectTimeout\":\"9s\"", woken.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Discovery_chain_requires_a_ca()
    {
        await using TestServer server = await TestServer.StartAsync();
        Reply reply = await server.GetAsync("/v1/discovery-chain/web");
        Assert.Equal((500, "no cluster ca config setup"), (reply.Status, reply.Body));
    }
}
