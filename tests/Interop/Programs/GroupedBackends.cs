namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>Three datacenters in one group. Each has an instance of <c>web</c> that responds with the datacenter's name.</summary>
internal sealed class GroupedBackends(SecuredCluster cluster) : IDisposable
{
    public const string Group = "global";

    public static readonly string[] Datacenters = ["dc1", "dc2", "dc3"];

    private readonly Dictionary<string, Backend> _backends = [];

    public async Task StartAsync()
    {
        await cluster.StartAsync(1, static _ => $$"""datacenter_groups { {{Group}} = ["*"] }""");
        await cluster.FederateAsync("dc2", "10.0.0.21");
        await cluster.FederateAsync("dc3", "10.0.0.31");
        foreach (string datacenter in Datacenters)
        {
            _backends[datacenter] = new Backend(cluster.Network, datacenter);
            await RegisterAsync(datacenter, "passing");
        }
    }

    /// <summary>The nodes' names and IDs differ, because Traefik identifies an instance and its health by them and the service ID.</summary>
    public async Task RegisterAsync(string datacenter, string status) =>
        (await cluster.Client.Api.PutAsync("/v1/catalog/register", $$"""
            {"Datacenter": "{{datacenter}}", "Node": "{{datacenter}}-app", "Address": "127.0.0.1",
             "ID": "00000000-0000-0000-0000-000000000{{datacenter}}",
             "Service": {"ID": "web", "Service": "web", "Port": {{_backends[datacenter].Port}},
                         "Tags": ["traefik.enable=true", "traefik.http.routers.web.rule=PathPrefix(`/`)"]},
             "Check": {"Name": "web", "ServiceID": "web", "Status": "{{status}}"} }
            """)).Expect(200);

    public void Dispose()
    {
        foreach (Backend backend in _backends.Values) backend.Dispose();
    }
}
