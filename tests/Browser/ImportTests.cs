using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Browser.Tests;

/// <summary>The services that a cluster peer exports.</summary>
[Collection(StageCollection.Name)]
public sealed class ImportTests(Stage stage)
{
    [BrowserFact]
    public async Task Imported_service_is_listed_beside_the_local_one_of_its_name()
    {
        using Agent west = await StartAsync("west"), east = await StartAsync("east");
        await PeeringSetup.EstablishAsync(east.Api, "east", west.Api, "west");
        const string Exports = """{"Kind":"exported-services","Name":"default","Services":[{"Name":"web","Consumers":[{"Peer":"west"}]}]}""";
        (await east.Api.Put("/v1/config", Exports)).Expect(200);
        await Until.True(async () => (await west.Api.Get("/v1/health/service/web?peer=east")).Json.GetArrayLength() == 1, "the import");

        await using Tab tab = await Tab.OpenAsync(stage.Browser.Tools);
        await tab.GoAsync($"http://{west.HttpAddress}/ui/dc1/services");
        await tab.Sees("from east");
        Assert.Equal(["consul", "web", "web from east"], (await tab.Texts(".services .titled")).Order());

        await tab.Run("document.querySelector('.row[href$=\"peer=east\"]').click()");
        await tab.Sees("imported from east");
        await tab.SeesNot("Topology");
        await tab.Run("document.querySelector('.instances .row').click()");
        await tab.Sees("on east-node, imported from east");
        await tab.SeesNot("Removal");
        await tab.Move("dc1/services/web");
        await tab.Sees("west-node");
    }

    private static async Task<Agent> StartAsync(string name)
    {
        Agent agent = await Agent.StartAsync(new AgentOptions
        {
            NodeName = name,
            Config = $$$"""{"api_version":"1.21","ui_config":{"enabled":true},"ports":{"grpc_tls":{{{Ports.Free()}}}}}""",
        });
        (await agent.Api.Put("/v1/catalog/register", $$$"""{"Node":"{{{name}}}-node","Address":"192.0.2.1","Service":{"Service":"web"}}""")).Expect(200);
        return agent;
    }
}
