using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Envoy;

/// <summary>Tests xDS on our client agent, whose data comes from a real Consul server.</summary>
public sealed class ConsulServerXdsTests
{
    [PeerFact(ConsulAgent.Name)]
    public async Task Our_client_configures_proxies_from_their_server()
    {
        using ConsulAgent server = await ConsulAgent.StartAsync("theirs", "-server", "-bootstrap", "-hcl=connect{enabled=true}");
        await Until.True(async () => (await server.Api.Get("/v1/agent/connect/ca/leaf/any")).Status == 200, "their CA is ready");
        int grpcPort = Ports.Free();
        using Agent client = await StartClientAsync(server, grpcPort);
        await AddInstanceAsync(server, "db", 1);
        await AddInstanceAsync(server, "queue", 2);
        (await server.Api.Send(HttpMethod.Post, "/v1/query", """{"Name":"q","Service":{"Service":"queue"}}"""u8.ToArray())).Expect(200);
        (await server.Api.Put("/v1/config", """{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"queue"}]}""")).Expect(200);

        using DeltaClient sidecar = await ConnectAsync("connect-proxy", "web-proxy", """
            {"DestinationServiceName":"web","LocalServicePort":80,"Mode":"transparent",
             "Upstreams":[{"DestinationType":"prepared_query","DestinationName":"q","LocalBindPort":9191}]}
            """);
        await sidecar.FollowAsync(() => GetPorts(sidecar, "db.") is [1] && GetPorts(sidecar, "q.").Contains(2));
        using DeltaClient egress = await ConnectAsync("terminating-gateway", "out"), mesh = await ConnectAsync("mesh-gateway", "mesh");
        await egress.FollowAsync(() => GetPorts(egress, "queue.") is [2]);
        await mesh.FollowAsync(() => GetPorts(mesh, "db.") is [1]);

        await AddInstanceAsync(server, "db", 3);
        await sidecar.FollowAsync(() => GetPorts(sidecar, "db.") is [1, 3]);
        (await server.Api.Put("/v1/connect/intentions/exact?source=web&destination=db", """{"Action":"deny"}""")).Expect(200);
        await sidecar.FollowAsync(
            () => !sidecar[DeltaClient.Clusters].Keys.Any(static name => name.StartsWith("db.", StringComparison.Ordinal)));

        async Task<DeltaClient> ConnectAsync(string kind, string name, string proxy = "{}")
        {
            string service = $$"""{"Kind":"{{kind}}","Name":"{{name}}","Port":21000,"Proxy":{{proxy}} }""";
            (await client.Api.Put("/v1/agent/service/register", service)).Expect(200);
            return new DeltaClient(new AdsTarget(grpcPort), name);
        }
    }

    private static async Task<Agent> StartClientAsync(ConsulAgent server, int grpcPort)
    {
        string data = Path.Combine(Leftovers.NewFolder("ours"), "data");
        Agent client = Agent.Launch(new AgentOptions
        {
            NodeName = "ours",
            Server = false,
            DataDir = data,
            Flags =
            [
                "-node=ours", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}", $"-retry-join={server.LanAddress}",
                $"-grpc-port={grpcPort}",
            ],
        });
        await Until.True(
            async () => client.Output.Contains("Consul agent running!") && await client.Api.HasLeader(), "our client has a server");
        return client;
    }

    private static async Task AddInstanceAsync(ConsulAgent server, string service, int port) => (await server.Api.Put(
        "/v1/catalog/register",
        $$"""{"Node":"n{{port}}","Address":"10.0.0.{{port}}","Service":{"Service":"{{service}}","Port":{{port}},"Connect":{"Native":true} } }"""))
        .Expect(200);

    private static int[] GetPorts(DeltaClient proxy, string clusterPrefix) =>
    [
        .. proxy[DeltaClient.Endpoints].Values.Where(resource => resource.Name.StartsWith(clusterPrefix, StringComparison.Ordinal))
            .SelectMany(DeltaClient.GetPorts),
    ];
}
