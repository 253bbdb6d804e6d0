using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Consul.Fast.Cluster.Tests.OddInput;

/// <summary>An operation of the OpenAPI file.</summary>
/// <param name="Path">Has its parameters in braces.</param>
internal sealed partial record DocumentedRoute(string Method, string Path, IReadOnlyList<QueryParameter> Query)
{
    public static IReadOnlyList<DocumentedRoute> All { get; } = Read();

    /// <summary>Returns the path with a value for each parameter.</summary>
    public string Fill(Func<string, string> getValue) => PathParameter().Replace(Path, match => getValue(match.Groups[1].Value));

    public override string ToString() => $"{Method} {Path}";

    private static DocumentedRoute[] Read()
    {
        JsonNode api = JsonNode.Parse(File.ReadAllText(System.IO.Path.Combine(Checkout.Root(), "docs/reference/openapi.json")))!;
        return
        [
            .. from path in api["paths"]!.AsObject()
               from operation in path.Value!.AsObject()
               select new DocumentedRoute(operation.Key.ToUpperInvariant(), path.Key, ReadQuery(api, operation.Value!)),
        ];
    }

    private static QueryParameter[] ReadQuery(JsonNode api, JsonNode operation) =>
    [
        .. from listed in operation["parameters"]?.AsArray() ?? []
           let parameter = (string?)listed["$ref"] is { } shared ? api["components"]!["parameters"]![shared.Split('/')[^1]]! : listed
           where (string?)parameter["in"] == "query"
           select new QueryParameter($"{parameter["name"]}", $"{parameter["schema"]!["type"]}", (bool?)parameter["required"] == true),
    ];

    [GeneratedRegex(@"\{(\w+)\}")]
    private static partial Regex PathParameter();
}

/// <param name="Type">The type in the parameter's schema.</param>
internal sealed record QueryParameter(string Name, string Type, bool IsRequired);
