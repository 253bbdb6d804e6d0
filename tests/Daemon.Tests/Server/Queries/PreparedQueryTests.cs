using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Tests the routes under <c>/v1/query</c>. Messages, status codes and response formats match Consul's.</summary>
public sealed class PreparedQueryTests : IAsyncLifetime
{
    private const string UnknownId = "adf4238a-882b-9ddc-4a9d-5b6758e4159e";

    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        await RegisterAsync("n1", "web1", "passing", "a", "v1");
        await RegisterAsync("n2", "web2", "warning", "a");
        await RegisterAsync("n3", "web3", "critical", "a");
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Query_is_created_shown_changed_and_deleted()
    {
        Reply created = await PostAsync("""{"Name":"geo","Service":{"Service":"web","Failover":{"NearestN":2,"Datacenters":["dc2"]},"Tags":["a","!b"]},"DNS":{"TTL":"10s"}}""");
        Assert.Equal(200, created.Status);
        string id = created.Json.GetProperty("ID").GetString()!;
        Assert.Equal($$"""{"ID":"{{id}}"}""", created.Body);

        Reply shown = await _server.GetAsync("/v1/query/" + id);
        Assert.Equal(
            $$$"""[{"ID":"{{{id}}}","Name":"geo","Session":"","Token":"","Template":{"Type":"","Regexp":"","RemoveEmptyTags":false},"Service":{"Service":"web","Failover":{"NearestN":2,"Datacenters":["dc2"]},"OnlyPassing":false,"IgnoreCheckIDs":null,"Near":"","Tags":["a","!b"],"NodeMeta":null,"ServiceMeta":null,"Connect":false},"DNS":{"TTL":"10s"},"CreateIndex":{{{shown.Index}}},"ModifyIndex":{{{shown.Index}}}}]""",
            shown.Body);
        Assert.Equal(shown.Body, (await _server.GetAsync("/v1/query")).Body);

        Reply changed = await _server.PutAsync("/v1/query/" + id, """{"ID":"x","Name":"other","Service":{"Service":"db"}}""");
        Assert.Equal((200, ""), (changed.Status, changed.Body));
        JsonElement query = (await _server.GetAsync("/v1/query/" + id)).Json[0];
        Assert.Equal(("other", "db", ""), (Text(query, "Name"), Text(query.GetProperty("Service"), "Service"), Text(query.GetProperty("DNS"), "TTL")));

        Reply deleted = await _server.DeleteAsync("/v1/query/" + id);
        Assert.Equal((200, ""), (deleted.Status, deleted.Body));
        Reply missing = await _server.GetAsync("/v1/query/" + id);
        Assert.Equal((404, "Query not found", "1"), (missing.Status, missing.Body, missing.Header("X-Consul-Index")));
        Assert.Equal("[]", (await _server.GetAsync("/v1/query")).Body);
    }

    [Theory]
    [InlineData("", 400, "Request decode failed: EOF")]
    [InlineData("""{"Bogus":1}""", 400, "Request decode failed: json: unknown field \"Bogus\"")]
    [InlineData("""{"ID":"x","Name":"q","Service":{"Service":"web"}}""", 500, "ID must be empty when creating a new prepared query")]
    [InlineData("""{"Service":{"Service":"web"}}""", 500, "Invalid prepared query: Must be bound to a session")]
    [InlineData("""{"Name":"q"}""", 500, "Invalid prepared query: Must provide a Service name to query")]
    [InlineData("""{"Name":"q","Token":"<hidden>","Service":{"Service":"web"}}""", 500,
        "Invalid prepared query: Bad Token '<hidden>', it looks like a query definition with a redacted token was submitted")]
    [InlineData("""{"Name":"q","Service":{"Service":"web","Failover":{"NearestN":-1}}}""", 500,
        "Invalid prepared query: Bad NearestN '-1', must be >= 0")]
    [InlineData("""{"Name":"q","Service":{"Service":"web"},"DNS":{"TTL":"x"}}""", 500,
        "Invalid prepared query: Bad DNS TTL 'x': time: invalid duration \"x\"")]
    [InlineData("""{"Name":"q","Service":{"Service":"web"},"DNS":{"TTL":"-1ms"}}""", 500,
        "Invalid prepared query: DNS TTL '-1000000', must be >=0")]
    [InlineData("""{"Name":"q","Service":{"Service":"web","NodeMeta":{"a b":"c"}}}""", 500,
        "Invalid prepared query: Couldn't load metadata pair ('a b', 'c'): Key contains invalid characters")]
    [InlineData("""{"Name":"q","Session":"adf4238a-882b-9ddc-4a9d-5b6758e4159e","Service":{"Service":"web"}}""", 500,
        "raft apply failed: invalid session \"adf4238a-882b-9ddc-4a9d-5b6758e4159e\"")]
    [InlineData("""{"Name":"q","Template":{"Type":"bad"},"Service":{"Service":"web"}}""", 500,
        "raft apply failed: failed compiling template: Bad Template.Type 'bad'")]
    [InlineData("""{"Name":"q","Service":{"Service":"web","Failover":{"Targets":[{"Peer":"east"}],"NearestN":1}}}""", 500,
        "Invalid prepared query: Targets cannot be populated with NearestN or Datacenters")]
    public async Task Invalid_definition_is_rejected_with_the_reason(string body, int status, string text)
    {
        Reply reply = await PostAsync(body);
        Assert.Equal((status, text), (reply.Status, reply.Body));
        Assert.Equal("[]", (await _server.GetAsync("/v1/query")).Body);
    }

