using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Dns;
using Consul.Fast.Daemon.Dns.Answers;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Client;
using Consul.Fast.Daemon.Tests.Server.Forwarding;
using Consul.Fast.Net.Metrics;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Dns.Answers;

/// <summary>Tests a client agent's lookups, which are conditional reads from a server with ACLs.</summary>
public sealed class ClientLookupTests : IAsyncLifetime
{
    private const string Services = """service_prefix "" { policy = "read" } """;

    private readonly ReplyWriter _writer = new(1);
    private GuardedAgent _leader = null!;
    private TestPort _port = null!;
    private ConditionalClient _client = null!;
    private Responder _responder = null!;
    private string _token = "";

    public async ValueTask InitializeAsync()
    {
        _leader = await GuardedAgent.StartAsync();
        _port = TestPort.Open(_leader.Server);
        _client = await ConditionalClient.StartAsync(_port.Address);
        _token = _leader.Manager;
        var catalog = new CatalogReader(_client.Services, null, () => _token, NoMetrics.Instance, NullLogger.Instance);
        _responder = new Responder(new AgentConfig(), catalog, static _ => 0, TimeProvider.System, NoMetrics.Instance, NullLogger.Instance);
        await RegisterAsync("a", 1);
        await RegisterAsync("b", 2);
        await _leader.ManageAsync("POST", "/v1/query", """{"Name":"q","Service":{"Service":"web"}}""");
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _port.DisposeAsync();
        await _leader.DisposeAsync();
    }

    [Theory]
    [InlineData("web.service.consul", "1 2", "2 3")]
    [InlineData("q.query.consul", "1 2", "2 3")]
    [InlineData("a.node.consul", "1", "3")]
    public async Task Lookup_follows_changed_rows(string name, string before, string after)
    {
        await HoldAsync(name, before);
        await RegisterAsync("a", 3);
        await HoldAsync(name, after);
        foreach (string node in new[] { "a", "b" }) await _leader.ManageAsync("PUT", "/v1/catalog/deregister", $$"""{"Node":"{{node}}"}""");
        Assert.Equal("NXDOMAIN", await QueryAsync(name));
    }

    [Theory]
    [InlineData("web.service.consul", "1 2", "2")]
    [InlineData("q.query.consul", "1 2", "2")]
    [InlineData("a.node.consul", "1", "NXDOMAIN")]
    public async Task Lookup_follows_the_token(string name, string all, string visible)
    {
        await HoldAsync(name, all);
        _token = await _leader.SecretAsync(Services + """node "b" { policy = "read" }""");
        Assert.Equal(visible, await QueryAsync(name));
        _token = Guid.NewGuid().ToString();
        Assert.Equal("SERVFAIL", await QueryAsync(name));
        _token = _leader.Manager;
        Assert.Equal(all, await QueryAsync(name));
    }

    [Fact]
    public async Task Held_rows_of_a_prepared_query_are_still_shuffled()
    {
        await HoldAsync("q.query.consul", "1 2");
        var first = new HashSet<char>();
        for (int i = 0; i < 64; i++) first.Add((await ResolveAsync("q.query.consul")).Answers[0][^1]);
        Assert.Equal("12", string.Concat(first.Order()));
        Assert.True(_client.WasUnchanged);
    }

    [Fact]
    public async Task Changed_definition_of_a_prepared_query_applies_to_held_rows()
    {
        await HoldAsync("q.query.consul", "1 2");
        string id = _leader.Server.Store.Current.PreparedQueries(null).Value[0].Id;
        await _leader.ManageAsync("PUT", "/v1/query/" + id, """{"Name":"q","Service":{"Service":"web","Near":"b"},"DNS":{"TTL":"9s"}}""");
        for (int i = 0; i < 10; i++)
        {
            Assert.Equal(
                ["q.query.consul. 9 IN A 10.0.0.2", "q.query.consul. 9 IN A 10.0.0.1"], (await ResolveAsync("q.query.consul")).Answers);
        }
    }

    [Fact]
    public async Task Held_node_follows_its_services()
    {
        await HoldAsync("a.node.consul", "1");
        await _leader.ManageAsync("PUT", "/v1/catalog/register", """{"Node":"a","Address":"10.0.0.1","Service":{"Service":"db"}}""");
        Assert.Equal("db web", await ListServicesAsync(_leader.Manager));
        Assert.Equal("db web", await ListServicesAsync(_leader.Manager));
        Assert.True(_client.WasUnchanged);
        string narrow = await _leader.SecretAsync("""node "a" { policy = "read" } service "db" { policy = "read" }""");
        Assert.Equal("db", await ListServicesAsync(narrow));
    }

    private async Task<string> ListServicesAsync(string token)
    {
        var request = new NodeSpecificRequest { Node = "a", Datacenter = "dc1", AllowStale = true, Token = token };
        RpcResult<NodeServiceList> found = await _client.Services.CallAsync(CatalogMethods.NodeServiceList, request);
        return string.Join(' ', found.Value.Services!.Select(static service => service.Service));
    }

    private async Task RegisterAsync(string node, int address) => await _leader.ManageAsync(
        "PUT", "/v1/catalog/register", $$$"""{"Node":"{{{node}}}","Address":"10.0.0.{{{address}}}","Service":{"Service":"web"}}""");

    /// <summary>Repeats a lookup until the server omits its rows.</summary>
    private async Task HoldAsync(string name, string expected)
    {
        for (int i = 0; i < 4; i++) Assert.Equal(expected, await QueryAsync(name));
        Assert.True(_client.WasUnchanged);
    }

    /// <summary>Returns the last digit of each address, sorted, or else the response code.</summary>
    private async Task<string> QueryAsync(string name)
    {
        DnsMessage response = await ResolveAsync(name);
        return response.Answers.Length == 0 ? response.Code : string.Join(' ', response.Answers.Select(static record => record[^1]).Order());
    }

    private async Task<DnsMessage> ResolveAsync(string name)
    {
        byte[] question = DnsMessage.Query(name, "A"), target = new byte[1000];
        int length = _responder.TryRespond(default, question, _writer, target, out PendingQuery? later);
        return DnsMessage.Parse(later is null ? target[..length] : (await _responder.FinishAsync(later, question, _writer)).ToArray());
    }
}
