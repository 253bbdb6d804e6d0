using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Overload protection only delays legitimate load.</summary>
public sealed class OverloadBurstTests
{
    [Fact]
    public async Task Client_that_has_the_agent_to_itself_gets_every_large_list()
    {
        using Agent agent = await Agent.StartAsync(OverloadSetup.Options);
        await OverloadSetup.WriteKeysAsync(agent.Api);
        AgentResponse first = (await agent.Api.Get(OverloadSetup.LargeList)).Expect(200);
        Assert.Equal(OverloadSetup.Keys, first.Json.GetArrayLength());
        await Task.WhenAll(Enumerable.Range(0, 100).Select(async _ =>
        {
            for (int round = 0; round < 3; round++)
                Assert.Equal(first.Body.Length, (await agent.Api.Get(OverloadSetup.LargeList)).Expect(200).Body.Length);
        }));
    }

    [Fact]
    public async Task Burst_of_large_writes_is_applied_completely()
    {
        using Agent agent = await Agent.StartAsync(OverloadSetup.Options);
        string value = new('v', 256 * 1024);
        await Task.WhenAll(Enumerable.Range(0, 100).Select(async key => (await agent.Api.Put($"/v1/kv/large/{key}", value)).Expect(200)));
        Assert.Equal(100, (await agent.Api.Get("/v1/kv/large/?keys")).Expect(200).Json.GetArrayLength());
    }

    [SyncFaultFact]
    public async Task Writes_that_wait_for_a_slow_disk_are_not_queued_by_the_server_or_the_client_agent()
    {
        var syncFaults = new SyncFaults();
        using Agent server = await Agent.StartAsync(OverloadSetup.Options with
        {
            Environment = new(syncFaults.Environment) { ["DOTNET_PROCESSOR_COUNT"] = "2" },
        });
        using Agent client = await Agent.StartAsync(OverloadSetup.Options with
        {
            NodeName = "c1",
            Server = false,
            Flags = ["-node=c1", "-bind=127.0.0.1", "-client=127.0.0.1", "-data-dir=data", $"-retry-join={server.LanAddress}"],
        });
        syncFaults.Delay(200);
        foreach (Agent agent in new[] { server, client })
        {
            string value = agent.Name + new string('v', 150_000);
            await Task.WhenAll(Enumerable.Range(0, 64).Select(async key => (await agent.Api.Put($"/v1/kv/{key}", value)).Expect(200)));
            Assert.Equal((0, 0), (await OverloadSetup.CountQueuedAsync(server.Api), await OverloadSetup.CountQueuedAsync(client.Api)));
        }
    }

    [Fact]
    public async Task Large_change_reads_and_transactions_enter_the_queue()
    {
        using Agent agent = await Agent.StartAsync(OverloadSetup.Options);
        await OverloadSetup.WriteKeysAsync(agent.Api);
        Func<Task<AgentResponse>>[] reads =
        [
            () => agent.Api.Get("/v1/kv/app/?recurse&changes&pretty"),
            () => agent.Api.Put("/v1/txn?pretty", """[{"KV":{"Verb":"get-tree","Key":"app/"}}]"""),
        ];
        foreach (Func<Task<AgentResponse>> read in reads)
        {
            int before = await OverloadSetup.CountQueuedAsync(agent.Api);
            await Until.True(
                async () =>
                {
                    await Task.WhenAll(Enumerable.Range(0, 30).Select(async _ => (await read()).Expect(200)));
                    return await OverloadSetup.CountQueuedAsync(agent.Api) > before;
                },
                "a queued read",
                4 * Until.Deadline);
        }
    }
}
