using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>
/// Replays the recorded replication between two Consul clusters. Each step makes the recorded writes on the agent and sends the peer's
/// recorded messages. The agent must then have sent and must serve what Consul did. Only the latest version of each resource is compared,
/// so the order and number of messages are free. Both catalogs use the same names and node IDs.
/// </summary>
internal sealed partial class ReplicationReplay(VirtualCluster cluster, PeeredServer server, ScriptedStream stream)
{
    private const string SidecarSuffix = "-sidecar-proxy", ServiceNames = "/v1/catalog/services";

    private readonly Dictionary<(string Url, string Id), JsonNode> _sent = [];
    private readonly Dictionary<string, JsonNode> _reads = [];
    private string _trustDomain = "";

    public async Task RunAsync()
    {
        _trustDomain = await server.ReadTrustDomainAsync();
        foreach (string line in await File.ReadAllLinesAsync(RecordedClusters.GetPath("replication.jsonl")))
        {
            JsonNode step = JsonNode.Parse(line)!;
            await RunStepAsync($"{step["step"]}", step[server.Side]!, step[server.Peer]!);
        }

        stream.AssertWellFormed();
    }

    private async Task RunStepAsync(string step, JsonNode local, JsonNode remote)
    {
        int responses = stream.Responses.Length;
        foreach (JsonArray write in local["writes"]!.AsArray().Cast<JsonArray>())
            await server.WriteAsync($"{write[0]}", $"{write[1]}", write.ElementAtOrDefault(2));
        PushedResource[] pushed = [.. remote["sent"]!.AsArray().Select(sent => Push(Convert.FromHexString($"{sent!["hex"]}")))];
        foreach (JsonNode response in local["sent"]!.AsArray().Select(static sent => sent!["message"]!["Response"]!))
            _sent[($"{response["ResourceURL"]}", $"{response["ResourceID"]}")] = response["Resource"]!["Value"]!;
        foreach ((string query, JsonNode? result) in local["reads"]!.AsObject()) _reads[query] = result!;
        await cluster.SettleAsync();

        stream.AssertAcknowledged(pushed);
        Assert.True(local["sent"]!.AsArray().Count > 0 || stream.Responses.Length == responses, $"{step}: the agent sent a resource");
        CompareExports(step);
        foreach ((string query, JsonNode expected) in _reads)
        {
            // Consul's DNS returns imported instances that are in maintenance.
            if (step.Contains("enters maintenance", StringComparison.Ordinal) && ImportedWebQuery().IsMatch(query)) continue;
            JsonNode? actual = Normalize(await ReadAsync(query));
            if (query == ServiceNames) JsonAssert.Equal(SortTags(expected), SortTags(actual!), $"{step}: {query}");
            else JsonAssert.Includes(Normalize(expected), actual, $"{step}: {query}");
        }
    }

    /// <summary>Sends the bytes of a recorded resource with this stream's next nonce.</summary>
    private PushedResource Push(byte[] message) => stream.Push(
        Proto.Text(message, 3, 2), Proto.Text(message, 3, 3), Proto.Find(message, 3, 4, 2).Select(Convert.ToHexString).SingleOrDefault());

    private void CompareExports(string step)
    {
        Dictionary<(string Url, string Id), JsonNode> received = stream.Resources;
        JsonNode? list = _sent.GetValueOrDefault((PeerWire.ServiceList, "exported-service-list"))?["Services"];
        string[] listed = [.. (list?.AsArray() ?? []).SelectMany(static name => new[] { $"{name}", $"{name}{SidecarSuffix}" })];
        foreach ((string Url, string Id) key in _sent.Keys.Union(received.Keys))
        {
            JsonNode? actual = Compact(Normalize(received.GetValueOrDefault(key)));
            if (key.Url == PeerWire.ServiceList || (key.Url == PeerWire.Service && listed.Contains(key.Id)))
                JsonAssert.Equal(Compact(Normalize(_sent.GetValueOrDefault(key))), actual, $"{step}: {key.Id}");
            else if (key.Url == PeerWire.Service)
                Assert.True(_sent.ContainsKey(key) || actual is null, $"{step}: {key.Id} was sent, but is not exported");
        }
    }

    private async Task<JsonNode> ReadAsync(string query)
    {
        if (query == "status") return (await server.ReadPeeringAsync())["StreamStatus"]!;
        if (query.Split(' ') is not [string type, string name]) return await server.ReadAsync(query);
        DnsMessage response = await server.QueryDnsAsync(name, type);
        return new JsonObject
        {
            ["rcode"] = response.Code switch { "NOERROR" => 0, "NXDOMAIN" => 3, _ => -1 },
            ["answer"] = FormatRecords(response.Answers),
            ["additional"] =
                FormatRecords(response.Additional.Where(static record => !record.StartsWith(". OPT", StringComparison.Ordinal))),
        };

        static JsonArray FormatRecords(IEnumerable<string> records) =>
            [.. records.Select(static record => RecordDecoration().Replace(record, "")).Order(StringComparer.Ordinal)];
    }

    /// <summary>
    /// Removes what differs between runs: Raft indexes, virtual IPs, the trust domain and the order of instances. The status
    /// <c>maintenance</c> becomes <c>critical</c>, which the agent exports instead.
    /// </summary>
    private JsonNode? Normalize(JsonNode? value) => value switch
    {
        JsonObject fields => new JsonObject(fields.Where(static field => field.Key is not ("CreateIndex" or "ModifyIndex"))
            .Select(field => KeyValuePair.Create(field.Key, Normalize(field.Value)))),
        JsonArray items => new JsonArray([.. items.Select(Normalize).OrderBy(GetInstanceKey, StringComparer.Ordinal)]),
        JsonValue leaf when leaf.TryGetValue(out string? text) => VirtualIp().Replace(text, "240.0.0.x").Replace("maintenance", "critical")
            .Replace(_trustDomain, server.Side == "east" ? RecordedClusters.EastTrustDomain : RecordedClusters.WestTrustDomain),
        _ => value?.DeepClone(),
    };

    private static string GetInstanceKey(JsonNode? item) =>
        item is JsonObject row && row["Service"] is JsonObject service ? $"{row["Node"]!["Node"]} {service["ID"]}" : "";

    /// <summary>Removes empty messages, which Consul treats like absent ones.</summary>
    private static JsonNode? Compact(JsonNode? value)
    {
        if (value is JsonArray items) return new JsonArray([.. items.Select(Compact)]);
        if (value is not JsonObject fields) return value?.DeepClone();
        var compact = new JsonObject(
            fields.Select(static field => KeyValuePair.Create(field.Key, Compact(field.Value)))
                .Where(static field => field.Value is not null));
        return compact.Count == 0 ? null : compact;
    }

    private static Dictionary<string, string[]> SortTags(JsonNode services) => services.AsObject().ToDictionary(
        static service => service.Key, static service => service.Value!.AsArray().Select(static tag => $"{tag}").Order().ToArray());

    [GeneratedRegex(@"^(A|SRV) web\.service\.\w+\.peer")]
    private static partial Regex ImportedWebQuery();

    [GeneratedRegex(@"240\.0\.0\.\d+")]
    private static partial Regex VirtualIp();

    /// <summary>Matches the TTL and class of a record, and the quotes of a TXT record.</summary>
    [GeneratedRegex(@" \d+ IN(?= )|""")]
    private static partial Regex RecordDecoration();
}
