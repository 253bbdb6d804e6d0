using System.Text;
using System.Text.Json.Nodes;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>Replays lookups that were recorded from Consul 1.16 against its snapshots, on a server and through a client agent.</summary>
public sealed class RecordedLookupTests
{
    /// <summary>The management token in the importer's snapshot.</summary>
    private const string Manager = "0df1263a-a82f-44a1-95cf-782d8124a2b0";

    /// <summary>Consul ignores the peer on these routes, and responds with local data.</summary>
    private static readonly string[] s_rejected =
    [
        "health/ingress/", "health/checks/", "health/node/", "health/state/", "catalog/services", "catalog/nodes", "catalog/connect/",
        "catalog/node/", "catalog/node-services/", "internal/ui/service-topology/",
    ];

    [Fact]
    public Task Importer_responds_as_recorded() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        // The restored peering is not dialed, because peering is disabled.
        string[] flags =
        [
            "-datacenter=dc-west", "-hcl=peering { enabled = false }",
            $$"""-hcl=acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Manager}}" default = "{{Manager}}" } }""",
        ];
        ClusterAgent[] servers = await cluster.StartServersAsync(1, flags);
        await RestoreAsync(servers[0], "snapshot-west.snap");
        foreach (ClusterAgent agent in (ClusterAgent[])[servers[0], await cluster.StartClientAsync(servers, flags)])
        {
            TimeSpan start = cluster.Elapsed;
            await ReplayLookupsAsync(agent);
            await ReplayPermissionsAsync(agent);
            await ReplayQueriesAsync(agent);
            await CheckOtherFormsAsync(agent);
            Assert.True(cluster.Elapsed - start < TimeSpan.FromMinutes(1), "a read blocked until its timeout");
        }
    });

    [Fact]
    public Task Exporter_lists_its_exports_as_recorded() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1, "-datacenter=dc-east", "-hcl=peering { enabled = false }"))[0];
        await RestoreAsync(server, "snapshot-east.snap");
        Recorded[] lookups = [.. Read("http-lookups.jsonl", "east").Where(static each => each.Path.Contains("/ui/exported-services"))];
        Assert.Equal(3, lookups.Length);
        foreach (Recorded lookup in lookups) lookup.Check(await server.Api.Get(lookup.Path));
    });

    private static async Task ReplayLookupsAsync(ClusterAgent agent)
    {
        foreach (Recorded lookup in Read("http-lookups.jsonl", "west"))
        {
            string route = lookup.Path["/v1/".Length..];
            if (s_rejected.Any(route.StartsWith))
            {
                Assert.EndsWith("does not support cluster peers", (await agent.Api.Get(lookup.Path)).Expect(400).Text, StringComparison.Ordinal);
            }
            else if (route.StartsWith("internal/ui/nodes", StringComparison.Ordinal))
            {
                // Consul lists the same nodes with and without a peer.
                lookup.Check(await agent.Api.Get("/v1/internal/ui/nodes"));
            }
            else if (route.StartsWith("catalog/service/", StringComparison.Ordinal))
            {
                // Consul honors the peer from 1.21.1, so the recording has the local instance.
                lookup.Check(await agent.Api.Get("/v1/catalog/service/web"));
                Assert.Equal(["east 10.1.1.1"], await ListAsync(agent, lookup.Path, "ServiceAddress"));
            }
            else if (route is not ("internal/ui/catalog-overview" or "operator/usage"))
            {
                // Those two routes count the agents of the recorded cluster.
                lookup.Check(await agent.Api.Get(lookup.Path));
            }
        }
    }

    private static async Task ReplayPermissionsAsync(ClusterAgent agent)
    {
        IEnumerable<Recorded> lookups = Read("http-acl.jsonl", "west").Where(static each => each.Path.Contains("peer=east"));
        foreach (IGrouping<string, Recorded> rules in lookups.GroupBy(static each => each.Note))
        {
            string token = rules.Key == "anonymous" ? "anonymous" : await agent.Api.CreateTokenAsync(rules.Key);
            foreach (Recorded lookup in rules) lookup.Check(await agent.Api.Get($"{lookup.Path}&token={token}"));

            bool isVisible = rules.First().Body != "[]";
            foreach (string path in (string[])
                [
                    "health/connect/native?peer=east", "catalog/service/web?peer=east", "catalog/service/web?peer=east&cached",
                    "internal/ui/services?", "internal/ui/services?summary&peer=east", "internal/ui/nodes?", "internal/ui/node/n1?peer=east",
                    "query/direct/execute?", "query/only-there/execute?",
                ])
            {
                // The result of a prepared query names its peer even if it has no instances.
                string body = (await agent.Api.Get($"/v1/{path}&token={token}")).Text;
                Assert.True(isVisible == body.Contains(path.StartsWith('q') ? "dc-east" : "east"), $"{rules.Key}: {path}: {body}");
            }

            using SseClient stream = await SseClient.OpenAsync(agent.Http, $"/v1/stream/health/service/web?peer=east&token={token}");
            Assert.Equal(isVisible ? 1 : 0, (await stream.ExpectAsync("resync")).Json.GetProperty("Instances").GetArrayLength());
        }
    }

    /// <summary>Deletes the restored queries, and creates and executes them again.</summary>
    private static async Task ReplayQueriesAsync(ClusterAgent agent)
    {
        foreach (JsonNode? query in JsonNode.Parse((await agent.Api.Get("/v1/query")).Text)!.AsArray())
            (await agent.Api.Delete($"/v1/query/{query!["ID"]}")).Expect(200);
        foreach (Recorded step in Read("http-queries.jsonl", "west"))
        {
            if (step.Request is null)
            {
                step.Check(await agent.Api.Get(step.Path));
                continue;
            }

            AgentResponse created = await agent.Api.Send(HttpMethod.Post, step.Path, Encoding.UTF8.GetBytes(step.Request));
            if (step.Status == 200) created.Expect(200);
            else step.Check(created);
        }
    }

    /// <summary>Reads the local and the imported service of one name in turn, so that a key without the peer would mix them up.</summary>
    private static async Task CheckOtherFormsAsync(ClusterAgent agent)
    {
        foreach (string route in (string[])["health/service", "catalog/service"])
        {
            foreach (string options in (string[])["", "stale", "cached", "index=1", "tag=v2", "passing", "near=_agent", "merge-central-config"])
            {
                for (int repeat = 0; repeat < 3; repeat++)
                {
                    string local = (await agent.Api.Get($"/v1/{route}/web?{options}")).Expect(200).Text;
                    string imported = (await agent.Api.Get($"/v1/{route}/web?{options}&peer=east")).Expect(200).Text;
                    Assert.True(local.Contains("10.2.1.1") && !local.Contains("east"), $"{route}?{options}: {local}");
                    Assert.True(imported.Contains("10.1.1.1") && !imported.Contains("10.2."), $"{route}?{options}: {imported}");
                    if (options == "index=1") continue;

                    // An unknown peer has no index, which must not make the read wait for one.
                    Assert.Equal("[]", (await agent.Api.Get($"/v1/{route}/web?{options}&peer=none")).Text.Trim());
                }
            }
        }

        foreach (string options in (string[])["summary", "summary&pretty"])
        {
            Assert.Equal(["east g2", "east n1", "east n2", "east n3"], await ListAsync(agent, $"/v1/internal/ui/nodes?{options}&peer=east", "Node"));
            Assert.Equal(
                ["east native", "east native-sidecar-proxy", "east remote", "east web"],
                await ListAsync(agent, $"/v1/internal/ui/services?{options}&peer=east", "Name"));
            Assert.DoesNotContain("east", (await agent.Api.Get($"/v1/internal/ui/nodes?{options}")).Text, StringComparison.Ordinal);
            Assert.DoesNotContain("east", (await agent.Api.Get($"/v1/internal/ui/services?{options}")).Text, StringComparison.Ordinal);
        }

        Assert.Equal(await ListAsync(agent, "/v1/internal/ui/services", "Name"), await ListAsync(agent, "/v1/internal/ui/services?pretty", "Name"));
    }

    private static async Task<string[]> ListAsync(ClusterAgent agent, string path, string field) =>
        [.. JsonNode.Parse((await agent.Api.Get(path)).Expect(200).Text)!.AsArray().Select(row => $"{row!["PeerName"]} {row[field]}")];

    private static async Task RestoreAsync(ClusterAgent server, string name) =>
        (await server.Api.Put("/v1/snapshot", File.ReadAllBytes(GetPath(name)))).Expect(200);

    private static string GetPath(string name) => Path.Combine(AppContext.BaseDirectory, "Vectors", "peering", name);

    private static IEnumerable<Recorded> Read(string name, string cluster) =>
        from text in File.ReadLines(GetPath(name))
        let line = JsonNode.Parse(text)!
        where (string?)line["cluster"] == cluster
        select new Recorded(
            (string?)line["note"] ?? "", (string)line["request"]!["path"]!, (string?)line["request"]!["body"],
            (int)line["response"]!["status"]!, (string)line["response"]!["body"]!, line["response"]!["headers"]!);

    private sealed record Recorded(string Note, string Path, string? Request, int Status, string Body, JsonNode Headers)
    {
        private const string Filtered = "X-Consul-Results-Filtered-By-Acls";

        public void Check(AgentResponse response)
        {
            Assert.True(Status == response.Status, $"{Path}: {response.Status} {response.Text}");
            if (Status != 200)
            {
                Assert.EndsWith(Body.Replace("rpc error making call: ", ""), response.Text, StringComparison.Ordinal);
                return;
            }

            JsonNode? expected = Normalize(JsonNode.Parse(Body)), actual = Normalize(JsonNode.Parse(response.Body));
            Assert.True(JsonNode.DeepEquals(expected, actual), $"{Note} {Path}\n{expected?.ToJsonString()}\n{actual?.ToJsonString()}");
            bool isFiltered = response.Headers.Keys.Contains(Filtered, StringComparer.OrdinalIgnoreCase);
            Assert.Equal((Path, Headers[Filtered] is not null), (Path, isFiltered));
            if (!Path.StartsWith("/v1/health/", StringComparison.Ordinal) || Body == "[]") return;
            Assert.Equal((Path, (string?)Headers["X-Consul-Index"]), (Path, response.Headers["X-Consul-Index"]));
            Assert.Equal((Path, (string?)Headers["X-Consul-Query-Backend"]), (Path, response.Headers["X-Consul-Query-Backend"]));
        }

        /// <summary>Removes empty values, and what differs between the runs: agents, query IDs, and the service imported later.</summary>
        private JsonNode? Normalize(JsonNode? node) => node switch
        {
            JsonObject fields => new JsonObject(
                from field in fields
                let value = Normalize(field.Value)
                where !IsIgnored(field.Key) && value?.ToJsonString() is not (null or "\"\"" or "[]" or "{}" or "false")
                select KeyValuePair.Create(field.Key, (JsonNode?)value)),
            JsonArray items => new JsonArray([.. Sort(items.Where(IsComparable).Select(Normalize))]),
            _ => node?.DeepClone(),
        };

        /// <summary>Consul lists services of one name in any order, and queries by their random IDs.</summary>
        private static IEnumerable<JsonNode?> Sort(IEnumerable<JsonNode?> items) =>
            items.OrderBy(static item => item is JsonObject row && row["Name"] is { } name ? $"{name} {row["PeerName"]}" : "", StringComparer.Ordinal);

        private bool IsIgnored(string field) => field == "ConnectNative" || (Path == "/v1/query" && field is ("ID" or "CreateIndex" or "ModifyIndex"));

        private bool IsComparable(JsonNode? item) => !Path.Contains("/ui/") || item is not JsonObject row
            || (row["Name"] ?? row["Node"])?.ToString() is not ("consul" or "remote" or "n3" or "s1" or "c2" or ['w', 'e', 's', 't', '-', ..]);
    }
}
