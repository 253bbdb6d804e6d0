using System.Text.Json;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Tests.Reference;

namespace Consul.Fast.Daemon.Tests.Audit;

/// <summary>Walks all HTTP routes, so that a new write cannot bypass the audit log.</summary>
public sealed class AuditCoverageTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("audit").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Every_write_route_is_logged_without_secrets()
    {
        var expected = new List<(string Operation, int Status)>();
        var secrets = new HashSet<string> { ExampleAgent.ManagementToken };
        string sink = $$"""-hcl=audit { enabled = true sink "file" { path = "{{_folder}}/" } }""";
        await using (ExampleAgent agent = await ExampleAgent.StartAsync(sink))
        {
            using var runner = new ExampleRunner(agent);
            await runner.SetUpAsync();
            foreach (ApiOperation operation in ApiDescription.Instance.Operations.Where(static each => each.Block["verify"] != "nothing"))
            {
                var route = agent.Routes.Match(operation.SamplePath)!;
                if (!HttpAudit.Covers(operation.Method, route)) continue;
                await runner.PrepareAsync(operation);
                ExampleResponse response = await runner.SendAsync(operation, operation.Block["verify"] == "denial" ? [] : operation.Permissions);
                expected.Add(($"{operation.Method} {route.Pattern}", response.Status));
                secrets.UnionWith(FindSecrets(route.Pattern, response));
            }
        }

        string text = File.ReadAllText(Assert.Single(Directory.GetFiles(_folder)));
        JsonElement[] events = [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => JsonElement.Parse(line))];
        Assert.True(expected.Count > 50 && secrets.Count > 5, $"only {expected.Count} routes and {secrets.Count} secrets");
        Assert.All(secrets, secret => Assert.DoesNotContain(secret, text, StringComparison.Ordinal));
        Assert.All(expected, request => Assert.Contains(events, each =>
            each.GetProperty("operation").GetString() == request.Operation && each.GetProperty("status").GetInt32() == request.Status));
        IEnumerable<string?> unnamed = events
            .Where(static each => each.GetProperty("outcome").GetString() == "success" && each.GetProperty("objects").GetArrayLength() == 0)
            .Select(static each => each.GetProperty("operation").GetString());
        Assert.Empty(unnamed.Except(["PUT /v1/agent/maintenance", "PUT /v1/agent/reload", "PUT /v1/coordinate/update"]));
    }

    /// <summary>Returns the token secrets, peering tokens, session IDs and prepared query IDs that a response discloses.</summary>
    private static IEnumerable<string> FindSecrets(string pattern, ExampleResponse response)
    {
        string field = pattern is "/v1/session/create" or "/v1/query" or "/v1/acl/create" or "/v1/acl/clone/" ? "ID" : "SecretID";
        if (response.Text.StartsWith('{') && JsonElement.Parse(response.Body).TryGetProperty(field, out JsonElement secret))
            yield return secret.GetString()!;
        if (pattern != "/v1/peering/token") yield break;
        JsonElement token = JsonElement.Parse(response.Body).GetProperty("PeeringToken");
        yield return token.GetString()!;
        yield return JsonElement.Parse(token.GetBytesFromBase64()).GetProperty("EstablishmentSecret").GetString()!;
    }
}
