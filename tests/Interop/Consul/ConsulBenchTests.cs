using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

public sealed class ConsulBenchTests
{
    [PeerFact(ConsulAgent.Name)]
    public async Task Every_workload_runs_against_Consul_and_leaves_nothing()
    {
        using ConsulAgent server = await ConsulAgent.StartAsync("theirs", "-server", "-bootstrap", $"-dns-port={Ports.Free()}");
        await Until.True(async () => (await server.Api.Put("/v1/kv/ready", "1")).Status == 200, "a write");

        foreach (string work in (string[])["get", "put", "health", "dns", "lock", "mixed", "watch", "clients"])
        {
            CommandResult run = await CommandResult.Create(
                ["bench", $"-http-addr={server.HttpAddress}", $"-work={work}", "-connections=2", "-duration=200ms", "-grace=2m"],
                deadline: 4 * Until.Deadline);
            Assert.True(run.Exit == 0, run.Out + run.Error);
            Assert.Matches(@"\nservers   1 x Consul \S+ \(\d+ cores?\)\nTLS       HTTP off, RPC off\nACLs      off\n", run.Out);
        }

        foreach (string path in (string[])["kv/?keys", "catalog/nodes", "catalog/services", "session/list"])
            Assert.DoesNotContain("bench-", (await server.Api.Get("/v1/" + path)).Expect(200).Text);
    }

    [PeerFact(ConsulAgent.Name)]
    public async Task Run_through_their_client_names_our_server_and_their_rate_limit()
    {
        using Agent server = await Agent.StartRegisteredAsync();
        using ConsulAgent client = await ConsulAgent.StartAsync(
            "theirs", $"-retry-join={server.LanAddress}", "-retry-interval=1s", "-hcl=limits { rpc_rate = 20 rpc_max_burst = 50 }");
        await Until.True(client.Api.HasLeader, "the client knows the server");

        CommandResult run = await CommandResult.Create(
            ["bench", $"-http-addr={client.HttpAddress}", "-rate=2000", "-connections=2", "-duration=200ms", "-grace=2m"],
            deadline: 4 * Until.Deadline);

        Assert.Matches(@"\ntarget    Consul \S+ client agent at .*\nservers   1 x Consul.Fast ", run.Out);
        Assert.Contains("\ncause     client agent theirs allows 20 RPCs per second because of limits.rpc_rate", run.Out);
    }
}
