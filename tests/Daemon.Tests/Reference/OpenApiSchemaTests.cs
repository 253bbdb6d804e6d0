using System.Text.Json.Nodes;

namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary>Checks the parts of the OpenAPI document on which validators and generated clients have failed.</summary>
public sealed class OpenApiSchemaTests
{
    private static readonly JsonNode s_document = JsonNode.Parse(new OpenApiFile(ApiDescription.Instance).Format())!;

    [Fact]
    public void No_alternative_has_a_list_of_types()
    {
        JsonNode[] alternatives = [.. FindAll(s_document, "anyOf").SelectMany(static list => list.AsArray().OfType<JsonNode>())];
        Assert.NotEmpty(alternatives);
        Assert.Empty(alternatives.Where(static schema => schema["type"] is JsonArray).Select(static schema => schema.GetPath()));
    }

    [Fact]
    public void Flags_are_unsigned()
    {
        JsonNode[] flags = [.. FindAll(s_document["components"]!, "Flags")];
        Assert.NotEmpty(flags);
        Assert.All(flags, static schema => Assert.Equal(ulong.MaxValue, (ulong?)schema["maximum"]));
    }

    [Theory]
    [InlineData("put", "/v1/txn", "409", "application/json")]
    [InlineData("get", "/v1/agent/health/service/id/{instance}", "503", "application/json text/plain")]
    [InlineData("get", "/v1/operator/autopilot/health", "429", "application/json")]
    [InlineData("get", "/v1/kv/{key}", "200", "application/json text/plain")]
    [InlineData("get", "/v1/stream/kv/{key}", "200", "text/event-stream")]
    public void A_response_has_a_schema_for_each_media_type(string method, string path, string status, string expected)
    {
        JsonObject content = s_document["paths"]![path]![method]!["responses"]![status]!["content"]!.AsObject();
        Assert.Equal(
            expected.Split(' '), content.Where(static media => media.Value!["schema"] is not null).Select(static media => media.Key));
    }

    private static IEnumerable<JsonNode> FindAll(JsonNode? node, string property) => node switch
    {
        JsonObject members => members.SelectMany(member => member.Key == property ? [member.Value!] : FindAll(member.Value, property)),
        JsonArray items => items.SelectMany(item => FindAll(item, property)),
        _ => [],
    };
}
