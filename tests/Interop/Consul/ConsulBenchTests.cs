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
        }

        foreach (string path in (string[])["kv/?keys", "catalog/nodes", "catalog/services", "session/list"])
            Assert.DoesNotContain("bench-", (await server.Api.Get("/v1/" + path)).Expect(200).Text);
    }
}
