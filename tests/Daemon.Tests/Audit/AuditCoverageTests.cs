using System.Reflection;
using System.Text.Json;
using Consul.Fast.Daemon.Audit;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Reference;

namespace Consul.Fast.Daemon.Tests.Audit;

/// <summary>Walks all RPC methods and HTTP routes, so that a new write cannot bypass the audit log.</summary>
public sealed class AuditCoverageTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("audit").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Every_write_rpc_is_audited_and_names_its_objects()
    {
        ServiceMethod[] methods =
        [
            .. from type in typeof(KvsMethods).Assembly.GetTypes()
               where type.Namespace == typeof(KvsMethods).Namespace
               from field in type.GetFields(BindingFlags.Public | BindingFlags.Static)
               where field.FieldType.IsAssignableTo(typeof(ServiceMethod))
               select (ServiceMethod)field.GetValue(null)!,
        ];
        Assert.Contains(KvsMethods.Apply, methods);
        ReferencePage.AssertNone(
            methods.Where(static method => IsAudited(method) && Invoke(typeof(AuditObjects), nameof(AuditObjects.Find), method) is null)
                .Select(static method => method.Name),
            "Describe the method in AuditObjects.");
        IEnumerable<ServiceMethod> writes = methods.Where(static method => method.Route == MethodRoute.Write);
        Assert.Equal(["Coordinate.Update"], writes.Where(static method => !IsAudited(method)).Select(static method => method.Name));
    }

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

    /// <summary>Returns the token secrets, session IDs and prepared query IDs that a response discloses.</summary>
    private static IEnumerable<string> FindSecrets(string pattern, ExampleResponse response)
    {
        string field = pattern is "/v1/session/create" or "/v1/query" or "/v1/acl/create" or "/v1/acl/clone/" ? "ID" : "SecretID";
        if (response.Text.StartsWith('{') && JsonElement.Parse(response.Body).TryGetProperty(field, out JsonElement secret))
            yield return secret.GetString()!;
    }

    private static bool IsAudited(ServiceMethod method) => Invoke(typeof(AuditedServices), nameof(AuditedServices.IsAudited), method) is true;

    private static object? Invoke(Type type, string name, ServiceMethod method) =>
        type.GetMethod(name)!.MakeGenericMethod(method.GetType().GenericTypeArguments).Invoke(null, [method]);
}
