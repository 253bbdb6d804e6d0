using System.Text.Json;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Http.Routing;

namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary>Generates <c>http-api.md</c> and <c>openapi.json</c>, and checks that they cover the agent's route table.</summary>
public sealed partial class ApiReferencePageTests
{
    private const string Page = "http-api.md";

    private static readonly ApiDescription s_api = ApiDescription.Instance;

    [Fact]
    public void Page_is_up_to_date() => ReferencePage.Verify(Page, new ApiPage(s_api).Format());

    [Fact]
    public void OpenApi_file_is_up_to_date() => ReferencePage.VerifyFile("openapi.json", new OpenApiFile(s_api).Format());

    [Fact]
    public void OpenApi_file_allows_false_only_where_the_agent_reads_the_value()
    {
        JsonElement document = JsonElement.Parse(new OpenApiFile(s_api).Format());
        IEnumerable<JsonElement> parameters = document.GetProperty("paths").EnumerateObject()
            .SelectMany(static path => path.Value.EnumerateObject())
            .SelectMany(static operation => operation.Value.GetProperty("parameters").EnumerateArray())
            .Concat(document.GetProperty("components").GetProperty("parameters").EnumerateObject().Select(static shared => shared.Value));
        string source = string.Concat(ReferencePage.ReadSources("src/Daemon/Http"));
        ReferencePage.AssertNone(
            from parameter in parameters
            where parameter.TryGetProperty("schema", out JsonElement schema) && schema.GetProperty("type").ToString() == "boolean"
                && !schema.TryGetProperty("enum", out _)
            let name = parameter.GetProperty("name").GetString()
            where !source.Contains($".Get(\"{name}\")", StringComparison.Ordinal)
            select $"\"{name}\" may be false, but the agent does not read its value",
            $"Give it the type \"flag\" in {ApiDescription.Location}.");
    }

    [Fact]
    public async Task Routes_and_descriptions_match()
    {
        await using ExampleAgent agent = await ExampleAgent.StartAsync();
        ILookup<Route?, ApiOperation> described = s_api.Operations.ToLookup(operation => FindRoute(agent.Routes, operation));
        ReferencePage.AssertNone(
            from route in agent.Routes.Routes
            from method in route.DeclaresMethods ? route.Allow.Split(',').Except(["OPTIONS", "HEAD"]) : ["GET"]
            where !described[route].Any(operation => operation.Method == method)
            select $"{method} {route.Pattern} has no description",
            $"Add a block such as \"[GET /v1/path]\" to a file in {ApiDescription.Location}; "
            + "the README in the parent folder explains the format.");
        ReferencePage.AssertNone(
            described[null].Select(static operation => $"{operation} has no route"),
            $"Correct or remove its block in {ApiDescription.Location}.");
    }

    [Fact]
    public void Every_query_parameter_in_the_code_is_documented()
    {
        IEnumerable<ApiField> parameters =
            s_api.Operations.SelectMany(static operation => operation.Query).Concat(s_api.Features.Keys.SelectMany(s_api.GetParameters));

        // Aliases and rejected parameters have no row, but are named in the text.
        string documented = ReferencePage.ReadIntroduction(Page)
            + string.Concat(parameters.Select(static parameter => $"`{parameter.Name}` {parameter.Text}\n"));
        ReferencePage.AssertNone(
            from source in ReferencePage.ReadSources("src/Daemon/Http")
            from match in ParameterRead().Matches(source)
            let name = match.Groups[1].Value
            where !documented.Contains($"`{name}`", StringComparison.Ordinal)
            select $"the query parameter \"{name}\" has no description",
            $"Add a line \"query: NAME TYPE DESCRIPTION\" to its endpoint in {ApiDescription.Location}.");
    }

    [Fact]
    public void Descriptions_are_complete() => ReferencePage.AssertNone(
        s_api.Operations.SelectMany(static operation => FindOmissions(operation).Select(problem => $"{operation}: {problem}")),
        $"Correct the block in {ApiDescription.Location}.");

    private static IEnumerable<string> FindOmissions(ApiOperation operation)
    {
        DataBlock block = operation.Block;
        if (block["permission"].Length == 0) yield return "\"permission\" is missing";
        if (operation.Summary.Length == 0 || s_api.Operations.Count(other => other.Summary == operation.Summary) > 1)
            yield return "\"summary\" is missing or not unique";
        if (operation.ExampleTarget.Contains('{', StringComparison.Ordinal)) yield return "\"example\" is missing";
        foreach ((string shape, string example) in new[] { (block["body"], block["send"]), (block["returns"], block["result"]) })
        {
            if (shape is "text" or "binary" || example.Length == 0) continue;
            foreach (string mismatch in s_api.Types.FindMismatches(Shape.Parse(shape), JsonElement.Parse(example), "example"))
                yield return mismatch;
        }
    }

    /// <summary>Returns null if the path reaches only the catch-all route, or if its route does not allow the method.</summary>
    private static Route? FindRoute(RouteTable routes, ApiOperation operation) =>
        routes.Match(operation.SamplePath) is { } route && (route.Pattern != "/" || operation.Path == "/")
        && (!route.DeclaresMethods || route.Allows(operation.Method)) ? route : null;

    [GeneratedRegex("""[qQ]uery\.(?:Get|GetAll|Has)\("([^"]+)"\)""")]
    private static partial Regex ParameterRead();
}