    [Theory]
    [InlineData("""{"Targets":null}""", "null")]
    [InlineData("""{"Targets":[]}""", "null")]
    [InlineData("""{"Datacenters":["dc2"],"Targets":[{"Datacenter":"dc3"}]}""", """["dc2","dc3"]""")]
    public async Task Failover_targets_from_newer_clients_map_to_datacenters(string failover, string datacenters)
    {
        await CreateAsync($$$"""{"Name":"q","Service":{"Service":"web","Failover":{{{failover}}}}}""");
        Assert.Equal(
            datacenters,
            (await _server.GetAsync("/v1/query")).Json[0].GetProperty("Service").GetProperty("Failover").GetProperty("Datacenters").GetRawText());
    }

    [Theory]
    [InlineData("PUT", "/v1/query/" + UnknownId, "Cannot modify non-existent prepared query: '" + UnknownId + "'")]
    [InlineData("DELETE", "/v1/query/" + UnknownId, "Cannot modify non-existent prepared query: '" + UnknownId + "'")]
    [InlineData("DELETE", "/v1/query/x", "Prepared Query lookup failed: failed prepared query lookup: index error: UUID must be 36 characters")]
    [InlineData("GET", "/v1/query/x", "failed prepared query lookup: index error: UUID must be 36 characters")]
    [InlineData("GET", "/v1/query/web/execute?limit=x", "Bad limit: strconv.Atoi: parsing \"x\": invalid syntax")]
    [InlineData("GET", "/v1/query/web/execute?connect=x", "Error parsing 'connect' value: strconv.ParseBool: parsing \"x\": invalid syntax")]
    public async Task Request_error_is_reported(string method, string target, string text)
    {
        Reply reply = await _server.SendAsync(new HttpMethod(method), target, method == "PUT" ? """{"Name":"q","Service":{"Service":"web"}}"""u8.ToArray() : null);
        Assert.Equal((500, text), (reply.Status, reply.Body));
    }

    [Theory]
    [InlineData("/v1/query/web/execute", "GET")]
    [InlineData("/v1/query/web/explain", "GET")]
    [InlineData("/v1/query/web", "GET,PUT,DELETE")]
    public async Task Allowed_methods_depend_on_the_path_suffix(string target, string methods)
    {
        Reply rejected = await _server.SendAsync(HttpMethod.Post, target, []);
        Assert.Equal((405, "method POST not allowed"), (rejected.Status, rejected.Body));
        Assert.Equal(methods, string.Join(",", rejected.ContentHeaders.Allow));
        Reply options = await _server.SendAsync(HttpMethod.Options, target, null);
        Assert.Equal((200, "{}"), (options.Status, options.Body));
        Assert.Equal("OPTIONS," + methods, string.Join(",", options.ContentHeaders.Allow));
    }

