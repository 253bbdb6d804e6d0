using Consul.Fast.Daemon.Tests.Agent;
using Consul.Fast.Daemon.Tests.Server;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>What a real server was asked about discovery chains is asked again.</summary>
public sealed class DiscoveryChainConversationTests
{
    /// <summary>The last change of the recorded server before it was asked, and the first one after the chains without entries.</summary>
    private const ulong Asked = 138, Configured = 141;

    /// <summary>The last change of its federation state.</summary>
    private const ulong Federated = 152;

    [Fact]
    public async Task Answers_are_those_of_a_real_server()
    {
        await using RecordedMesh mesh = await RecordedMesh.StartAsync(Asked);
        Assert.Equal(10, await mesh.ReplayAsync("http-discovery-chain", static recorded => recorded.Number <= 10));
        mesh.Follow(Configured);
        Assert.Equal(18, await mesh.ReplayAsync("http-discovery-chain", static recorded => recorded.Number is > 10 and <= 28));
        mesh.Follow(Federated);
        Assert.Equal(5, await mesh.ReplayAsync("http-discovery-chain", static recorded => recorded.Number > 28));
    }

    [Fact]
    public async Task Waiting_ends_when_the_chain_leads_elsewhere_and_not_before()
    {
        await using RecordedMesh mesh = await RecordedMesh.StartAsync(Asked);
        TestServer server = mesh.Server;
        Assert.Equal("true", (await server.PutAsync("/v1/config", """{"Kind":"service-resolver","Name":"web"}""")).Body.Trim());
        ulong index = (await server.GetAsync("/v1/discovery-chain/web")).Index;
        Task<Reply> watch = server.GetAsync($"/v1/discovery-chain/web?index={index}&wait=60s");
        await Eventually.TrueAsync(() => server.Store.Watches.Sleeping == 1, "the read waits");
        await server.PutAsync("/v1/config", """{"Kind":"proxy-defaults","Name":"global","Config":{"x":1}}""");
        await server.PutAsync("/v1/config", """{"Kind":"service-defaults","Name":"web","Expose":{"Checks":true}}""");
        await server.PutAsync("/v1/config", """{"Kind":"service-resolver","Name":"other"}""");
        await Eventually.TrueAsync(() => server.Store.Watches.Sleeping == 1, "the read has looked and waits again");
        Assert.False(watch.IsCompleted);
        await server.PutAsync("/v1/config", """{"Kind":"service-resolver","Name":"web","ConnectTimeout":"9s"}""");
        Reply woken = await watch.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.True(woken.Index > index);
        Assert.Contains("\"ConnectTimeout\":\"9s\"", woken.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task There_is_none_without_a_certificate_authority()
    {
        await using TestServer server = await TestServer.StartAsync();
        Reply reply = await server.GetAsync("/v1/discovery-chain/web");
        Assert.Equal((500, "no cluster ca config setup"), (reply.Status, reply.Body));
    }
}
