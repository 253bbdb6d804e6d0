using System.Buffers;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Tests the order of a prepared query's instances, whether the server or its caller shuffles them.</summary>
public sealed class PreparedQueryOrderTests : IAsyncLifetime
{
    /// <summary>Enough executions that each of six orders appears, except with a probability below 10^-15.</summary>
    private const int Rounds = 200;

    private const string Execute = "/v1/query/q/execute";

    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        foreach (string node in new[] { "a", "b", "c" }) await RegisterAsync(node);
        var query = new PreparedQuery { Name = "q", Service = new() { Service = "web" } };
        var create = new PreparedQueryRequest { Op = PreparedQueryRequest.Create, Query = query };
        Assert.Null((await _server.Services.CallAsync(PreparedQueryMethods.Apply, create)).Error);
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData("", "abc acb bac bca cab cba")]
    [InlineData("?pretty", "abc acb bac bca cab cba")]
    [InlineData("?limit=3", "abc acb bac bca cab cba")]
    [InlineData("?limit=1", "a b c")]
    [InlineData("?near=b", "bac bca")]
    [InlineData("?near=b&limit=2", "ba bc")]
    public async Task Every_response_is_shuffled(string parameters, string orders) => Assert.Equal(orders, await OrdersAsync(parameters));

    [Fact]
    public async Task Only_equally_distant_instances_are_shuffled()
    {
        await RegisterAsync("d");
        await RegisterAsync("e");
        foreach ((string node, int x) in new[] { ("e", 0), ("d", 1), ("c", 1), ("b", 2) })
        {
            string report = $$$"""{"Node":"{{{node}}}","Coord":{"Vec":[{{{x}}},0,0,0,0,0,0,0],"Error":1.5,"Height":0.00001}}""";
            Assert.Equal(200, (await _server.PutAsync("/v1/coordinate/update", report)).Status);
        }

        await _server.Coordinates.FlushAsync();
        Assert.Equal("ecdba edcba", await OrdersAsync("?near=e"));
        Assert.Equal("ec ed", await OrdersAsync("?near=e&limit=2"));
    }

    [Fact]
    public async Task Server_shuffles_unless_the_caller_offers_to()
    {
        var orders = new HashSet<string>();
        for (int i = 0; i < Rounds; i++)
        {
            PreparedQueryExecuteResponse shuffled = await CallAsync(callerShuffles: false), stable = await CallAsync(callerShuffles: true);
            orders.Add(string.Concat(shuffled.Nodes!.Select(static row => row.Node.Name)));
            Assert.Null(shuffled.TieGroupEnds);
            Assert.Equal("abc", string.Concat(stable.Nodes!.Select(static row => row.Node.Name)));
            Assert.Equal([3], stable.TieGroupEnds!);
        }

        Assert.Equal(6, orders.Count);
    }

    [Fact]
    public async Task Cached_rows_have_the_same_bytes_and_follow_changes()
    {
        foreach (int port in new[] { 1, 2 })
        {
            await RegisterAsync("b", port);
            // Rows that are new to the agent are encoded directly.
            string direct = (await _server.GetAsync(Execute + "?near=b")).Json.GetProperty("Nodes")[0].GetRawText();
            Assert.Contains($"\"Port\":{port},", direct, StringComparison.Ordinal);
            for (int i = 0; i < 3; i++)
                Assert.Equal(direct, (await _server.GetAsync(Execute + "?near=b")).Json.GetProperty("Nodes")[0].GetRawText());
        }
    }

    [Fact]
    public async Task Cached_rows_are_filtered_for_each_token()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        foreach (string node in new[] { "a", "b" })
            Assert.Equal(200, (await agent.SendAsync("PUT", "/v1/catalog/register", Registration(node, 1), agent.Manager)).Status);
        Assert.Equal(200, (await agent.SendAsync("POST", "/v1/query", """{"Name":"q","Service":{"Service":"web"}}""", agent.Manager)).Status);
        string narrow = await agent.SecretAsync("""service "web" { policy = "read" } node "b" { policy = "read" }""");
        for (int i = 0; i < 2; i++)
        {
            Assert.Equal("ab", Order(await agent.SendAsync("GET", Execute + "?near=a", null, agent.Manager)));
            Assert.Equal("b", Order(await agent.SendAsync("GET", Execute + "?near=a", null, narrow)));
            Assert.Equal("", Order(await agent.SendAsync("GET", Execute + "?near=a", null, await agent.SecretAsync(""))));
        }
    }

    private static string Order(Reply reply) => string.Concat(reply.Json.GetProperty("Nodes").EnumerateArray()
        .Select(static row => row.GetProperty("Node").GetProperty("Node").GetString()));

    private static string Registration(string node, int port) =>
        $$$"""{"Node":"{{{node}}}","Address":"10.0.0.1","NodeMeta":{"text":"<é>"},"Service":{"Service":"web","Port":{{{port}}}}}""";

    private async Task RegisterAsync(string node, int port = 80) =>
        Assert.Equal(200, (await _server.PutAsync("/v1/catalog/register", Registration(node, port))).Status);

    /// <summary>Executes the query, and passes the reply through its wire encoding.</summary>
    private async Task<PreparedQueryExecuteResponse> CallAsync(bool callerShuffles)
    {
        var request = new PreparedQueryExecuteRequest { QueryIdOrName = "q", CallerShuffles = callerShuffles };
        RpcResult<PreparedQueryExecuteResponse> result = await _server.Services.CallAsync(PreparedQueryMethods.Execute, request);
        var bytes = new ArrayBufferWriter<byte>();
        PreparedQueryMethods.Execute.WriteReply(new MsgPackWriter(bytes), result);
        var reader = new MsgPackReader(bytes.WrittenSpan);
        return PreparedQueryMethods.Execute.ReadReply(ref reader).Value;
    }

    private async Task<string> OrdersAsync(string parameters)
    {
        var orders = new SortedSet<string>(StringComparer.Ordinal);
        for (int i = 0; i < Rounds; i++) orders.Add(Order(await _server.GetAsync(Execute + parameters)));
        return string.Join(' ', orders);
    }
}