    [Theory]
    [InlineData("{}", "web1 web2")]
    [InlineData("""{"OnlyPassing":true}""", "web1")]
    [InlineData("""{"IgnoreCheckIDs":["c-web3"]}""", "web1 web2 web3")]
    [InlineData("""{"Tags":["A"]}""", "web1 web2")]
    [InlineData("""{"Tags":["a","!V1"]}""", "web2")]
    [InlineData("""{"NodeMeta":{"node":"n1"}}""", "web1")]
    [InlineData("""{"ServiceMeta":{"id":"web2"}}""", "web2")]
    [InlineData("""{"NodeMeta":{"node":"n1"},"ServiceMeta":{"id":"web2"}}""", "")]
    public async Task Only_matching_instances_are_returned(string service, string found)
    {
        string wanted = service == "{}" ? """{"Service":"web"}""" : """{"Service":"web",""" + service[1..];
        await CreateAsync($$$"""{"Name":"q","Service":{{{wanted}}}}""");
        JsonElement response = (await _server.GetAsync("/v1/query/Q/execute")).Json;
        Assert.Equal(found, string.Join(' ', Ids(response).Order(StringComparer.Ordinal)));
        Assert.Equal(("dc1", 0), (Text(response, "Datacenter"), response.GetProperty("Failovers").GetInt32()));
    }

    [Fact]
    public async Task Response_format_matches_Consul()
    {
        await CreateAsync("""{"Name":"q","Service":{"Service":"none"},"DNS":{"TTL":"10s"}}""");
        Reply response = await _server.GetAsync("/v1/query/q/execute");
        Assert.Equal(
            """{"Service":"none","Nodes":[],"DNS":{"TTL":"10s"},"Datacenter":"dc1","Failovers":0,"Index":1,"LastContact":0,"KnownLeader":true,"ConsistencyLevel":"leader","NotModified":false,"Backend":0,"ResultsFilteredByACLs":false}""",
            response.Body);
        Assert.Equal((1UL, "leader"), (response.Index, response.Header("X-Consul-Effective-Consistency")));
        Reply unknown = await _server.GetAsync("/v1/query/nobody/execute");
        Assert.Equal((404, "Query not found"), (unknown.Status, unknown.Body));
    }

    [Fact]
    public async Task Cached_response_is_reused()
    {
        await CreateAsync("""{"Name":"q","Service":{"Service":"web"}}""");
        Reply first = await _server.GetAsync("/v1/query/q/execute?cached");
        Reply second = await _server.GetAsync("/v1/query/q/execute?cached");
        Assert.Equal(("MISS", "HIT"), (first.Header("X-Cache"), second.Header("X-Cache")));
        Assert.Equal(first.Body, second.Body);
    }

    [Theory]
    [InlineData("/v1/query/q/execute?near=n2", "web2")]
    [InlineData("/v1/query/q/execute?near=_agent", "web1")]
    [InlineData("/v1/query/near-ip/execute", "web2")]
    public async Task Instance_on_the_named_node_comes_first(string target, string first)
    {
        await CreateAsync("""{"Name":"q","Service":{"Service":"web"}}""");
        await CreateAsync("""{"Name":"near-ip","Service":{"Service":"web","Near":"_ip"}}""");
        for (int i = 0; i < 10; i++)
        {
            Reply response = await _server.GetAsync(target + (target.Contains('?') ? "&" : "?") + "limit=1", ("X-Forwarded-For", "10.0.0.2, 10.9.9.9"));
            Assert.Equal([first], Ids(response.Json));
        }
    }

    [Fact]
    public async Task Template_matches_names_by_prefix()
    {
        await CreateAsync("""{"Name":"","Template":{"Type":"name_prefix_match"},"Service":{"Service":"${name.full}"}}""");
        await CreateAsync("""{"Name":"find-","Template":{"Type":"name_prefix_match","Regexp":"^find-(.+)-(.+)$"},"Service":{"Service":"${match(1)}","Tags":["${match(2)}"]}}""");
        Assert.Equal(["web1"], Ids((await _server.GetAsync("/v1/query/find-web-v1/execute")).Json));
        Assert.Equal(2, Ids((await _server.GetAsync("/v1/query/web/execute")).Json).Length);
        JsonElement explained = (await _server.GetAsync("/v1/query/find-web-v1/explain")).Json;
        Assert.Equal("web", Text(explained.GetProperty("Query").GetProperty("Service"), "Service"));
        Assert.Equal("leader", Text(explained, "ConsistencyLevel"));
        string id = (await _server.GetAsync("/v1/query")).Json[0].GetProperty("ID").GetString()!;
        Assert.Equal(
            "prepared query templates can only be resolved up by name, not by ID", (await _server.GetAsync($"/v1/query/{id}/execute")).Body);
    }

