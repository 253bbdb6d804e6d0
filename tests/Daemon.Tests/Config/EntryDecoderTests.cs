using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Tests.Mesh;
using Consul.Fast.Storage.ConfigEntries;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>Tests decoding of valid and invalid user-written config entries.</summary>
public sealed class EntryDecoderTests
{
    /// <summary>Values that a user might put in the wrong place.</summary>
    private static readonly string[] s_strange =
    [
        "null", "1.5", "-1", "5000000000", "1e30", "\"\"", "\"x\"", "\"10s\"", "\"0x1F\"", "true", "[]", "[null]", "[1,2]", "[\"a\"]", "{}",
        """{"a":null}""", """[{"Name":"a"}]""", """{"Name":["a"],"x":[[1]]}""",
    ];

    private static readonly string[] s_written =
    [
        .. ((string[])["http-config-entries", "http-config-entries-errors", "http-gateway-entries"]).SelectMany(MeshExchange.Read)
            .Where(static recorded => recorded.Method == "PUT" && recorded.Body is { Length: > 2 } body && body[0] == '{')
            .Select(static recorded => recorded.Body!).Distinct(),
        """{"Kind":"service-intentions","Name":"a","Sources":[{"Name":"b","Permissions":[{"Action":"allow","HTTP":{"Header":[{"Name":"h","Present":true}],"Methods":["get"]}}]}]}""",
        """{"Kind":"service-resolver","Name":"a","LoadBalancer":{"Policy":"ring_hash","RingHashConfig":{"MinimumRingSize":7},"HashPolicies":[{"Field":"cookie","FieldValue":"c","CookieConfig":{"TTL":"5s"}}]}}""",
    ];

    [Fact]
    public void Any_entry_is_rejected_with_a_reason_or_round_trips() => Gen.Select(
        OneOf(s_written), Gen.Select(Gen.Int[0, 200], OneOf(s_strange)).Array[0, 3]).Holds(
        static (written, changes) =>
        {
            JsonNode body = JsonNode.Parse(written)!;
            foreach ((int index, string value) in changes) Replace(body, index, JsonNode.Parse(value));
            if (!ConfigEntryInput.TryRead(Encoding.UTF8.GetBytes(body.ToJsonString()), out IConfigEntry? entry, out string error))
            {
                Assert.NotEmpty(error);
                return;
            }

            entry = ConfigEntryRules.Normalize(entry);
            _ = ConfigEntryRules.Check(entry);
            string shown = Shown(entry);
            Assert.True(ConfigEntryInput.TryRead(Encoding.UTF8.GetBytes(shown), out IConfigEntry? again, out error), error);
            Assert.Equal(shown, Shown(ConfigEntryRules.Normalize(again!)));
        },
        rounds: 4000);

    [Theory]
    [InlineData("""{"Kind":"proxy-defaults","Config":{"a":null}}""", "'Config[a]' is null")]
    [InlineData("""{"Kind":"proxy-defaults","Config":{"a":{"b":[1,{"c":null}]}}}""", "'Config[a].b[1].c' is null")]
    [InlineData("""{"Kind":"service-router","Name":"a","Routes":[{"Destination":{"NumRetries":4294967296}}]}""", "4294967296 overflows uint32")]
    [InlineData("""{"Kind":"service-intentions","Name":"a","Sources":[{"note":1}]}""", "invalid config key \"Sources[0].note\"")]
    public void Entry_that_would_break_other_servers_is_rejected(string body, string reason)
    {
        Assert.False(ConfigEntryInput.TryRead(Encoding.UTF8.GetBytes(body), out _, out string error));
        Assert.Contains(reason, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"Kind":"service-defaults","Name":"a","Meta":{"k":null}}""", "\"\"")]
    [InlineData("""{"Kind":"service-resolver","Name":"a","Subsets":{"v1":null}}""", "{}")]
    [InlineData("""{"Kind":"service-resolver","Name":"a","Failover":{"*":{"Datacenters":["dc2",null]}}}""", "\"\"")]
    [InlineData("""{"Kind":"service-defaults","Name":"a","UpstreamConfig":{"Overrides":[null]}}""", "{}")]
    public void Null_in_a_typed_list_or_map_is_the_empty_value(string body, string empty)
    {
        Assert.Equal(Read(body.Replace("null", empty, StringComparison.Ordinal)), Read(body));

        static string Read(string json)
        {
            Assert.True(ConfigEntryInput.TryRead(Encoding.UTF8.GetBytes(json), out IConfigEntry? entry, out string error), error);
            return Shown(entry);
        }
    }

    [Fact]
    public void Null_that_bypasses_the_decoder_is_rejected_too()
    {
        var entry = new ProxyConfigEntry { Config = new([new("a", new Storage.Records.FreeMap([new("b", null)]))]) };
        Assert.Equal("Config has no value for \"b\": null is not allowed there, leave the key out", ConfigEntryRules.Check(entry));
    }

    private static Gen<string> OneOf(string[] texts) => Gen.Int[0, texts.Length - 1].Select(i => texts[i]);

    private static string Shown(IConfigEntry entry)
    {
        var output = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(output, JsonLayout.Compact)) ConfigEntryJson.Write(writer, entry);
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    /// <summary>Replaces the value at the given breadth-first position in the tree.</summary>
    private static void Replace(JsonNode tree, int position, JsonNode? value)
    {
        var locations = new List<(JsonNode Holder, string? Key, int Index)>();
        var open = new Queue<JsonNode?>([tree]);
        while (open.TryDequeue(out JsonNode? next))
        {
            if (next is JsonObject map)
            {
                foreach ((string key, JsonNode? item) in map)
                {
                    if (key != "Kind") locations.Add((map, key, 0));
                    open.Enqueue(item);
                }
            }
            else if (next is JsonArray list)
            {
                for (int i = 0; i < list.Count; i++) locations.Add((list, null, i));
                foreach (JsonNode? item in list) open.Enqueue(item);
            }
        }

        if (locations.Count == 0) return;
        (JsonNode holder, string? name, int index) = locations[position % locations.Count];
        if (name is not null) holder[name] = value;
        else holder[index] = value;
    }
}
