using Consul;
using Consul.Fast.Testing;
using Microsoft.AspNetCore.Mvc.Testing;
using Xunit;

namespace Sample;

/// <summary>Runs the service web inside the test process, with its own agent.</summary>
public sealed class InMemoryTests
{
    [Fact]
    public async Task Web_reads_its_settings_from_the_test_agent()
    {
        await using TestAgent agent = await TestAgent.StartAsync(new() { EnableAcls = true });
        using var consul = new ConsulClient(config => (config.Address, config.Token) = (agent.Address, agent.Token));
        await consul.KV.Put(new KVPair("config/web/Audience") { Value = "testers"u8.ToArray() });

        await using var factory = new WebApplicationFactory<Program>();
        using HttpClient http = factory.WithWebHostBuilder(host => host
            .UseSetting("CONSUL_HTTP_ADDR", agent.Address.ToString())
            .UseSetting("CONSUL_HTTP_TOKEN", agent.Token)).CreateClient();

        Assert.Equal("testers", await http.GetStringAsync("/audience"));
    }
}
