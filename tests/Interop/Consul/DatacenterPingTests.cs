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
        string data = Path.Combine(Leftovers.NewFolder("client"), "data");
        using Agent client = await Agent.StartAsync(new AgentOptions
        {
            NodeName = "client",
            Server = false,
            DataDir = data,
            Flags = ["-node=client", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}", $"-retry-join={server.LanAddress}"],
        });
        (await server.Api.Put($"/v1/agent/join/127.0.0.1:{theirs.WanPort}?wan=1")).Expect(200);
        const string Query = "/v1/health/service/web?dc=dc2";
        await Until.True(async () => (await client.Api.Get(Query)).Status == 200, "the client reaches the other datacenter");
        ulong index = (await client.Api.Get(Query + "&cached")).Expect(200).Index;

        AgentResponse response = (await client.Api.Get($"{Query}&index={index}&wait=25s")).Expect(200);
        Assert.Equal(index, response.Index);
    }
}
