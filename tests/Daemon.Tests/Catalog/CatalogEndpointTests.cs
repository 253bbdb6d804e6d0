using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Tests.Cache;
using Consul.Fast.Daemon.Tests.Http;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Catalog;

public sealed class CatalogEndpointTests : IAsyncLifetime
{
    private readonly StubCatalog _catalog = new();
    private AgentCache _cache = null!;
    private HttpTestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _cache = Caches.Create(_catalog.Calls);
        var endpoint = new CatalogEndpoint(_catalog.Calls, _cache, new ResponseCacheBudget());
        _server = await HttpTestServer.StartAsync(endpoint.Map, new HttpOptions { Node = new() { Datacenter = "dc1" } });
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _cache.Dispose();
    }

    [Theory]
    [InlineData("/v1/catalog/nodes", "[]")]
    [InlineData("/v1/catalog/services", "{}")]
    [InlineData("/v1/catalog/service/none", "[]")]
    [InlineData("/v1/catalog/node/none", "null")]
    [InlineData("/v1/catalog/node-services/none", "{\"Node\":null,\"Services\":null}")]
    [InlineData("/v1/catalog/datacenters", "[\"dc1\"]")]
    public async Task Empty_catalog_returns_Consuls_empty_responses(string path, string expected)
    {
        RawResponse response = await _server.GetRawAsync(path);
        Assert.Equal((200, expected), (response.Status, response.Body));
        Assert.Equal("application/json", response.Header("Content-Type"));
    }

    [Fact]
    public async Task Reads_carry_metadata_and_the_effective_consistency()
    {
        RawResponse response = await _server.GetRawAsync("/v1/catalog/nodes");
        Assert.Equal("7", response.Header("X-Consul-Index"));
        Assert.Equal("true", response.Header("X-Consul-Knownleader"));
        Assert.Equal("0", response.Header("X-Consul-Lastcontact"));
        Assert.Equal("leader", response.Header("X-Consul-Effective-Consistency"));
        Assert.Equal("blocking-query", response.Header("X-Consul-Query-Backend"));
        Assert.Equal("stale", (await _server.GetRawAsync("/v1/catalog/services?stale")).Header("X-Consul-Effective-Consistency"));
        Assert.Equal("consistent", (await _server.GetRawAsync("/v1/catalog/node/x?consistent")).Header("X-Consul-Effective-Consistency"));
    }

    [Fact]
    public async Task Failed_read_still_has_metadata()
    {
        _catalog.Error = RpcErrors.NoLeader;
        RawResponse response = await _server.GetRawAsync("/v1/catalog/nodes");
        Assert.Equal((500, "No cluster leader"), (response.Status, response.Body));
        Assert.Equal("1", response.Header("X-Consul-Index"));
        Assert.Equal("false", response.Header("X-Consul-Knownleader"));
        Assert.Null(response.Header("X-Consul-Effective-Consistency"));
    }

    [Theory]
    [InlineData("/v1/catalog/service/", "Missing service name")]
    [InlineData("/v1/catalog/node/", "Missing node name")]
    [InlineData("/v1/catalog/node-services/", "Missing node name")]
    [InlineData("/v1/catalog/nodes?stale&consistent", "Cannot specify ?stale with ?consistent, conflicting semantics.")]
    [InlineData("/v1/catalog/nodes?index=x", "Invalid index")]
    [InlineData("/v1/catalog/nodes?wait=x", "Invalid wait time")]
    [InlineData("/v1/catalog/services?ns=x", "Bad request: Invalid query parameter: \"ns\" - Namespaces are a Consul Enterprise feature")]
    public async Task Bad_request_returns_400(string path, string expected)
    {
        RawResponse response = await _server.GetRawAsync(path);
        Assert.Equal((400, expected), (response.Status, response.Body));
        Assert.Null(response.Header("X-Consul-Index"));
    }

    [Fact]
    public async Task Nodes_belong_to_no_namespace()
    {
        Assert.Equal(200, (await _server.GetRawAsync("/v1/catalog/nodes?ns=x")).Status);
        Assert.Equal(200, (await _server.GetRawAsync("/v1/catalog/nodes", "X-Consul-Namespace: x")).Status);
    }

    [Fact]
    public async Task Datacenter_list_is_appended_to_a_consistency_conflict_error()
    {
        RawResponse response = await _server.GetRawAsync("/v1/catalog/datacenters?stale&consistent");
        Assert.Equal(400, response.Status);
        Assert.Equal("Cannot specify ?stale with ?consistent, conflicting semantics.[\"dc1\"]", response.Body);
        Assert.Null(response.Header("X-Consul-Index"));
    }

    [Fact]
    public async Task Parameters_reach_the_catalog()
    {
        await _server.GetRawAsync("/v1/catalog/service/web%2Fapi?tag=A&tag=b&node-meta=k:v:w&node-meta=flag&filter=ServicePort%3D%3D80&wait=10.5s&index=3&dc=dc1&token=t");
        var request = Assert.IsType<ServiceSpecificRequest>(_catalog.LastRequest);
        Assert.Equal("web/api", request.ServiceName);
        Assert.Equal(["A", "b"], request.ServiceTags!);
        Assert.Equal([new("flag", ""), new("k", "v:w")], request.NodeMetaFilters!);
        Assert.Equal("ServicePort==80", request.Filter);
        Assert.Equal(TimeSpan.FromSeconds(10.5), request.MaxQueryTime);
        Assert.Equal((3UL, "dc1", "t"), (request.MinQueryIndex, request.Datacenter, request.Token));
        await _server.GetRawAsync("/v1/catalog/service/web?tag=");
        Assert.Equal([""], ((ServiceSpecificRequest)_catalog.LastRequest!).ServiceTags!);
        await _server.GetRawAsync("/v1/catalog/service/web?cached&near=_agent");
        Assert.Null(((ServiceSpecificRequest)_catalog.LastRequest!).ServiceTags);
    }

    [Fact]
    public async Task Services_are_a_map_in_byte_order()
    {
        _catalog.Services = [new ServiceTags("web", ["a", "b"]), new ServiceTags("Api", [])];
        Assert.Equal("{\"Api\":[],\"web\":[\"a\",\"b\"]}", (await _server.GetRawAsync("/v1/catalog/services")).Body);
    }

    [Fact]
    public async Task Node_shows_its_services_as_a_map_or_as_a_list()
    {
        _catalog.NodeServices = new NodeServiceList(new Node { Name = "n" }, [new NodeService { Id = "b", Service = "x" }, new NodeService { Id = "a", Service = "x" }]);
        string map = (await _server.GetRawAsync("/v1/catalog/node/n")).Body;
        Assert.StartsWith("{\"Node\":{\"ID\":\"\",\"Node\":\"n\",", map);
        Assert.Contains("\"Services\":{\"a\":{\"ID\":\"a\"", map);
        string list = (await _server.GetRawAsync("/v1/catalog/node-services/n")).Body;
        Assert.Contains("\"Services\":[{\"ID\":\"b\"", list);
    }

    [Fact]
    public async Task Cached_response_tracks_row_changes()
    {
        Node node = new() { Name = "n", Address = "10.0.0.1" };
        _catalog.Instances = [new ServiceInstance(node, new NodeService { Id = "a", Service = "web", Port = 1 })];
        string first = (await _server.GetRawAsync("/v1/catalog/service/web")).Body;
        _catalog.Instances = [new ServiceInstance(node, _catalog.Instances[0].Service)];
        Assert.Equal(first, (await _server.GetRawAsync("/v1/catalog/service/web")).Body);
        _catalog.Instances = [new ServiceInstance(node, _catalog.Instances[0].Service with { Port = 2 })];
        string second = (await _server.GetRawAsync("/v1/catalog/service/web")).Body;
        Assert.Contains("\"ServicePort\":2", second);
        Assert.Equal(first.Replace("\"ServicePort\":1", "\"ServicePort\":2", StringComparison.Ordinal), second);
        _catalog.Instances = [];
        Assert.Equal("[]", (await _server.GetRawAsync("/v1/catalog/service/web")).Body);
    }

    [Fact]
    public async Task Pretty_response_is_indented_by_four_spaces()
    {
        _catalog.Services = [new ServiceTags("web", ["a"])];
        Assert.Equal("{\n    \"web\": [\n        \"a\"\n    ]\n}\n", (await _server.GetRawAsync("/v1/catalog/services?pretty")).Body);
    }

    [Fact]
    public async Task Register_reads_all_fields()
    {
        RawResponse response = await _server.SendRawAsync(
            "PUT", "/v1/catalog/register?dc=ignored&token=t",
            """{"node":"n1","ADDRESS":"10.0.0.1","ID":"i","TaggedAddresses":{"lan":"x"},"NodeMeta":{"m":"v"},"Service":{"ID":"s","Service":"web","Port":80},"Check":{"Name":"c1"},"Checks":[{"Name":"c2","Definition":{"Bogus":1,"TTL":"5s"}}],"SkipNodeUpdate":true,"Token":"body","CreateIndex":1} rest""");
        Assert.Equal((200, "true"), (response.Status, response.Body));
        RegisterRequest request = _catalog.Registered!;
        Assert.Equal(("dc1", "n1", "10.0.0.1", "i", "t"), (request.Datacenter, request.Node, request.Address, request.Id, request.Token));
        Assert.Equal(("s", "web", 80), (request.Service!.Id, request.Service.Service, request.Service.Port));
        Assert.Equal("c1", request.Check!.Name);
        Assert.Equal(5_000_000_000, request.Checks![0].Definition.TtlNs);
        Assert.True(request.SkipNodeUpdate);
        Assert.Null(response.Header("X-Consul-Index"));
    }

    [Theory]
    [InlineData("register", "", "Request decode failed: EOF")]
    [InlineData("register", "{\"Node\":", "Request decode failed: unexpected EOF")]
    [InlineData("register", "{\"Nope\":1}", "Request decode failed: json: unknown field \"Nope\"")]
    [InlineData("register", "{\"Service\":{\"Nope\":1}}", "Request decode failed: json: unknown field \"Nope\"")]
    [InlineData("register", "{\"Node\":\"n\",\"Service\":{\"Port\":\"5\"}}", "Request decode failed: json: cannot unmarshal string into Go struct field NodeService.Service.Port of type int")]
    [InlineData("register", "{\"Node\":\"n\",\"Checks\":{}}", "Request decode failed: json: cannot unmarshal object into Go struct field RegisterRequest.Checks of type structs.HealthChecks")]
    [InlineData("register", "{\"Node\":5}", "Request decode failed: json: cannot unmarshal number into Go struct field RegisterRequest.Node of type string")]
    [InlineData("register", "{\"Service\":{\"Namespace\":\"a\"}}", "Request decode failed: json: unknown field \"Namespace\" - Namespaces are a Consul Enterprise feature")]
    [InlineData("register", "{\"namespace\":\"x\"}", "Request decode failed: json: unknown field \"namespace\"")]
    [InlineData("deregister", "{bad}", "Request decode failed: invalid character 'b' looking for beginning of object key string")]
    [InlineData("deregister", "{\"Namespace\":\"x\"}", "Request decode failed: json: unknown field \"Namespace\" - Namespaces are a Consul Enterprise feature")]
    public async Task Bad_body_returns_the_decode_error(string endpoint, string body, string expected)
    {
        RawResponse response = await _server.SendRawAsync("PUT", "/v1/catalog/" + endpoint, body, "Content-Type: application/x-www-form-urlencoded");
        Assert.Equal((400, expected), (response.Status, response.Body));
    }

    [Fact]
    public async Task Deregister_reads_all_fields()
    {
        RawResponse response = await _server.SendRawAsync("PUT", "/v1/catalog/deregister", """{"Datacenter":"dc2","Node":"n","ServiceID":"s","CheckID":"c","Address":"x"}""");
        Assert.Equal((200, "true"), (response.Status, response.Body));
        DeregisterRequest request = _catalog.Deregistered!;
        Assert.Equal(("dc2", "n", "s", "c"), (request.Datacenter, request.Node, request.ServiceId, request.CheckId));
    }

    [Fact]
    public async Task Write_error_is_returned_verbatim()
    {
        _catalog.Error = "failed inserting check: Missing service registration on node \"e1\"";
        RawResponse response = await _server.SendRawAsync("PUT", "/v1/catalog/register", "{}");
        Assert.Equal((500, _catalog.Error), (response.Status, response.Body));
    }

    [Fact]
    public async Task Large_response_is_compressed_on_request()
    {
        _catalog.Instances = [.. Enumerable.Range(0, 50).Select(i => new ServiceInstance(new Node { Name = $"n{i}" }, new NodeService { Id = "web", Service = "web" }))];
        RawResponse plain = await _server.GetRawAsync("/v1/catalog/service/web");
        Assert.Equal(plain.Body.Length.ToString(), plain.Header("Content-Length"));
        RawResponse compressed = await _server.GetRawAsync("/v1/catalog/service/web", "Accept-Encoding: gzip");
        Assert.Equal("gzip", compressed.Header("Content-Encoding"));
        Assert.Equal("7", compressed.Header("X-Consul-Index"));
    }
}
