using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Tests.Catalog;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Dns.Answers;

/// <summary>Resolves the names of services and nodes that are imported from cluster peers.</summary>
public sealed class PeerNameTests
{
    [Fact]
    public async Task Responses_are_those_of_Consul_except_for_its_bugs()
    {
        await using DnsLab lab = await DnsLab.StartAsync(isEmpty: true);
        Assert.Equal(200, (await lab.Server.PutAsync("/v1/snapshot", await File.ReadAllBytesAsync("Vectors/peering/snapshot-west.snap"))).Status);
        foreach (JsonNode? recorded in File.ReadLines("Vectors/peering/dns.jsonl").Select(static line => JsonNode.Parse(line)))
        {
            string query = (string)recorded!["query"]!;
            string expected = query switch
            {
                // Consul returns the local instance.
                "A native.connect.east.peer.consul" => "NOERROR; native.connect.east.peer.consul. A 10.1.2.2",
                // Consul does not respond.
                "SRV only-there.query.consul" =>
                    "NOERROR; only-there.query.consul. SRV 1 1 9 n3.node.east.peer.consul.; n3.node.east.peer.consul. A 10.1.0.3",
                // Consul reports a failure for every unknown address, unless it has recursors.
                "PTR 3.0.1.10.in-addr.arpa" => "NXDOMAIN",
                _ => string.Join(
                    "; ", [(int)recorded["rcode"]! == 0 ? "NOERROR" : "NXDOMAIN", .. recorded["answer"]!.AsArray(), .. recorded["additional"]!.AsArray()]),
            };
            // The second response comes from the response cache.
            Assert.Equal((query, expected, expected), (query, await ResolveAsync(lab, query), await ResolveAsync(lab, query)));
        }
    }

    [Fact]
    public async Task Name_selects_one_catalog_and_follows_its_health()
    {
        await using DnsLab lab = await DnsLab.StartAsync(isEmpty: true);
        await lab.Server.ImportAsync("", "web", 1000);
        foreach (string peer in (string[])["dc1", "node"])
        {
            await lab.Server.AddPeeringAsync(peer);
            await lab.Server.ImportAsync(peer, "web", 2000);
            string name = $"web.service.{peer}.peer.consul", node = $"n1.node.{peer}.peer.consul";
            Assert.Equal($"NOERROR; {name}. SRV 1 1 2000 {node}.; {node}. A 10.1.0.1", await ResolveAsync(lab, $"SRV {name}"));
            Assert.Equal($"NOERROR; {node}. A 10.1.0.1", await ResolveAsync(lab, $"A {node}"));
            await lab.Server.ImportAsync(peer, "web", 2000, CheckStatus.Maintenance);
            Assert.Equal("NXDOMAIN", await ResolveAsync(lab, $"SRV {name}"));
            Assert.Equal("NOERROR; web.service.dc1.consul. A 10.2.0.1", await ResolveAsync(lab, "A web.service.dc1.consul"));
        }

        foreach (string parent in (string[])["peer", "east.peer", "service.east.peer", "_tcp.service.east.peer", "virtual.east.peer"])
            Assert.Equal((parent, "NOERROR"), (parent, await ResolveAsync(lab, $"A {parent}.consul")));
        foreach (string invalid in (string[])["web.ingress.dc1.peer", "q.query.dc1.peer", "web.service.dc1.peer.dc1.dc", "web.service.a.peer.dc1.peer"])
            Assert.Equal((invalid, "NXDOMAIN"), (invalid, await ResolveAsync(lab, $"A {invalid}.consul")));
    }

    [Fact]
    public async Task Peer_is_reached_through_WAN_addresses_although_its_datacenter_has_the_local_name()
    {
        await using DnsLab lab = await DnsLab.StartAsync(isEmpty: true, translatesWan: true);
        await lab.Server.AddPeeringAsync("east");
        await lab.Server.ImportAsync("east", "web", 2000);
        Assert.Equal("NOERROR; web.service.east.peer.consul. A 192.0.2.1", await ResolveAsync(lab, "A web.service.east.peer.consul"));
    }

    /// <summary>Returns the response code and the records, in the notation of the recording.</summary>
    private static async Task<string> ResolveAsync(DnsLab lab, string query)
    {
        DnsMessage response = await lab.QueryAsync(query.Split(' ')[1], query.Split(' ')[0], payload: null);
        return string.Join("; ", [response.Code, .. response.Answers, .. response.Additional]).Replace(" 0 IN", "").Replace("\"", "");
    }
}
