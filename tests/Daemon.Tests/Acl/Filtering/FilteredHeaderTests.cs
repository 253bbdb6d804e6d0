using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>A response says that ACLs hid results, unless its token is the anonymous one.</summary>
public sealed class FilteredHeaderTests : IAsyncLifetime
{
    private const string Header = "X-Consul-Results-Filtered-By-ACLs", Field = "ResultsFilteredByACLs";

    private static readonly string[] s_routes =
    [
        "/v1/kv/foo?recurse", "/v1/kv/foo?keys", "/v1/internal/ui/keys?prefix=foo/",
        "/v1/catalog/nodes", "/v1/catalog/services", "/v1/catalog/service/web", "/v1/catalog/node/n1", "/v1/catalog/node-services/n1",
        "/v1/health/node/n1", "/v1/health/checks/web", "/v1/health/state/any", "/v1/health/service/web", "/v1/coordinate/nodes",
        "/v1/session/list", "/v1/session/node/n1", "/v1/query", "/v1/query/filtered/execute", "/v1/query/filtered/execute?cached",
        "/v1/config/service-defaults", "/v1/connect/intentions",
        "/v1/internal/ui/nodes", "/v1/internal/ui/nodes?summary", "/v1/internal/ui/services",
        "/v1/event/list", "/v1/event/list?name=deploy", "/v1/agent/check-runs",
        "/v1/agent/services", "/v1/agent/checks", "/v1/agent/members",
    ];

    private GuardedAgent _agent = null!;
    private string _narrow = "";

    public async ValueTask InitializeAsync()
    {
        _agent = await GuardedAgent.StartAsync();
        await new MatrixRequests(_agent).FillAsync();
        await _agent.SecretAsync("", static token => token with { AccessorId = AclToken.AnonymousId, SecretId = AclToken.AnonymousSecret });
        await _agent.ManageAsync("POST", "/v1/query", """{"Name":"filtered","Service":{"Service":"web"}}""");
        await _agent.ManageAsync("PUT", "/v1/catalog/register", """{"Node":"n3","Address":"10.0.0.3","Service":{"Service":"web"}}""");
        _narrow = await _agent.SecretAsync(Grant.Rules("key=other:read"));
    }

    public async ValueTask DisposeAsync() => await _agent.DisposeAsync();

    [Fact]
    public async Task Every_filtered_route_has_the_header_only_for_a_token_that_lacks_permissions()
    {
        Reply session = await _agent.SendAsync("PUT", "/v1/session/create", """{"Node":"n1","NodeChecks":[]}""", _agent.Manager);
        List<string> wrong = [];
        foreach (string route in s_routes.Append($"/v1/session/info/{session.Json.GetProperty("ID")}"))
        {
            foreach (string? secret in (string?[])[_narrow, _agent.Manager, null, AclToken.AnonymousSecret])
            {
                Reply reply = await _agent.SendAsync("GET", route, null, secret);
                if (reply.Header(Header) != (secret == _narrow ? "true" : null)) wrong.Add($"{route} with {secret}: {reply.Status}");
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Theory]
    [InlineData("/v1/session/info/0a0a0a0a-0000-0000-0000-000000000001")]
    [InlineData("/v1/event/list?name=other")]
    public async Task Empty_result_without_hidden_rows_has_no_header(string route)
    {
        Reply reply = await _agent.SendAsync("GET", route, null, _narrow);
        Assert.Equal((200, null), (reply.Status, reply.Header(Header)));
    }

    [Theory]
    [InlineData("GET", "/v1/query/filtered/execute", null)]
    [InlineData("PUT", "/v1/txn", """[{"KV":{"Verb":"get-tree","Key":"foo/"}}]""")]
    public async Task Body_with_query_metadata_agrees_with_the_header(string method, string route, string? body)
    {
        foreach (string? secret in (string?[])[_narrow, _agent.Manager, null])
            AssertFiltered(secret == _narrow, await _agent.SendAsync(method, route, body, secret));
    }

    [Fact]
    public async Task Prepared_query_reports_what_its_own_token_may_not_read()
    {
        await _agent.ManageAsync("POST", "/v1/query", $$$"""{"Name":"narrow","Token":"{{{_narrow}}}","Service":{"Service":"web"}}""");
        await _agent.ManageAsync("POST", "/v1/query", $$$"""{"Name":"wide","Token":"{{{_agent.Manager}}}","Service":{"Service":"web"}}""");
        AssertFiltered(true, await _agent.SendAsync("GET", "/v1/query/narrow/execute", null, _agent.Manager));
        AssertFiltered(false, await _agent.SendAsync("GET", "/v1/query/wide/execute", null, _narrow));
    }

    private static void AssertFiltered(bool expected, Reply reply) =>
        Assert.Equal((expected, expected ? "true" : null), (reply.Json.GetProperty(Field).GetBoolean(), reply.Header(Header)));
}
