using System.Text.Json;
using Consul.Fast.Cluster.Tests.Faults.Mesh;

namespace Consul.Fast.Cluster.Tests.Faults.Peering;

/// <summary>
/// The primary datacenter has two peerings with a partner cluster, one in each role. Both clusters change their services and exports. When
/// the faults have healed, the imports of every server equal the other cluster's exports, and each trusts the other's current roots.
/// </summary>
internal sealed class PeeringWorkload : Workload
{
    private const string Node = "exporter";

    /// <summary>Both clusters give a peering the same name.</summary>
    private static readonly string[] s_peerings = ["primary-accepts", "primary-dials"];

    private static readonly string[] s_exportable = ["web", "db", "cache"];

    private readonly Round _round;
    private readonly PeeredCluster _primary, _partner;
    private readonly (PeeredCluster Exporter, PeeredCluster Importer)[] _directions;
    private Task _faults = Task.CompletedTask;
    private int _lastPort, _highestImportedPort;

    public PeeringWorkload(Round round)
    {
        Deployment deployment = (_round = round).Deployment;
        _primary = new PeeredCluster(round, "primary", deployment.Servers, [.. deployment.Servers, .. deployment.Clients]);
        _partner = new PeeredCluster(round, "partner", deployment.Partners, deployment.Partners);
        _directions = [(_primary, _partner), (_partner, _primary)];
    }

    public override async Task StartAsync()
    {
        if (!_partner.Servers[0].IsRunning)
        {
            await Task.WhenAll(_partner.Servers.Select(static server => server.StartAsync()));
            foreach (((PeeredCluster acceptor, PeeredCluster dialer), string name) in _directions.Zip(s_peerings))
                await _round.UntilAsync(() => TryEstablishAsync(acceptor, dialer, name), $"the peering {name} is established");
        }

        foreach ((PeeredCluster exporter, _) in _directions)
        {
            await exporter.RetryAsync(Register(exporter, "private", instance: 0, "passing"));
            await exporter.RetryAsync(Export(exporter, static _ => true));
        }

        await UntilConvergedAsync();
        foreach ((PeeredCluster exporter, PeeredCluster importer) in _directions)
        {
            _round.Repeat(
                1, random => exporter.SendAsync(random, DrawChange(exporter, random) with { Timeout = MeshRequests.ChangeTimeout }));
            _round.Repeat(1, random => InspectAsync(exporter, importer, random));
        }

        _faults = new PartnerFaults(_round, _partner).Start();
    }

    public override async Task CheckAsync()
    {
        await _faults;
        await UntilConvergedAsync();
    }

    private static async Task<bool> TryEstablishAsync(PeeredCluster acceptor, PeeredCluster dialer, string name)
    {
        ApiResponse token = await acceptor.RetryAsync(PeeredCluster.Post("peering/token", new { PeerName = name }));
        var body = new { PeerName = name, PeeringToken = token.Json.GetProperty("PeeringToken") };
        return (await dialer.Round.Api.SendAsync(dialer.Agents[^1], PeeredCluster.Post("peering/establish", body))).IsOk;
    }

    private string GetName(PeeredCluster cluster, string service) => $"{_round.Name}-{cluster.Name}-{service}";

    private ApiRequest DrawChange(PeeredCluster cluster, Random random)
    {
        (string service, int instance) = (random.Pick(s_exportable), random.Next(2));
        return random.Next(8) switch
        {
            0 => Export(cluster, name => name == s_exportable[0] || random.Next(2) == 0),
            1 => ApiRequest.PutJson("catalog/deregister", new { Node = $"{Node}-{instance}", ServiceID = GetName(cluster, service) }),
            _ => Register(cluster, service, instance, random.Pick(["passing", "warning", "critical"])),
        };
    }

    private ApiRequest Register(PeeredCluster cluster, string service, int instance, string status)
    {
        string name = GetName(cluster, service);
        return ApiRequest.PutJson("catalog/register", new
        {
            Node = $"{Node}-{instance}",
            Address = "192.0.2.2",
            Service = new { Service = name, Port = Interlocked.Increment(ref _lastPort) },
            Check = new { Name = name, ServiceID = name, Status = status },
        });
    }

