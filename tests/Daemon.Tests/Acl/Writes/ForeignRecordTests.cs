using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Agent;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Acl.Writes;

/// <summary>A write that selects another owner's record needs permission on that record.</summary>
public sealed class ForeignRecordTests : IAsyncLifetime
{
    private const string NodeId = "aaaaaaaa-0000-0000-0000-000000000001";

    private const string Team = """
        node "mine" { policy = "write" }
        node "OTHER" { policy = "write" }
        session "mine" { policy = "write" }
        service "web" { policy = "write" }
        service "DB" { policy = "write" }
        """;

    private GuardedAgent _agent = null!;

    public async ValueTask InitializeAsync()
    {
        _agent = await GuardedAgent.StartAsync();
        await _agent.ManageAsync("PUT", "/v1/catalog/register", $$"""
            {"ID":"{{NodeId}}","Node":"other","Address":"10.0.0.1","Service":{"Service":"db"},
            "Checks":[{"CheckID":"serfHealth","Status":"passing"},{"CheckID":"db-alive","ServiceID":"db","Status":"passing"}]}
            """);
        await _agent.ManageAsync("PUT", "/v1/config", """{"Kind":"service-defaults","Name":"db"}""");
    }

    public ValueTask DisposeAsync() => _agent.DisposeAsync();

    [Theory]
    [InlineData("catalog/register", $$"""{"ID":"{{NodeId}}","Node":"mine","Address":"10.0.0.2"}""", "'node:write' on \"other\"")]
    [InlineData("catalog/register", $$"""{"ID":"{{NodeId}}","Node":"aaaaaaaa","SkipNodeUpdate":true}""", "'node:write' on \"aaaaaaaa\"")]
    [InlineData("catalog/deregister", """{"Node":"OTHER"}""", "'node:write' on \"other\"")]
    [InlineData(
        "catalog/register", """{"Node":"other","SkipNodeUpdate":true,"Service":{"Service":"web"},"Check":{"CheckID":"db-alive","ServiceID":"web"}}""",
        "'service:write' on \"db\"")]
    [InlineData(
        "catalog/register", """{"Node":"other","SkipNodeUpdate":true,"Service":{"Service":"web"},"Check":{"CheckID":"serfHealth","ServiceID":"web"}}""",
        "'node:write' on \"other\"")]
    [InlineData("config", """{"Kind":"service-defaults","Name":"DB"}""", "'service:write' on \"db\"")]
    public async Task Denial_names_the_stored_record(string route, string body, string permission)
    {
        Reply reply = await _agent.SendAsync("PUT", "/v1/" + route, body, await _agent.SecretAsync(Team));
        Assert.Equal(403, reply.Status);
        Assert.EndsWith(permission, reply.Header("X-Consul-Denied"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Token_for_both_names_renames_a_node()
    {
        string secret = await _agent.SecretAsync(Team + "\n" + """node "other" { policy = "write" }""");
        Reply reply = await _agent.SendAsync("PUT", "/v1/catalog/register", $$"""{"ID":"{{NodeId}}","Node":"mine","Address":"10.0.0.2"}""", secret);
        Assert.Equal((200, "mine"), (reply.Status, _agent.Server.Store.Current.FindNodeById(NodeId)?.Name));
    }

    [Fact]
    public async Task Service_token_that_repeats_the_node_in_another_case_leaves_it_alone()
    {
        string body = $$$"""{"ID":"{{{NodeId}}}","Node":"Other","Address":"10.0.0.1","Service":{"Service":"web"}}""";
        Assert.Equal(200, (await _agent.SendAsync("PUT", "/v1/catalog/register", body, await _agent.SecretAsync(Team))).Status);
        (Node node, IReadOnlyList<NodeService> services) = _agent.Server.Store.Current.NodeServices("other", null).Value!.Value;
        Assert.Equal(["other", "db", "web"], services.Select(static service => service.Id).Prepend(node.Name));
    }

    [Fact]
    public async Task Check_that_spells_its_node_in_another_case_is_restored()
    {
        await _agent.ManageAsync("PUT", "/v1/catalog/register", """{"Node":"OTHER","SkipNodeUpdate":true,"Check":{"CheckID":"disk"}}""");
        using var snapshot = new MemoryStream();
        _agent.Server.Store.Capture().WriteTo(snapshot, CancellationToken.None);
        snapshot.Position = 0;
        _agent.Server.Store.Restore(snapshot);
        Assert.Equal("OTHER", _agent.Server.Store.Current.NodeCheck("other", "disk")?.Node);
    }

    [Fact]
    public async Task Transaction_cannot_delete_the_session_of_another_node()
    {
        string id = (await _agent.SendAsync("PUT", "/v1/session/create", """{"Node":"other"}""", _agent.Manager)).Json.GetProperty("ID").GetString()!;
        TxnOp delete = new() { Session = new(KvsOp.Delete, new Session { Id = id, Node = "mine" }) };
        RpcResult<TxnResponse> result =
            await _agent.Server.Services.CallAsync(TxnMethods.Apply, new TxnRequest { Ops = [delete], Token = await _agent.SecretAsync(Team) });
        Assert.Equal([new TxnError(0, "Permission denied")], result.Value.Errors!);
    }

    [Theory]
    [InlineData("service", """{"Name":"web","Check":{"CheckID":"serfHealth","TTL":"1m"}}""")]
    [InlineData("service", """{"Name":"web","Connect":{"SidecarService":{"Check":{"CheckID":"SerfHealth","TTL":"1m"}}}}""")]
    [InlineData("service", """{"Name":"web","Check":{"CheckID":"_node_maintenance","TTL":"1m"}}""")]
    [InlineData("service", """{"Name":"web","Check":{"CheckID":"_service_maintenance:db","TTL":"1m"}}""")]
    [InlineData("check", """{"Name":"serfHealth","TTL":"1m"}""")]
    public async Task Agent_rejects_reserved_check_ids(string kind, string body)
    {
        Reply reply = await _agent.SendAsync("PUT", $"/v1/agent/{kind}/register", body, _agent.Manager);
        Assert.Equal(400, reply.Status);
        Assert.Contains("is reserved", reply.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("consul")]
    [InlineData("db")]
    public async Task Local_service_with_the_id_of_another_needs_permission_on_that_service(string id)
    {
        await _agent.ManageAsync("PUT", "/v1/agent/service/register", """{"Name":"db"}""");
        Reply reply = await _agent.SendAsync("PUT", "/v1/agent/service/register", $$"""{"ID":"{{id}}","Name":"web"}""", await _agent.SecretAsync(Team));
        Assert.Equal((403, $"Permission denied: Missing service:write on {id}"), (reply.Status, reply.Body));
    }

    [Fact]
    public async Task Agent_removes_a_check_before_another_service_takes_its_id()
    {
        using var sync = new SyncFixture();
        sync.AddService("blue");
        sync.AddCheck("alive", "blue");
        Assert.Null(await sync.FullAsync());
        sync.Catalog.FailRegister = request =>
            request.Check is { ServiceId: "green" } && sync.Catalog.Checks.ContainsKey("alive") ? RpcErrors.PermissionDenied : null;
        sync.State.RemoveCheck("alive");
        sync.AddService("green");
        sync.AddCheck("alive", "green");
        Assert.Null(await sync.ChangesAsync());
        Assert.Equal("green", sync.Catalog.Check("alive")?.ServiceId);
        Assert.Empty(sync.Warnings);
    }
}
