using System.Text.Json;

namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary>Runs the examples of the HTTP API reference, and checks the documented permissions, features and response types.</summary>
public sealed class ApiExampleTests
{
    private static readonly ApiDescription s_api = ApiDescription.Instance;

    [Fact]
    public async Task Examples_behave_as_documented()
    {
        await using ExampleAgent agent = await ExampleAgent.StartAsync();
        using var runner = new ExampleRunner(agent);
        await runner.SetUpAsync();
        var problems = new List<string>();
        foreach (ApiOperation operation in s_api.Operations.Where(static operation => operation.Block["verify"] != "nothing"))
        {
            await foreach (string problem in CheckAsync(runner, operation)) problems.Add($"{operation}: {problem}");
        }

        ReferencePage.AssertNone(problems, $"Correct the description in {ReferencePage.DataFolder}; its README explains the format.");
    }

    private static async IAsyncEnumerable<string> CheckAsync(ExampleRunner runner, ApiOperation operation)
    {
        await runner.PrepareAsync(operation);

        // The denied requests come first, because the permitted request may delete the object.
        var weaker = new List<(string Permission, ExampleResponse Response)>();
        foreach (string permission in operation.Permissions)
            weaker.Add((permission, await runner.SendAsync(operation, Weaken(operation.Permissions, permission))));
        ExampleResponse? permitted = operation.Block["verify"] == "denial"
            ? null : await runner.SendAsync(operation, operation.Permissions);
        foreach ((string permission, ExampleResponse response) in weaker)
        {
            bool isFiltered = operation.IsFiltered && response.Body.Length < permitted?.Body.Length;
            if (response.Status != operation.DenialStatus && !isFiltered)
                yield return $"{permission} is not required: {response}";
        }

        if (permitted is null) yield break;
        if (permitted.Status != operation.SuccessStatus)
        {
            yield return $"the example fails with the documented permissions: {permitted}";
            yield break;
        }

        foreach (string problem in CheckBody(operation.Block["returns"], permitted)) yield return problem;
        if (permitted.Body.Length > 0 && operation.MediaType != "*/*" && permitted.MediaType != operation.MediaType)
            yield return $"the content type is {permitted.MediaType}, not {operation.MediaType}";
        if (operation.Method != "GET" || operation.SuccessStatus != 200) yield break;
        await foreach (string problem in CheckFeaturesAsync(runner, operation, permitted)) yield return problem;
    }

    /// <summary>Lowers one write permission to read, or removes one read permission.</summary>
    private static IEnumerable<string> Weaken(string[] permissions, string target) => permissions
        .Where(permission => permission != target || permission.EndsWith(":write", StringComparison.Ordinal))
        .Select(permission => permission == target ? permission.Replace(":write", ":read", StringComparison.Ordinal) : permission);

    private static IEnumerable<string> CheckBody(string shape, ExampleResponse response) => shape switch
    {
        "text" or "binary" => [],
        "" => response.Body.Length == 0 ? [] : [$"the response has an undocumented body: {response}"],
        _ => s_api.Types.FindMismatches(Shape.Parse(shape), JsonElement.Parse(response.Body), "response"),
    };

    private static async IAsyncEnumerable<string> CheckFeaturesAsync(
        ExampleRunner runner, ApiOperation operation, ExampleResponse permitted)
    {
        string[] features = operation.Features;
        if (features.Contains("blocking") && !permitted.Headers.Contains("X-Consul-Index")) yield return "blocking needs X-Consul-Index";
        if (features.Contains("consistency") && (await SendAsync("stale&consistent")).Status != 400) yield return "consistency is ignored";

        // Some endpoints always use the cache.
        bool isCached = !permitted.Headers.Contains("X-Cache") && (await SendAsync("cached")).Headers.Contains("X-Cache");
        if (isCached != features.Contains("cached")) yield return $"\"supports\" must {(isCached ? "" : "not ")}list cached";
        bool isFiltered = (await SendAsync("filter=(")).Status != 200;
        if (isFiltered != features.Contains("filter")) yield return $"\"supports\" must {(isFiltered ? "" : "not ")}list filter";
        bool isForwarded = (await SendAsync("dc=unknown")).Status != 200;
        if (isForwarded != features.Contains("dc")) yield return $"\"supports\" must {(isForwarded ? "" : "not ")}list dc";

        Task<ExampleResponse> SendAsync(string query) => runner.SendAsync(operation, operation.Permissions, query);
    }
}
