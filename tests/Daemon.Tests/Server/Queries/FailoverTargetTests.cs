using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Tests the failover fields of prepared queries that newer Consul versions added.</summary>
public sealed class FailoverTargetTests : IAsyncLifetime
{
    private readonly List<string> _queried = [];
    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(new HttpOptions { ApiVersion = ApiVersion.V121 });
        _server.KnownDatacenters = ["dc1", "dc2", "dc3"];
        _server.Others = request =>
        {
            _queried.Add(request.Datacenter);
            Assert.Null(request.Query.Service.Failover.Targets);
            return RpcResult<PreparedQueryExecuteResponse>.Ok(new PreparedQueryExecuteResponse { Datacenter = request.Datacenter, Nodes = [] });
        };
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Targets_are_returned_as_specified_and_queried_in_order()
    {
        const string Targets = """[{"Peer":"","Datacenter":"${name.suffix}"},{"Peer":"","Datacenter":"dc2"}]""";
        Assert.Equal(200, (await CreateAsync($$"""{"SkipLocalDatacenter":false,"Targets":{{Targets}}}""")).Status);
        JsonElement stored = (await _server.GetAsync("/v1/query")).Json[0].GetProperty("Service").GetProperty("Failover");
        Assert.Equal($$"""{"NearestN":0,"Datacenters":null,"Targets":{{Targets}}}""", stored.GetRawText());
        Assert.Equal(200, (await _server.GetAsync("/v1/query/q-dc3/execute")).Status);
        Assert.Equal(["dc3", "dc2"], _queried);
    }

    [Theory]
    [InlineData("""{"NearestN":1,"Targets":[{"Datacenter":"dc2"}]}""")]
    [InlineData("""{"Datacenters":["dc3"],"Targets":[{"Datacenter":"dc2"}]}""")]
    public async Task Targets_exclude_the_other_lists(string failover) => Assert.Equal(
        "Invalid prepared query: Targets cannot be populated with NearestN or Datacenters", (await CreateAsync(failover)).Body);

    [Fact]
    public async Task Local_instances_can_be_skipped()
    {
        await _server.PutAsync("/v1/catalog/register", """{"Node":"a","Address":"10.0.0.1","Service":{"Service":"web"}}""");
        Assert.Equal(200, (await CreateAsync("""{"SkipLocalDatacenter":true,"Datacenters":["dc2"]}""")).Status);
        JsonElement found = (await _server.GetAsync("/v1/query/q-/execute")).Json;
        Assert.Equal(("dc2", 0), (found.GetProperty("Datacenter").GetString(), found.GetProperty("Nodes").GetArrayLength()));
    }

    private Task<Reply> CreateAsync(string failover) => _server.SendAsync(HttpMethod.Post, "/v1/query", Encoding.UTF8.GetBytes(
        $$"""{"Name":"q-","Template":{"Type":"name_prefix_match"},"Service":{"Service":"web","Failover":{{failover}} } }"""));
}