    [Theory]
    [InlineData("""{"NearestN":3}""", "dc2 dc3 dc4", 3, "dc4")]
    [InlineData("""{"NearestN":1,"Datacenters":["dc9","dc4","dc2"]}""", "dc2 dc4", 2, "dc4")]
    [InlineData("""{"Datacenters":["dc3","dc2"]}""", "dc3 dc2", 2, "dc2")]
    [InlineData("""{"Targets":[{"Datacenter":"dc3"},{"Datacenter":"dc4"}]}""", "dc3 dc4", 2, "dc4")]
    [InlineData("""{"Datacenters":["dc9"]}""", "", 0, "dc1")]
    public async Task Failover_queries_datacenters_until_one_has_instances(
        string failover, string requested, int failovers, string datacenter)
    {
        _server.KnownDatacenters = ["dc1", "dc2", "dc3", "dc4"];
        var seen = new List<string>();
        _server.Others = request =>
        {
            seen.Add(request.Datacenter);
            if (request.Datacenter == "dc3") return RpcResult<PreparedQueryExecuteResponse>.Fail("No path to datacenter");
            return RpcResult<PreparedQueryExecuteResponse>.Ok(new PreparedQueryExecuteResponse
            {
                Service = request.Query.Service.Service,
                Datacenter = request.Datacenter,
                Nodes = request.Datacenter == "dc4" ? [new CheckServiceNode(new Node { Name = "far" }, new NodeService { Id = "far1" }, [])] : [],
            });
        };
        await CreateAsync($$$"""{"Name":"q","Service":{"Service":"gone","Failover":{{{failover}}}}}""");
        JsonElement response = (await _server.GetAsync("/v1/query/q/execute")).Json;
        Assert.Equal(requested, string.Join(' ', seen));
        Assert.Equal((failovers, datacenter), (response.GetProperty("Failovers").GetInt32(), Text(response, "Datacenter")));
        Assert.Equal(datacenter == "dc4" ? ["far1"] : [], Ids(response));
    }

    [Theory]
    [InlineData("dc2", false)]
    [InlineData("dc3", true)]
    public async Task Failover_reports_whether_the_last_datacenter_hid_instances(string hiding, bool isFiltered)
    {
        _server.KnownDatacenters = ["dc1", "dc2", "dc3"];
        _server.Others = request => RpcResult<PreparedQueryExecuteResponse>.Ok(
            new PreparedQueryExecuteResponse { Datacenter = request.Datacenter }, new QueryMeta { FilteredByAcls = request.Datacenter == hiding });
        await CreateAsync("""{"Name":"q","Service":{"Service":"gone","Failover":{"Datacenters":["dc2","dc3"]}}}""");
        Assert.Equal(isFiltered, (await _server.GetAsync("/v1/query/q/execute")).Json.GetProperty("ResultsFilteredByACLs").GetBoolean());
    }

    private static string[] Ids(JsonElement response) =>
        [.. response.GetProperty("Nodes").EnumerateArray().Select(
            static node => node.GetProperty("Service").GetProperty("ID").GetString()!)];

    private static string? Text(JsonElement parent, string name) => parent.GetProperty(name).GetString();

    private Task<Reply> PostAsync(string body) => _server.SendAsync(HttpMethod.Post, "/v1/query", Encoding.UTF8.GetBytes(body));

    private async Task CreateAsync(string body)
    {
        Reply created = await PostAsync(body);
        Assert.True(created.Status == 200, created.Body);
    }

    private async Task RegisterAsync(string node, string id, string status, params string[] tags)
    {
        Reply reply = await _server.PutAsync("/v1/catalog/register", $$$"""
            {"Node":"{{{node}}}","Address":"10.0.0.{{{node[1..]}}}","NodeMeta":{"node":"{{{node}}}"},
             "Service":{"ID":"{{{id}}}","Service":"web","Tags":{{{JsonSerializer.Serialize(tags)}}},"Meta":{"id":"{{{id}}}"}},
             "Check":{"CheckID":"c-{{{id}}}","Name":"c","ServiceID":"{{{id}}}","Status":"{{{status}}}"}}
            """);
        Assert.True(reply.Status == 200, reply.Body);
    }
}
