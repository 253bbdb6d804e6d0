using System.Text.Json;
using Consul.Fast.Daemon.Dns.Answers;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>
/// Sends the reads of <see cref="RouteClasses"/> through a server and a client agent, and queries every kind of DNS name.
/// </summary>
internal sealed class LookupWalk(PeeredServer server, ClusterAgent client, Violations violations)
{
    /// <summary>These select an RPC, the agent cache and a subscription.</summary>
    private static readonly string[] s_modes = ["", "cached", "index=1&wait=1ms"];

    private static readonly string[] s_recordTypes = ["ANY", "SRV"];

    private readonly ClusterAgent[] _agents = [server.Agent, client];

    /// <summary>Returns the result of each lookup that names no peer, and checks that none has an imported row.</summary>
    public async Task<Dictionary<string, string>> ReadLocalAsync()
    {
        Dictionary<string, string> results = await ReadCatalogAsync(peer: null);
        foreach (ClusterAgent agent in _agents)
        {
            foreach (string path in RouteClasses.Stable.Paths) results[$"{agent} {path}"] = Format(await agent.Api.Get(path));
            foreach (string path in RouteClasses.Volatile.Paths) CheckLocal($"{agent} {path}", (await agent.Api.Get(path)).Text);
            foreach (string path in RouteClasses.Labeled.Paths)
                results[$"{agent} {path}"] = string.Concat((await agent.Api.Get(path)).Expect(200).Json.EnumerateArray().Where(IsLocal));
        }

        foreach ((string lookup, string result) in results) CheckLocal(lookup, result);
        return results;
    }

    /// <summary>Returns the result of each catalog read and DNS query.</summary>
    /// <param name="peer">The peer that the lookups name; null for none.</param>
    public async Task<Dictionary<string, string>> ReadCatalogAsync(string? peer)
    {
        Dictionary<string, string> results = [];
        foreach ((ClusterAgent agent, string path) in _agents.SelectMany(static _ => RouteClasses.Catalog.Paths, static (a, p) => (a, p)))
        {
            foreach (string mode in agent == client ? s_modes : s_modes[..1])
            {
                string url = $"{path}?{mode}{(peer is null ? "" : $"&peer={peer}")}";
                results[$"{agent} {url}"] = Format(await agent.Api.Get(url));
            }
        }

        foreach (string name in Enum.GetValues<NameKind>().SelectMany(GetNames))
        {
            // These names have no form with a peer.
            if (peer is not null && name.Split('.')[^1] is "query" or "addr") continue;
            foreach (string type in s_recordTypes) await QueryAsync(peer is null ? $"{name}.consul" : $"{name}.{peer}.peer.consul", type);
        }

        if (peer is not null) return results;
        foreach (string address in (string[])["1.113.0.203", "2.113.0.203", "1.100.51.198"])
            await QueryAsync($"{address}.in-addr.arpa", "PTR");
        await QueryAsync("consul", "NS");
        return results;

        async Task QueryAsync(string name, string type)
        {
            DnsMessage response = await server.QueryDnsAsync(name, type);
            results[$"{type} {name}"] = $"{response.Code} {string.Join(", ", response.Answers.Concat(response.Additional).Order())}";
        }
    }

    private static string[] GetNames(NameKind kind) => kind switch
    {
        NameKind.None => ["web", RemoteCatalogs.Service],
        NameKind.Parent => ["service", "_tcp.service"],
        NameKind.Node => ["n1.node", $"{RemoteCatalogs.Node}.node"],
        NameKind.Service => ["web.service", $"{RemoteCatalogs.Service}.service", "_web._tcp.service", "_web._tcp", "consul.service"],
        NameKind.Connect => ["web.connect", $"{RemoteCatalogs.Service}.connect"],
        NameKind.Ingress => ["web.ingress"],
        NameKind.Query => ["web.query", $"{RemoteCatalogs.Service}.query"],
        NameKind.Virtual => ["web.virtual", $"{RemoteCatalogs.Service}.virtual"],
        NameKind.Address => ["0a000001.addr"],
        _ => throw new InvalidOperationException($"Add names of the kind {kind}."),
    };

    private static string Format(AgentResponse response)
    {
        // A discovery chain has the index of the virtual IP pool, which local and imported services share.
        if (response.Text.StartsWith("{\"Chain\"", StringComparison.Ordinal)) return response.Text;
        // A prepared query shuffles its instances.
        return response.Text.Contains("\"Failovers\"", StringComparison.Ordinal)
            ? string.Concat(response.Json.GetProperty("Nodes").EnumerateArray().Select(static row => $"{row}").Order())
            : $"{response.Status} {response.Headers.GetValueOrDefault("X-Consul-Index")} {response.Text}";
    }

    private static bool IsLocal(JsonElement row) => !row.TryGetProperty("PeerName", out JsonElement peer) || peer.GetString() is "";

    private void CheckLocal(string lookup, string result) => violations.AddIf(
        RemoteCatalogs.HasMark(result) || (result.Contains(RemoteCatalogs.Node) && !lookup.Contains(RemoteCatalogs.Node)),
        $"{lookup} returned an imported row", result);
}
