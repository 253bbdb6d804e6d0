using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Released;

/// <summary>State of a released version that appears in no response still works, and an upgrade leaves the state level alone.</summary>
public sealed class ReleasedLevelTests
{
    private const string Proxy = """
        {"Node":"extra","Address":"192.0.2.9","Service":{"Kind":"connect-proxy","Service":"extra-proxy","Port":1,
        "Proxy":{"DestinationServiceName":"extra","Mode":"transparent"}}}
        """;

    [Theory]
    [InlineData("35de41bc")]
    [InlineData(ReleasedData.Level0)]
    public async Task Upgrade_with_settings_that_the_release_accepted_keeps_the_data_format(string release)
    {
        var data = new ReleasedData(release);
        JsonObject config = data.Read("config.json");
        config["locality"] = JsonNode.Parse("""{"region":"eu","zone":"a"}""");
        config["services"] = JsonNode.Parse($$$"""
            [{"name":"shop","port":80,"token":"{{{data.Token}}}",
            "connect":{"sidecar_service":{"proxy":{"mode":"transparent"},"checks":[{"ttl":"1h"}]} } }]
            """);
        await File.WriteAllTextAsync(data.GetPath("config.json"), config.ToJsonString());
        using Agent agent = await data.StartAsync("data");
        await Until.True(() => agent.Output.Contains("transparent proxies have no virtual IPs yet"), "the sidecar is registered");
        await Until.True(() => agent.Output.Contains("localities need state level 1"), "the node is registered");
        Assert.Equal("true", (await data.PutAsync(agent, "/v1/kv/keyed", "1", key: "first")).Text);
        Assert.Contains("applications send an Idempotency-Key", (await agent.Run("doctor", "-only=versions", $"-token={data.Token}")).Out);
        Assert.Contains("an hour after an older server", (await data.PutAsync(agent, "/v1/kv/a?ttl=1m")).Expect(400).Text, StringComparison.Ordinal);
        Assert.StartsWith("2", await File.ReadAllTextAsync(data.GetPath("data/raft/version")), StringComparison.Ordinal);

        Assert.Equal(0, (await agent.Run("operator", "raft", "raise-level", $"-token={data.Token}", "2")).Exit);
        (await data.PutAsync(agent, "/v1/kv/a?ttl=1m")).Expect(200);
    }

    [Fact]
    public async Task Idempotency_key_raises_level_1_only_as_far_as_the_earlier_release_supports()
    {
        var data = new ReleasedData(ReleasedData.Level1);
        using Agent agent = await data.StartAsync("data");
        for (int attempt = 0; attempt < 2; attempt++)
            Assert.Equal("true", (await data.PutAsync(agent, "/v1/kv/order?cas=0", "paid", key: "order")).Text);
        Assert.Equal(2, (await data.GetAsync(agent, "/v1/operator/raft/configuration")).Json.GetProperty("StateLevel").GetInt32());
    }

    [Theory]
    [InlineData(ReleasedData.Level1)]
    [InlineData("c8cdda15/level1")]
    [InlineData(ReleasedData.Level4)]
    [InlineData("76ed4ae1/level1")]
    [InlineData(ReleasedData.Level5)]
    [InlineData("caab3c41/level1")]
    [InlineData("caab3c41")]
    [InlineData("a1effc89/level1")]
    [InlineData("a1effc89")]
    [InlineData("58c7cc4d/level1")]
    [InlineData("58c7cc4d")]
    public async Task Level_1_state_still_works(string release)
    {
        var data = new ReleasedData(release);
        using Agent agent = await data.StartAsync("data");
        (await data.PutAsync(agent, "/v1/catalog/register", Proxy)).Expect(200);
        string address = (await data.GetAsync(agent, "/v1/catalog/service/extra-proxy")).Json[0]
            .GetProperty("ServiceTaggedAddresses").GetProperty("consul-virtual").GetProperty("Address").GetString()!;
        Assert.DoesNotContain($"\"{address}\"", data.Read("facts.json").ToJsonString(), StringComparison.Ordinal);

        JsonElement session = (await data.GetAsync(agent, "/v1/session/node/far-snapshot")).Json[0];
        (await data.PutAsync(agent, $"/v1/session/destroy/{session.GetProperty("ID")}")).Expect(200);
        JsonElement check = (await data.GetAsync(agent, "/v1/health/node/far-snapshot")).Json.EnumerateArray()
            .Single(static each => each.GetProperty("CheckID").GetString() == "session");
        Assert.Equal("critical", check.GetProperty("Status").GetString());

        (await data.PutAsync(agent, "/v1/agent/token/default", """{"Token":""}""")).Expect(200);
        Assert.Single((await DnsClient.QueryAsync(agent.DnsPort, "n5.node.consul", "A")).Answers);
    }

