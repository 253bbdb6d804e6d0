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
        Answer first = (await agent.Api.Get(OverloadSetup.LargeList)).Expect(200);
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
        string value = new('v', 128 * 1024);
        await Task.WhenAll(Enumerable.Range(0, 100).Select(async key => (await agent.Api.Put($"/v1/kv/large/{key}", value)).Expect(200)));
        Assert.Equal(100, (await agent.Api.Get("/v1/kv/large/?keys")).Expect(200).Json.GetArrayLength());
    }
}