    /// <summary>Replaces the exports, which also unexports the services of earlier rounds.</summary>
    private ApiRequest Export(PeeredCluster cluster, Func<string, bool> isExported) => MeshRequests.PutEntry(new
    {
        Kind = "exported-services",
        Name = "default",
        Services = s_exportable.Where(isExported)
            .Select(service => new { Name = GetName(cluster, service), Consumers = s_peerings.Select(static peer => new { Peer = peer }) }),
    });

    /// <summary>Checks what must hold at any time, and reports progress when a later registration has been imported.</summary>
    private async Task InspectAsync(PeeredCluster exporter, PeeredCluster importer, Random random)
    {
        string peer = random.Pick(s_peerings), web = GetName(exporter, s_exportable[0]);
        string forbidden = random.Pick([$"health/service/{GetName(exporter, "private")}?peer={peer}&stale", $"health/service/{web}?stale"]);
        ApiResponse response = await importer.SendAsync(random, ApiRequest.Get(forbidden) with { Timeout = MeshRequests.ChangeTimeout });
        Assert.True(!response.IsOk || response.Json.GetArrayLength() == 0, $"{forbidden} returned {response}");
        if (importer != _primary) return;

        response = await importer.SendAsync(
            random, ApiRequest.Get($"health/service/{web}?peer={peer}") with { Timeout = MeshRequests.ChangeTimeout });
        int port = !response.IsOk ? 0
            : response.Json.EnumerateArray()
                .Select(static row => row.GetProperty("Service").GetProperty("Port").GetInt32()).DefaultIfEmpty().Max();
        if (port <= _highestImportedPort) return;
        _highestImportedPort = port;
        ReportProgress();
    }

    private async Task UntilConvergedAsync()
    {
        foreach ((PeeredCluster exporter, PeeredCluster importer) in _directions)
        {
            foreach (string peer in s_peerings)
            {
                await _round.UntilAsync(
                    () => IsConnectedAsync(exporter, importer, peer), $"{peer} is active in {importer.Name}, with current roots");
                await _round.UntilAsync(
                    () => HasExportsAsync(exporter, importer, peer), $"the imports of {importer.Name} over {peer} equal the exports");
            }
        }
    }

    private static async Task<bool> IsConnectedAsync(PeeredCluster exporter, PeeredCluster importer, string peer)
    {
        JsonElement peering = await importer.ReadAsync($"peering/{peer}");
        JsonElement roots = (await exporter.ReadAsync("connect/ca/roots")).GetProperty("Roots");
        return peering.GetProperty("State").ValueEquals("ACTIVE") && peering.TryGetProperty("PeerCAPems", out JsonElement trusted)
            && trusted.EnumerateArray().Select(static pem => $"{pem}".Trim()).ToHashSet()
                .SetEquals(roots.EnumerateArray().Select(static root => $"{root.GetProperty("RootCert")}".Trim()));
    }

    private async Task<bool> HasExportsAsync(PeeredCluster exporter, PeeredCluster importer, string peer)
    {
        List<string> exports = [];
        JsonElement entry = await exporter.ReadAsync("config/exported-services/default");
        foreach (JsonElement service in entry.GetProperty("Services").EnumerateArray())
            exports.AddRange(FormatInstances(await exporter.ReadAsync($"health/service/{service.GetProperty("Name")}")));
        foreach (ClusterAgent server in importer.Servers)
        {
            List<string> imports = [];
            ApiResponse list = await _round.Api.SendAsync(server, ApiRequest.Get($"internal/ui/services?peer={peer}&stale"));
            if (!list.IsOk) return false;
            foreach (JsonElement service in list.Json.EnumerateArray())
            {
                ApiResponse rows =
                    await _round.Api.SendAsync(server, ApiRequest.Get($"health/service/{service.GetProperty("Name")}?peer={peer}&stale"));
                if (!rows.IsOk) return false;
                imports.AddRange(FormatInstances(rows.Json));
            }

            if (!imports.Order().SequenceEqual(exports.Order())) return false;
        }

        return true;
    }

    private static IEnumerable<string> FormatInstances(JsonElement rows) =>
        from row in rows.EnumerateArray()
        let service = row.GetProperty("Service")
        let statuses = row.GetProperty("Checks").EnumerateArray().Select(static check => check.GetProperty("Status"))
        let node = row.GetProperty("Node").GetProperty("Node")
        select $"{node} {service.GetProperty("ID")} {service.GetProperty("Port")} {string.Join(',', statuses)}";
}