    [Theory]
    [InlineData(ReleasedData.Level2, "data", 2)]
    [InlineData(ReleasedData.Level2, "data", 3)]
    [InlineData(ReleasedData.Level2, "snapshot", 2)]
    [InlineData("c8cdda15/level2", "data", 2)]
    [InlineData(ReleasedData.Level4, "data", 4)]
    [InlineData(ReleasedData.Level4, "snapshot", 4)]
    [InlineData("76ed4ae1/level2", "data", 2)]
    [InlineData(ReleasedData.Level5, "data", 5)]
    [InlineData(ReleasedData.Level5, "snapshot", 4)]
    [InlineData("caab3c41/level2", "data", 2)]
    [InlineData("caab3c41", "data", 5)]
    [InlineData("caab3c41", "snapshot", 4)]
    [InlineData("a1effc89/level2", "data", 2)]
    [InlineData("a1effc89", "data", 5)]
    [InlineData("a1effc89", "snapshot", 4)]
    [InlineData("58c7cc4d/level2", "data", 2)]
    [InlineData("58c7cc4d", "data", 5)]
    [InlineData("58c7cc4d", "snapshot", 4)]
    public async Task Level_2_state_still_works(string release, string source, int level)
    {
        var data = new ReleasedData(release);
        using Agent agent = source == "data" ? await data.StartAsync("data") : await data.RestoreAsync();
        (await data.GetAsync(agent, "/v1/kv/expiring")).Expect(200);
        (await data.PutAsync(agent, $"/v1/operator/raft/state-level?level={level}")).Expect(200);
        foreach (JsonNode? write in data.Read("level2.json")[source]!["retries"]!.AsArray())
        {
            (string path, string body, string key) = ((string)write!["Path"]!, (string)write["Body"]!, (string)write["Key"]!);
            AgentResponse retry = (await data.PutAsync(agent, path, body, key)).Expect(200);
            Assert.Equal("", ReleasedData.Compare(write["Response"], JsonNode.Parse(retry.Text), path));
            (await data.PutAsync(agent, path, body + " ", key)).Expect(422);
        }

        string beforeDelete = data.Read("facts.json")
            .Single(static fact => fact.Key.StartsWith("/v1/kv-history/history-snapshot/tree/", StringComparison.Ordinal)).Key;
        (await data.PutAsync(agent, beforeDelete.Replace("kv-history", "kv-rollback", StringComparison.Ordinal))).Expect(200);
        AgentResponse restored = (await data.GetAsync(agent, "/v1/kv/history-snapshot/tree/ttl")).Expect(200);
        Assert.Equal("8760h0m0s", restored.Json[0].GetProperty("TTL").GetString());
        AgentResponse history = await data.GetAsync(agent, "/v1/kv-history/history-snapshot/tree/ttl");
        Assert.Equal(restored.Json[0].GetProperty("ModifyIndex").GetUInt64(), history.Json[0].GetProperty("Index").GetUInt64());
        Assert.Equal(level, (await data.GetAsync(agent, "/v1/operator/raft/configuration")).Json.GetProperty("StateLevel").GetInt32());
    }

    [Theory]
    [InlineData("c8cdda15/level3", "data")]
    [InlineData(ReleasedData.Level4, "data")]
    [InlineData(ReleasedData.Level4, "snapshot")]
    [InlineData("76ed4ae1/level3", "data")]
    [InlineData("76ed4ae1/level4", "data")]
    [InlineData(ReleasedData.Level5, "data")]
    [InlineData(ReleasedData.Level5, "snapshot")]
    [InlineData("caab3c41/level3", "data")]
    [InlineData("caab3c41/level4", "data")]
    [InlineData("caab3c41", "data")]
    [InlineData("caab3c41", "snapshot")]
    [InlineData("a1effc89/level3", "data")]
    [InlineData("a1effc89/level4", "data")]
    [InlineData("a1effc89", "data")]
    [InlineData("a1effc89", "snapshot")]
    [InlineData("58c7cc4d/level3", "data")]
    [InlineData("58c7cc4d/level4", "data")]
    [InlineData("58c7cc4d", "data")]
    [InlineData("58c7cc4d", "snapshot")]
    public async Task State_of_levels_3_and_4_still_works(string release, string source)
    {
        var data = new ReleasedData(release);
        JsonObject requests = data.Read("level3.json");
        using Agent agent = source == "data" ? await data.StartAsync("data") : await data.RestoreAsync();
        JsonElement changes = (await data.GetAsync(agent, (string)requests[source]!)).Expect(200).Json;
        Assert.Equal(source == "snapshot", changes.GetProperty("Resync").GetBoolean());
        if (source == "data") Assert.Equal(2, changes.GetProperty("Commits").GetArrayLength());
        // A transaction that ran again would fail its check-and-set with status 409.
        foreach (string key in source == "data" ? ["large-snapshot", "large-log"] : (string[])["large-snapshot"])
            (await data.PutAsync(agent, "/v1/txn", (string)requests[key]!, key)).Expect(500);

        if (release.EndsWith("/level3", StringComparison.Ordinal)) return;
        if (source == "snapshot") (await data.PutAsync(agent, "/v1/agent/token/dns", $$"""{"Token":"{{data.Token}}"}""")).Expect(200);
        DnsMessage response = await DnsClient.QueryAsync(agent.DnsPort, "ports-snapshot.service.metrics.port.consul", "SRV");
        Assert.Equal(["9090"], response.Answers.Select(static record => record.Split(' ')[^2]).Distinct());
    }

