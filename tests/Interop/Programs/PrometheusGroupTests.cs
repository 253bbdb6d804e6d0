namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>Runs Prometheus with Consul service discovery in a datacenter group.</summary>
[Trait("Suite", "Release")]
public sealed class PrometheusGroupTests : IDisposable
{
    private const string Rules = """
        service_prefix "" { policy = "read" }
        node_prefix "" { policy = "read" }
        """;

    private readonly SecuredCluster _cluster = new();

    [PeerFact(PeerProgram.FullPrometheus)]
    public async Task Targets_follow_all_members_and_have_the_groups_name_as_their_datacenter()
    {
        using var group = new GroupedBackends(_cluster);
        await group.StartAsync();
        RunningProgram prometheus = _cluster.AddProgram("prometheus");
        string config = prometheus.WriteFile("prometheus.yml", $$"""
            scrape_configs:
              - job_name: web
                consul_sd_configs:
                  - server: "{{SecuredCluster.LocalAgent}}"
                    scheme: https
                    datacenter: {{GroupedBackends.Group}}
                    token: "{{await _cluster.CreateTokenAsync("prometheus", Rules)}}"
                    tls_config: { ca_file: "{{_cluster.CaFile}}" }
                    tags: [traefik.enable=true]
                    refresh_interval: 1s
            """);
        prometheus.Start(
            PeerProgram.Locate(PeerProgram.FullPrometheus), $"--config.file={config}", $"--storage.tsdb.path={prometheus.Folder}/data",
            "--web.listen-address=127.0.0.1:9090");
        IsolatedApi api = _cluster.CreateApi("http://127.0.0.1:9090");
        await WaitForTargetsAsync(api, "dc1-app@global:passing dc2-app@global:passing dc3-app@global:passing");

        await group.RegisterAsync("dc3", "critical");
        await WaitForTargetsAsync(api, "dc1-app@global:passing dc2-app@global:passing dc3-app@global:critical");
    }

    public void Dispose() => _cluster.Dispose();

    private Task WaitForTargetsAsync(IsolatedApi api, string targets) => _cluster.WaitAsync(
        async () => string.Join(' ', (await api.ReadAsync("/api/v1/targets")).GetProperty("data").GetProperty("activeTargets").EnumerateArray()
            .Select(static target => target.GetProperty("discoveredLabels"))
            .Select(static labels => $"{labels.GetProperty("__meta_consul_node")}@{labels.GetProperty("__meta_consul_dc")}"
                + $":{labels.GetProperty("__meta_consul_health")}")
            .Order(StringComparer.Ordinal)),
        targets,
        "Prometheus's targets");
}
