using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary>Formats the API description as an OpenAPI 3.1 document.</summary>
internal sealed partial class OpenApiFile(ApiDescription api)
{
    private const string Description =
        "The HTTP API of a Consul.Fast agent. The version is that of the Consul API it implements. `x-permissions` lists the ACL "
        + "permissions of an operation, and `x-origin` marks operations that Consul 1.10 does not have. A parameter whose "
        + "only value is `true` takes effect whenever it is present, so omit it instead of sending `false`. Slashes in a `key` or `path` "
        + "parameter need no escaping.";

    private const string PresenceWarning = "Omit it to turn it off: any value, even `false`, turns it on.";

    private const string Head = """
        {
          "openapi": "3.1.0",
          "info": {
            "title": "Consul.Fast HTTP API",
            "license": { "name": "MIT", "identifier": "MIT" }
          },
          "servers": [{ "url": "http://127.0.0.1:8500" }],
          "security": [{ "token": [] }, { "bearer": [] }, {}],
          "tags": [],
          "paths": {},
          "components": {
            "securitySchemes": {
              "token": { "type": "apiKey", "in": "header", "name": "X-Consul-Token" },
              "bearer": { "type": "http", "scheme": "bearer" }
            },
            "responses": {
              "Error": {
                "description": "The request failed; the body names the cause.",
                "content": { "text/plain": { "schema": { "type": "string" } } }
              }
            }
          }
        }
        """;

    /// <summary>The flags whose value the agent reads. For all others, only their presence counts.</summary>
    private static readonly string[] s_flagsWithValue = ["passing", "replace-existing-checks"];