    [Fact]
    public async Task Named_ports_keep_the_data_format_of_level_3_until_an_operator_raises_it()
    {
        const string Service = """{"Node":"extra","Address":"192.0.2.9","Service":{"Service":"extra","Ports":[{"Name":"a","Port":80,"Default":true}]}}""";
        var data = new ReleasedData(ReleasedData.Level3);
        JsonObject config = data.Read("config.json");
        Assert.True(config.Remove("max_state_level"));
        await File.WriteAllTextAsync(data.GetPath("config.json"), config.ToJsonString());
        using Agent agent = await data.StartAsync("data");
        Assert.Equal(("5", false), await RegisterAsync());
        await Until.True(() => agent.Output.Contains("named ports need state level 4"), "the warning");
        Assert.Equal(0, (await agent.Run("operator", "raft", "raise-level", $"-token={data.Token}", "4")).Exit);
        Assert.Equal(("6", true), await RegisterAsync());

        async Task<(string Format, bool HasPorts)> RegisterAsync()
        {
            (await data.PutAsync(agent, "/v1/catalog/register", Service)).Expect(200);
            JsonElement service = (await data.GetAsync(agent, "/v1/health/service/extra")).Json[0].GetProperty("Service");
            Assert.Equal(80, service.GetProperty("Port").GetInt32());
            return ((await File.ReadAllTextAsync(data.GetPath("data/raft/version")))[..1], service.TryGetProperty("Ports", out _));
        }
    }

    [Fact]
    public async Task Next_snapshot_raises_the_data_format_but_not_the_level()
    {
        var data = new ReleasedData(ReleasedData.Level4);
        using Agent agent = await data.StartAsync("data");
        (await data.PutAsync(agent, "/v1/kv/added", "1")).Expect(200);
        (await data.GetAsync(agent, "/v1/snapshot")).Expect(200);
        Assert.Matches("^7 [0-9a-f]{8} 4$", await File.ReadAllTextAsync(data.GetPath("data/raft/version")));
        IEnumerable<string> marks = Directory.GetFiles(agent.DataDir, "state.lz4", SearchOption.AllDirectories)
            .Select(static path => Encoding.ASCII.GetString(File.ReadAllBytes(path), 0, 8)).Order(StringComparer.Ordinal);
        Assert.Equal("CFSTATE\u0001 CFSTATE\u0002", string.Join(' ', marks));

        await agent.KillAsync();
        Assert.Equal(0, (await CommandResult.Create(["snapshot", "verify", agent.DataDir])).Exit);
        await agent.RestartAsync();
        (await data.GetAsync(agent, "/v1/kv/added")).Expect(200);
    }

    [Theory]
    [InlineData("f12deffd/replication")]
    [InlineData("c8cdda15/replication")]
    [InlineData("76ed4ae1/replication")]
    [InlineData("caab3c41/replication")]
    [InlineData("a1effc89/replication")]
    [InlineData("58c7cc4d/replication")]
    public async Task Replication_continues_from_its_stored_position(string release)
    {
        var data = new ReleasedData(release);
        using Agent source = await data.StartAsync("dc1/data", "127.0.39.2");
        using Agent copy = await data.StartAsync("dc2/data", "127.0.39.3");
        (await copy.Api.Put($"/v1/agent/join/127.0.39.2:{source.WanPort}?wan=1")).Expect(200);
        JsonObject expected = data.Read("facts.json");
        await Until.True(
            async () => JsonNode.DeepEquals(expected, new JsonObject((await copy.Api.Get("/v1/kv/copy/?recurse")).Json.EnumerateArray().Select(
                static entry => KeyValuePair.Create(
                    entry.GetProperty("Key").GetString()!, (JsonNode?)Encoding.UTF8.GetString(entry.GetProperty("Value").GetBytesFromBase64()))))),
            "the copy equals the source");
    }
}
