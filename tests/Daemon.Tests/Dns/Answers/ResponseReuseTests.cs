using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Dns;
using Consul.Fast.Daemon.Dns.Answers;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Dns.Answers;

/// <summary>Tests responses that are built from another agent's rows, which every query must read again.</summary>
public sealed class ResponseReuseTests : IMethodBinder
{
    /// <summary>Enough queries that every possible order appears, except with a probability below 10^-20.</summary>
    private const int Rounds = 300;

    private readonly ReplyWriter _writer = new(1);
    private readonly Responder _responder;
    private object? _reply;
    private int _calls;

    public ResponseReuseTests()
    {
        var catalog = new CatalogReader(new RpcServices(this, null!), null, static () => "", NoMetrics.Instance, NullLogger.Instance);
        // The local state never changes, as on an idle server that reads from another datacenter.
        _responder = new Responder(new AgentConfig(), catalog, static _ => 7, TimeProvider.System, NoMetrics.Instance, NullLogger.Instance);
    }

    [Fact]
    public async Task Same_rows_reuse_the_response_but_every_query_reaches_a_server()
    {
        CheckServiceNode[] rows = [Instance(1), Instance(2)];
        _reply = rows;
        Assert.Equal(["1 2", "2 1"], await OrdersAsync("web.service.consul", "A"));
        Assert.Equal(Rounds, _calls);

        // Real lists never change. Changing this one shows that the response is not rebuilt.
        rows[1] = Instance(3);
        Assert.Equal(["1 2", "2 1"], await OrdersAsync("web.service.consul", "A"));
        _reply = rows.ToArray();
        Assert.Equal(["1 3", "3 1"], await OrdersAsync("web.service.consul", "A"));
    }

    [Fact]
    public async Task Cached_response_is_not_served_after_an_error_or_an_empty_result()
    {
        CheckServiceNode[] rows = [Instance(1)];
        foreach ((object reply, string code) in new (object, string)[]
        {
            (rows, "NOERROR"), ("ACL not found", "SERVFAIL"), (Array.Empty<CheckServiceNode>(), "NXDOMAIN"), (rows, "NOERROR"),
        })
        {
            _reply = reply;
            Assert.Equal(code, (await QueryAsync("web.service.consul", "A")).Code);
        }
    }

    [Theory]
    [InlineData("A")]
    [InlineData("SRV")]
    public async Task Prepared_query_is_shuffled_within_its_tie_groups(string type)
    {
        PreparedQueryExecuteResponse result = Result([1, 3, 5], [.. Enumerable.Range(1, 5).Select(Instance)]);
        _reply = result;
        Assert.Equal(["1 2 3 4 5", "1 2 3 5 4", "1 3 2 4 5", "1 3 2 5 4"], await OrdersAsync("q.query.consul", type));
        Assert.Equal(Rounds, _calls);
        _reply = result with { TieGroupEnds = [2, 3, 4, 5] };
        Assert.Equal(["1 2 3 4 5", "2 1 3 4 5"], await OrdersAsync("q.query.consul", type));
        _reply = result with { TieGroupEnds = null };
        Assert.Equal(["1 2 3 4 5"], await OrdersAsync("q.query.consul", type));
        _reply = result with { TieGroupEnds = null, Dns = new QueryDnsOptions { Ttl = "9s" } };
        Assert.Contains(" 9 IN ", (await QueryAsync("q.query.consul", type)).Answers[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Truncated_response_has_the_nearest_instances()
    {
        _reply = Result([2, 5], [.. Enumerable.Range(1, 5).Select(Instance)]);
        Assert.Equal(["1 2 3", "1 2 4", "1 2 5", "2 1 3", "2 1 4", "2 1 5"], await OrdersAsync("q.query.consul", "A", payload: null));
    }

    [Fact]
    public async Task Instances_without_a_record_of_their_own_do_not_shift_the_groups()
    {
        _reply = Result([3, 5], Instance(1), Instance(1), At("2001:db8::1"), Instance(2), Instance(3));
        Assert.Equal(["1 2 3", "1 3 2"], await OrdersAsync("q.query.consul", "A"));
        _reply = Result([2, 3], At("h.1"), At("h.2"), At("h.3"));
        Assert.Equal(["1", "2"], await OrdersAsync("q.query.consul", "A"));
    }

    [Fact]
    public async Task Invalid_group_ends_lose_no_instance()
    {
        int[] ends = [-1, 1, 0, 99, 2];
        _reply = Result(ends, Instance(1), Instance(2), Instance(3));
        Assert.Equal(["1 2 3", "1 3 2"], await OrdersAsync("q.query.consul", "A"));
        Assert.Equal("abc", string.Concat(TieGroups.Shuffle(['a', 'b', 'c'], ends).Order()));
    }

    Func<TRequest, ValueTask<RpcResult<TReply>>> IMethodBinder.Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) => _ =>
    {
        _calls++;
        return new(_reply is string error
            ? RpcResult<TReply>.Fail(error) : RpcResult<TReply>.Ok((TReply)_reply!, new QueryMeta(5, TimeSpan.Zero, true)));
    };

    private static CheckServiceNode Instance(int number) => At($"192.0.2.{number}");

    private static CheckServiceNode At(string address) =>
        new(new Node { Name = "n" + address[^1], Address = address, Datacenter = "dc1" }, new NodeService { Service = "web" }, []);

    private static PreparedQueryExecuteResponse Result(int[] ends, params CheckServiceNode[] nodes) =>
        new() { Service = "web", Datacenter = "dc1", Nodes = nodes, TieGroupEnds = ends };

    /// <summary>Returns the distinct orders of many responses. Each record is represented by its last digit, which is the instance's.</summary>
    private async Task<string[]> OrdersAsync(string name, string type, int? payload = 1232)
    {
        var orders = new SortedSet<string>(StringComparer.Ordinal);
        for (int i = 0; i < Rounds; i++)
        {
            DnsMessage response = await QueryAsync(name, type, payload);
            orders.Add(string.Join(' ', response.Answers.Select(static record =>
                record.Replace("dc1", "", StringComparison.Ordinal).Last(char.IsAsciiDigit))));
        }

        return [.. orders];
    }

    private async Task<DnsMessage> QueryAsync(string name, string type, int? payload = 1232)
    {
        byte[] question = DnsMessage.Query(name, type, payload: payload), target = new byte[2000];
        int length = _responder.TryRespond(default, question, _writer, target, out PendingQuery? later);
        return DnsMessage.Parse(later is null ? target[..length] : (await _responder.FinishAsync(later, question, _writer)).ToArray());
    }
}
