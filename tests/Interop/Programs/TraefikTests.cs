using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>Runs Traefik with its catalog provider.</summary>
[Trait("Suite", "Release")]
public sealed class TraefikTests : IDisposable
{
    private const string Rules = """
        service "web" { policy = "read" }
        node_prefix "" { policy = "read" }
        """;

    private readonly SecuredCluster _cluster = new();

    /// <summary>
    /// In watch mode, Traefik does not poll: it reads the instances once after each blocking query returns. An older result at that moment
    /// leaves the route wrong until the next change.
    /// </summary>
    [PeerTheory(PeerProgram.Traefik)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Routes_follow_health_changes(bool watch, bool cache)
    {
        await _cluster.StartAsync();
        using var blue = new Backend(_cluster.Network, "blue");
        using var green = new Backend(_cluster.Network, "green");
        IsolatedApi agent = _cluster.CreateApi($"https://{SecuredCluster.LocalAgent}");
        agent.UseToken(await _cluster.CreateTokenAsync("web", """service "web" { policy = "write" }"""));
        await RegisterAsync(agent, blue);
        StartTraefik(await _cluster.CreateTokenAsync("traefik", Rules), watch, cache);
        IsolatedApi proxy = _cluster.CreateApi("http://127.0.0.1:8000");
        await WaitForRoutesAsync(proxy, "blue");

        await RegisterAsync(agent, green);
        await WaitForRoutesAsync(proxy, "blue green");
        for (int round = 0; round < 3; round++)
        {
            foreach ((Backend failing, Backend healthy) in new[] { (blue, green), (green, blue) })
            {
                (await agent.PutAsync($"/v1/agent/check/fail/service:{failing.Name}")).Expect(200);
                await WaitForRoutesAsync(proxy, healthy.Name);
                (await agent.PutAsync($"/v1/agent/check/pass/service:{failing.Name}")).Expect(200);
                await WaitForRoutesAsync(proxy, "blue green");
            }
        }

        (await agent.PutAsync("/v1/agent/service/deregister/blue")).Expect(200);
        await WaitForRoutesAsync(proxy, "green");
        (await agent.PutAsync("/v1/agent/service/deregister/green")).Expect(200);
        await WaitForRoutesAsync(proxy, "404");
    }

    [PeerTheory(PeerProgram.Traefik)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Routes_follow_all_members_of_a_datacenter_group(bool watch)
    {
        using var group = new GroupedBackends(_cluster);
        await group.StartAsync();
        StartTraefik(await _cluster.CreateTokenAsync("traefik", Rules), watch, cache: false, GroupedBackends.Group);
        IsolatedApi proxy = _cluster.CreateApi("http://127.0.0.1:8000");
        await WaitForRoutesAsync(proxy, "dc1 dc2 dc3");

        foreach (string datacenter in GroupedBackends.Datacenters)
        {
            await group.RegisterAsync(datacenter, "critical");
            await WaitForRoutesAsync(proxy, string.Join(' ', GroupedBackends.Datacenters.Except([datacenter])));
            await group.RegisterAsync(datacenter, "passing");
            await WaitForRoutesAsync(proxy, "dc1 dc2 dc3");
        }
    }

    public void Dispose() => _cluster.Dispose();

    private static async Task RegisterAsync(IsolatedApi agent, Backend backend) => (await agent.PutAsync("/v1/agent/service/register", $$"""
        {"ID":"{{backend.Name}}","Name":"web","Address":"127.0.0.1","Port":{{backend.Port}},"Check":{"TTL":"1h","Status":"passing"},
         "Tags":["traefik.enable=true","traefik.http.routers.web.rule=PathPrefix(`/`)"]}
        """)).Expect(200);

    private void StartTraefik(string token, bool watch, bool cache, string datacenter = "")
    {
        RunningProgram traefik = _cluster.AddProgram("traefik");
        string config = traefik.WriteFile("traefik.yml", $$"""
            global: { checkNewVersion: false, sendAnonymousUsage: false }
            entryPoints:
              web: { address: "127.0.0.1:8000" }
            providers:
              providersThrottleDuration: 10ms
              consulCatalog:
                watch: {{watch}}
                cache: {{cache}}
                refreshInterval: {{(watch ? "1h" : "200ms")}}
                exposedByDefault: false
                endpoint:
                  address: "{{SecuredCluster.LocalAgent}}"
                  scheme: https
                  datacenter: "{{datacenter}}"
                  token: "{{token}}"
                  tls: { ca: "{{_cluster.CaFile}}", cert: "{{_cluster.CertFile}}", key: "{{_cluster.KeyFile}}" }
            """);
        traefik.Start(PeerProgram.Locate(PeerProgram.Traefik), $"--configFile={config}");
    }

    /// <summary>Waits until consecutive requests reach exactly the given backends, or fail with the given status.</summary>
    private Task WaitForRoutesAsync(IsolatedApi proxy, string backends) => _cluster.WaitAsync(
        async () =>
        {
            var reached = new SortedSet<string>(StringComparer.Ordinal);
            for (int i = 0; i < 6; i++)
            {
                AgentResponse response = await proxy.GetAsync("/");
                reached.Add(response.Status == 200 ? response.Text : $"{response.Status}");
            }

            return string.Join(' ', reached);
        },
        backends,
        "Traefik's routes");
}
