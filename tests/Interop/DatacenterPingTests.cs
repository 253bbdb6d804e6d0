using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Consul closes a subscription connection after three pings that are less than 15 s apart.</summary>
public sealed class DatacenterPingTests
{
    [PeerFact(ConsulAgent.Name)]
    public async Task Idle_blocking_query_to_a_Consul_datacenter_lasts_until_its_timeout()
    {
        using ConsulAgent theirs = await ConsulAgent.StartAsync("theirs", "-server", "-bootstrap", "-datacenter=dc2");
        using Agent server = await Agent.StartAsync(new AgentOptions { NodeName = "server" });
        using Agent client = await Agent.StartAsync(new AgentOptions { NodeName = "client", Server = false });
        (await server.Api.Put($"/v1/agent/join/127.0.0.1:{theirs.WanPort}?wan=1")).Expect(200);
        (await client.Api.Put($"/v1/agent/join/127.0.0.1:{server.LanPort}")).Expect(200);
        const string Path = "/v1/health/service/web?dc=dc2";
        await Until.True(async () => (await client.Api.Get(Path)).Status == 200, "the client reaches the other datacenter");
        ulong index = (await client.Api.Get(Path + "&cached")).Expect(200).Index;

        Answer response = (await client.Api.Get($"{Path}&index={index}&wait=25s")).Expect(200);
        Assert.Equal(index, response.Index);
    }
}
