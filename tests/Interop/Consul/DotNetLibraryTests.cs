using Consul.Fast.Extensions;
using Consul.Fast.Tests.Harness;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.ServiceDiscovery;

namespace Consul.Fast.Interop.Tests;

/// <summary>An application that uses <c>Consul.Fast.Extensions</c> before its cluster is migrated.</summary>
public sealed class DotNetLibraryTests
{
    [PeerFact(ConsulAgent.Name)]
    public async Task Library_works_with_a_Consul_agent_and_with_our_client_of_a_Consul_server()
    {
        using ConsulAgent server = await ConsulAgent.StartAsync("theirs", "-server", "-bootstrap");
        await Until.True(server.Api.HasLeader, "a leader");
        string data = Path.Combine(Leftovers.NewFolder("ours"), "data");
        using Agent client = Agent.Launch(new AgentOptions
        {
            Server = false,
            DataDir = data,
            Flags = ["-node=ours", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}", $"-retry-join={server.LanAddress}"],
        });
        await Until.True(() => client.Output.Contains("Consul agent running!"), "our client runs");
        await Until.True(client.Api.HasLeader, "our client finds the leader");

        await UseAsync(server.Api, server.HttpAddress, "first");
        await UseAsync(server.Api, client.HttpAddress, "second");
    }

    private static async Task UseAsync(Api server, string agentAddress, string name)
    {
        (await server.Put($"/v1/kv/{name}/Color", "blue")).Expect(200);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([new("Consul:Address", agentAddress)]).AddConsulKv(name);
        builder.Services.AddConsulServiceDiscovery(static options => options.MaxStreams = 1)
            .AddConsulRegistration(name, static options => options.Port = 1001)
            .AddConsulRegistration($"{name}-polled", static options => options.Port = 1002);
        using IHost host = builder.Build();
        Assert.Equal(("blue", $"{name}:80"), (builder.Configuration["Color"], await ResolveAsync(name)));

        await host.StartAsync();
        (await server.Put($"/v1/kv/{name}/Color", "red")).Expect(200);
        await Until.True(() => builder.Configuration["Color"] == "red", "the new setting");
        await ExpectAsync("127.0.0.1:1001 127.0.0.1:1002");

        await host.StopAsync();
        await ExpectAsync($"{name}:80 {name}-polled:80");

        Task ExpectAsync(string endpoints) =>
            Until.True(async () => $"{await ResolveAsync(name)} {await ResolveAsync($"{name}-polled")}" == endpoints, endpoints);

        async Task<string?> ResolveAsync(string service) => (await host.Services.GetRequiredService<ServiceEndpointResolver>()
            .GetEndpointsAsync($"http://{service}", default)).Endpoints.Single().ToString();
    }
}
