using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Outside;

/// <summary>Tests a server that has more client agents connecting than its file descriptor limit allows.</summary>
[Trait("LinuxOnly", "needs resource limits")]
public sealed class DescriptorTests
{
    private const int Limit = 400;

    [Fact]
    public async Task Agent_raises_its_descriptor_limit_to_the_hard_limit()
    {
        using Agent agent = Agent.Launch(new AgentOptions { Wrapper = ["prlimit", "--nofile=256:4096"] });
        await Until.True(() => agent.Output.Contains("Open file limit is low for a server"), "the warning that these are few");
        string limits = await File.ReadAllTextAsync($"/proc/{agent.ProcessId}/limits");
        Assert.Matches(@"Max open files\s+4096\s+4096", limits);
    }

    [Fact]
    public async Task Agent_stays_responsive_when_connections_exceed_the_descriptor_limit()
    {
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Wrapper = ["prlimit", $"--nofile={Limit}:{Limit}"],
            Config = """{"limits":{"rpc_max_conns_per_client":0}}""",
        });
        var peers = new List<RpcPeer>();
        try
        {
            for (int n = 0; n < Limit + 100; n++) peers.Add(await RpcPeer.ConnectAsync(agent.ServerPort, RpcBytes.Multiplexed));
            await Until.True(() => agent.Output.Contains("Open file limit almost reached"), "the log says why agents are refused");
            (await agent.Api.Put("/v1/kv/k", "v")).Expect(200);
        }
        finally
        {
            foreach (RpcPeer peer in peers) await peer.DisposeAsync();
        }
    }
}
