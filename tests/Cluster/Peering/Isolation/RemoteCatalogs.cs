using System.Text.RegularExpressions;
using Consul.Fast.Cluster.Tests.Faults;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>
/// Makes random changes to what two peers export. Their rows have the names and IDs of local rows, and marks that identify the peer.
/// </summary>
/// <param name="east">A scripted peer, which also sends rows that no correct peer would.</param>
/// <param name="north">A real peer, which exports all its services.</param>
/// <param name="serverName">The node name of the local server.</param>
internal sealed partial class RemoteCatalogs(ScriptedStream east, PeeredServer north, string serverName, Random random)
{
    /// <summary>A node and a service that exist only in the peers.</summary>
    public const string Node = "faraway", Service = "faronly";

    private static readonly string[] s_nodes = ["n1", "n2", Node], s_services = ["web", "db", Service];

    private int _lastNumber;

    [GeneratedRegex(@"fromeast|203\.0\.113\.")]
    public static partial Regex EastMarks();

    [GeneratedRegex(@"fromnorth|198\.51\.100\.")]
    public static partial Regex NorthMarks();

    public static bool HasMark(string text) => EastMarks().IsMatch(text) || NorthMarks().IsMatch(text);

    /// <summary>Changes every service of both peers.</summary>
    public async Task ChangeAsync()
    {
        await north.WriteAsync("PUT", "/v1/catalog/deregister", new { Node = random.Pick(s_nodes) });
        east.PushList(s_services);
        foreach (string service in s_services)
        {
            string[] nodes = [Node, .. s_nodes[..^1].Where(_ => random.Next(3) > 0)];
            foreach (string node in nodes) await RegisterInNorthAsync(node, service);
            PushFromEast(service, nodes);
            PushFromEast($"{service}-sidecar-proxy", nodes, "connect-proxy", service);
        }

        // These rows must affect neither the members nor the gateways of the local cluster.
        east.PushList([.. s_services, "consul", "mesh"]);
        PushFromEast("consul", [serverName]);
        PushFromEast("mesh", [Node], "mesh-gateway");
    }

    private Task<AgentResponse> RegisterInNorthAsync(string node, string service) => north.WriteAsync("PUT", "/v1/catalog/register", new
    {
        ID = LocalCatalog.GetNodeId(node),
        Node = node,
        Address = "198.51.100.1",
        NodeMeta = new { key = "fromnorth" },
        Service = new { Service = service, Tags = new[] { "fromnorth" }, Port = ++_lastNumber },
        Check = new { Name = service, ServiceID = service, Status = random.Pick(["passing", "warning"]) },
    });

    private void PushFromEast(string service, string[] nodes, string? kind = null, string? destination = null)
    {
        const string Domain = RecordedClusters.EastTrustDomain;
        string? claimedPeer = random.Pick<string?>([null, "north"]);
        object? proxy = destination is null ? null : new { DestinationServiceName = destination };
        var meta = new
        {
            SNI = new[] { $"{destination}.default.default.west.external.{Domain}" },
            SpiffeID = new[] { $"spiffe://{Domain}/ns/default/dc/dc-east/svc/{destination}" },
            Protocol = "tcp",
        };
        var instances = nodes.Select(node => new
        {
            Node = new
            {
                ID = LocalCatalog.GetNodeId(node),
                Node = node,
                Address = "203.0.113.1",
                Meta = new { key = "fromeast" },
                PeerName = claimedPeer,
            },
            Service = new
            {
                Kind = kind,
                ID = service,
                Service = service,
                Tags = new[] { "fromeast" },
                Address = "203.0.113.2",
                Port = ++_lastNumber,
                Proxy = proxy,
                Connect = destination is null ? null : new { PeerMeta = meta },
                PeerName = claimedPeer,
            },
            Checks = new[]
            {
                node == serverName
                    ? new { Node = node, CheckID = "serfHealth", Name = "fromeast", Status = "critical", ServiceID = "" }
                    : new { Node = node, CheckID = $"{service}:overall-check", Name = "fromeast", Status = "passing", ServiceID = service },
            },
        });
        east.Push(PeerWire.Service, service, new { Nodes = instances.ToArray() });
    }
}
