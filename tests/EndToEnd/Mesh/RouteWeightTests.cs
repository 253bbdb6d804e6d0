using Consul.Fast.Tests.Harness;
using static Consul.Fast.EndToEnd.Tests.RpcBytes;

namespace Consul.Fast.EndToEnd.Tests;

public sealed class RouteWeightTests
{
    [Fact]
    public async Task Omitted_weight_is_1_and_an_explicit_0_stays_0()
    {
        using Agent agent = await Agent.StartRegisteredAsync();
        (await agent.Api.Put("/v1/config", """
            {"Kind":"http-route","Name":"http","Rules":[{"Services":[{"Name":"a"},{"Name":"b","Weight":0},{"Name":"c","Weight":3}]}]}
            """)).Expect(200);

        await File.WriteAllTextAsync(Path.Combine(agent.Folder, "route.hcl"), """
            kind  = "http-route"
            name  = "file"
            rules = [{ services = [{ name = "a" }, { name = "b", weight = 0 }, { name = "c", weight = 3 }] }]
            """);
        Assert.Equal(0, (await agent.Run("config", "write", "route.hcl")).Exit);

        byte[] request =
        [
            .. Text("http-route"), 0x83, .. Text("Datacenter"), .. Text("dc1"), .. Text("Op"), .. Text("upsert"), .. Text("Entry"),
            0x83, .. Text("Kind"), .. Text("http-route"), .. Text("Name"), .. Text("rpc"),
            .. Text("Rules"), 0x91, 0x81, .. Text("Services"), 0x93,
            0x81, .. Text("Name"), .. Text("a"),
            0x82, .. Text("Name"), .. Text("b"), .. Text("Weight"), 0,
            0x82, .. Text("Name"), .. Text("c"), .. Text("Weight"), 3,
        ];
        await using RpcPeer peer = await RpcPeer.ConnectAsync(agent.ServerPort, Plain);
        await peer.SendAsync(Call("ConfigEntry.Apply", [0xc4, (byte)request.Length, .. request]));
        await peer.ExpectTextAsync("ConfigEntry.Apply");

        foreach (string name in (string[])["http", "file", "rpc"])
        {
            AgentResponse route = (await agent.Api.Get($"/v1/config/http-route/{name}")).Expect(200);
            IEnumerable<int> weights = route.Json.GetProperty("Rules")[0].GetProperty("Services").EnumerateArray()
                .Select(static service => service.GetProperty("Weight").GetInt32());
            Assert.Equal((name, "1 0 3"), (name, string.Join(' ', weights)));
        }
    }
}