    private static readonly JsonSerializerOptions s_indented =
        new() { WriteIndented = true, NewLine = "\n", Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static string Indent(string json) => JsonNode.Parse(json)!.ToJsonString(s_indented);

    public string Format()
    {
        JsonNode document = JsonNode.Parse(Head)!;
        document["info"]!["version"] = ApiVersion.V110.Release;
        document["info"]!["description"] = Description;
        foreach (ApiGroup group in api.Groups)
        {
            document["tags"]!.AsArray().Add(Describe(new JsonObject { ["name"] = group.Title }, group.Text));
            foreach (ApiOperation operation in group.Operations)
            {
                JsonNode path = document["paths"]![operation.Path] ??= new JsonObject();
                path[operation.Method.ToLowerInvariant()] = CreateOperation(group, operation);
            }
        }

        document["components"]!["parameters"] =
            CreateObject(api.Features.Keys.SelectMany(api.GetParameters).Select(static field => (field.Name, CreateParameter(field))));
        document["components"]!["schemas"] = CreateObject(api.GetUsedTypes().Select(static type => (type.Name, CreateSchema(type))));
        return document.ToJsonString(s_indented) + "\n";
    }

    private JsonObject CreateOperation(ApiGroup group, ApiOperation operation)
    {
        DataBlock block = operation.Block;
        var result = new JsonObject
        {
            ["tags"] = new JsonArray(group.Title),
            ["operationId"] = CreateId(operation.Summary),
            ["summary"] = operation.Summary,
        };
        Describe(result, $"{operation.OriginText} {block["text"]}\n\nPermission: {operation.PermissionText}".Trim());
        result["x-permissions"] = new JsonArray([.. operation.Permissions.Select(static name => (JsonNode)name)]);
        if (block["origin"].Length > 0) result["x-origin"] = block["origin"];
        result["parameters"] = new JsonArray(
        [
            .. operation.PathParameters.Select(CreatePathParameter),
            .. operation.Query.Select(CreateParameter),
            .. operation.Features.SelectMany(api.GetParameters).Select(static field => CreateReference("parameters", field.Name)),
        ]);
        if (block["body"].Length > 0) result["requestBody"] = new JsonObject { ["content"] = CreateContent(block["body"], block["send"]) };

        var success = new JsonObject { ["description"] = "Success." };
        if (block["returns"].Length > 0) success["content"] = CreateResponseContent(operation, block["result"]);
        var responses = new JsonObject { [operation.SuccessStatus.ToString(CultureInfo.InvariantCulture)] = success };
        foreach ((string code, string text) in operation.Statuses) Describe((responses[code] ??= new JsonObject()).AsObject(), text);
        foreach (string code in block.GetWords("same-body")) responses[code]!["content"] = CreateResponseContent(operation, example: "");
        responses["default"] = CreateReference("responses", "Error");
        result["responses"] = responses;
        return result;
    }

    /// <summary>Turns a summary such as "Read a key" into <c>readKey</c>.</summary>
    private static string CreateId(string summary) => string.Concat(
        Word().Matches(summary.ToLowerInvariant().Replace("'s", "", StringComparison.Ordinal)).Select(static match => match.Value)
            .Where(static word => word is not ("a" or "an" or "the"))
            .Select(static (word, index) => index == 0 ? word : char.ToUpperInvariant(word[0]) + word[1..]));

    private JsonObject CreatePathParameter(string name) => Describe(
        new JsonObject { ["name"] = name, ["in"] = "path", ["required"] = true, ["schema"] = CreateSchema("string") },
        api.PathParameters[name]);

    private static JsonObject CreateParameter(ApiField field)
    {
        var result = new JsonObject { ["name"] = field.Name, ["in"] = "query" };
        if (field.IsRequired) result["required"] = true;
        if (field.Shape == "flag") result["allowEmptyValue"] = true;
        result["schema"] = Shape.Parse(field.Shape) switch
        {
            Shape.ArrayOf array => new JsonObject { ["type"] = "array", ["items"] = CreateSchema(array.Item) },
            Shape.Primitive { Name: "duration" } => CreateSchema("string"),
            var shape => CreateSchema(shape),
        };
        if (field.Shape != "flag" || s_flagsWithValue.Contains(field.Name)) return Describe(result, field.Text);

        // Some generators ignore a boolean's enum, so the description says it too.
        result["schema"]!["enum"] = new JsonArray(true);
        return Describe(result, $"{field.Text} {PresenceWarning}");
    }

    private static JsonObject CreateResponseContent(ApiOperation operation, string example)
    {
        var content = new JsonObject { [operation.MediaType] = CreateMedia(operation.Block["returns"], example) };
        foreach (string other in operation.Block.GetWords("other-media")) content[other] = CreateMedia("text", example: "");
        return content;
    }

    private static JsonObject CreateContent(string shape, string example) =>
        new() { [ApiOperation.GetDefaultMediaType(shape)] = CreateMedia(shape, example) };

    private static JsonObject CreateMedia(string shape, string example)
    {
        if (shape == "binary") return [];
        if (shape == "text") return new JsonObject { ["schema"] = CreateSchema("string") };
        var media = new JsonObject { ["schema"] = CreateSchema(shape) };
        if (example.Length > 0) media["example"] = JsonNode.Parse(example);
        return media;
    }

    private static JsonObject CreateSchema(ApiType type) => Describe(
        type.Alias.Length > 0 ? CreateSchema(type.Alias) : new JsonObject
        {
            ["type"] = "object",
            ["properties"] =
                CreateObject(type.Fields.Select(static field => (field.Name, Describe(CreateSchema(field.Shape), field.Text)))),
        },
        type.Text);

    private static JsonObject CreateSchema(string shape) => CreateSchema(Shape.Parse(shape));

    private static JsonObject CreateSchema(Shape shape) => shape switch
    {
        Shape.Named named => CreateReference("schemas", named.Name),
        Shape.Optional optional => CreateAnyOf([CreateSchema(optional.Value), new JsonObject { ["type"] = "null" }]),
        Shape.Union union => CreateAnyOf(union.Cases.Select(CreateSchema)),
        Shape.ArrayOf array => new() { ["type"] = new JsonArray("array", "null"), ["items"] = CreateSchema(array.Item) },
        Shape.MapOf map => new() { ["type"] = new JsonArray("object", "null"), ["additionalProperties"] = CreateSchema(map.Value) },
        Shape.Primitive { Name: "string" or "number" or "boolean" } primitive => new() { ["type"] = primitive.Name },
        Shape.Primitive { Name: "integer" } => new() { ["type"] = "integer", ["format"] = "int64" },
        Shape.Primitive { Name: "unsigned" } =>
            new() { ["type"] = "integer", ["format"] = "uint64", ["minimum"] = 0, ["maximum"] = ulong.MaxValue },
        Shape.Primitive { Name: "flag" } => new() { ["type"] = "boolean" },
        Shape.Primitive { Name: "time" } => new() { ["type"] = "string", ["format"] = "date-time" },
        Shape.Primitive { Name: "duration" } => new() { ["type"] = new JsonArray("string", "integer") },
        Shape.Primitive { Name: "base64" } => new() { ["type"] = new JsonArray("string", "null"), ["contentEncoding"] = "base64" },
        Shape.Primitive { Name: "object" } => new() { ["type"] = new JsonArray("object", "null") },
        Shape.Primitive { Name: "any" } => [],
        _ => throw new InvalidDataException($"unknown type: {shape}"),
    };

    /// <summary>Gives each alternative a single type, because some tools crash on a list of types inside <c>anyOf</c>.</summary>
    private static JsonObject CreateAnyOf(IEnumerable<JsonObject> alternatives) =>
        new() { ["anyOf"] = new JsonArray([.. alternatives.SelectMany(SplitByType).DistinctBy(static schema => schema.ToJsonString())]) };

    private static IEnumerable<JsonNode> SplitByType(JsonObject schema) => schema["type"] is not JsonArray types ? [schema]
        : types.Select(type =>
        {
            JsonNode single = (string?)type == "null" ? new JsonObject() : schema.DeepClone();
            single["type"] = (string?)type;
            return single;
        });

    private static JsonObject CreateReference(string kind, string name) => new() { ["$ref"] = $"#/components/{kind}/{name}" };

    private static JsonObject CreateObject(IEnumerable<(string Name, JsonObject Value)> properties) =>
        new(properties.Select(static property => KeyValuePair.Create(property.Name, (JsonNode?)property.Value)));

    /// <summary>Adds a description without its links, which are relative to the Markdown page.</summary>
    private static JsonObject Describe(JsonObject target, string markdown)
    {
        if (markdown.Length > 0) target["description"] = MarkdownLink().Replace(markdown, "$1");
        return target;
    }

    [GeneratedRegex("[a-z0-9]+")]
    private static partial Regex Word();

    [GeneratedRegex(@"\[([^\]]+)\]\([^)]+\)")]
    private static partial Regex MarkdownLink();
}
