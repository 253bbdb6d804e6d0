using System.Text;
using Consul;
using Consul.Fast.Testing;
using Xunit;

namespace Sample;

/// <summary>Tests that use Consul.NET, each with its own agent.</summary>
public sealed class ConsulClientTests
{
    [Fact]
    public async Task Registered_service_can_be_discovered()
    {
        await using TestAgent agent = await TestAgent.StartAsync();
        using var consul = new ConsulClient(config => config.Address = agent.Address);

        await consul.Agent.ServiceRegister(new AgentServiceRegistration { Name = "web", Port = 8080 });

        // The agent adds the service to the catalog in the background, so wait for it with blocking queries.
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        QueryResult<ServiceEntry[]> found = await consul.Health.Service("web");
        while (found.Response.Length == 0)
            found = await consul.Health.Service("web", "", false, new QueryOptions { WaitIndex = found.LastIndex }, timeout.Token);
        Assert.Equal(8080, Assert.Single(found.Response).Service.Port);
    }

    [Fact]
    public async Task Lock_can_be_acquired_immediately()
    {
        await using TestAgent agent = await TestAgent.StartAsync();
        using var consul = new ConsulClient(config => config.Address = agent.Address);

        IDistributedLock held = await consul.AcquireLock("jobs/report");

        Assert.True(held.IsHeld);
        await held.Release();
    }

    [Fact]
    public async Task Write_needs_a_token()
    {
        await using TestAgent agent = await TestAgent.StartAsync(new() { EnableAcls = true });
        using var anonymous = new ConsulClient(config => config.Address = agent.Address);
        using var manager = new ConsulClient(config => (config.Address, config.Token) = (agent.Address, agent.Token));
        var pair = new KVPair("greeting") { Value = Encoding.UTF8.GetBytes("hello") };

        await Assert.ThrowsAsync<ConsulRequestException>(() => anonymous.KV.Put(pair));
        await manager.KV.Put(pair);

        Assert.Equal(pair.Value, (await manager.KV.Get("greeting")).Response.Value);
    }
}
