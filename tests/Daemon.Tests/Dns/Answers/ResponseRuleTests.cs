using System.Collections.Concurrent;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Dns;
using Consul.Fast.Daemon.Dns.Answers;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Cache;
using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Dns.Answers;

/// <summary>Tests how the configuration, the client and the servers affect DNS responses.</summary>
[Collection(nameof(Allocations))]
public sealed class ResponseRuleTests
{
    private const int Many = 12;

    private static readonly byte[] s_web = DnsMessage.Query("web.service.consul", "A");

    [Fact]
    public async Task Only_passing_excludes_instances_with_warnings()
    {
        await using DnsLab lab = await DnsLab.StartAsync(new DnsConfig { OnlyPassing = true });
        Assert.Equal("NXDOMAIN", (await lab.QueryAsync("db.service.consul", "A")).Code);
        Assert.Equal("NOERROR", (await lab.QueryAsync("web.service.consul", "A")).Code);
    }

    [Theory]
    [InlineData(null, false, 3, 3, "qr aa tc rd")]
    [InlineData(512, false, 3, 3, "qr aa tc rd")]
    [InlineData(600, false, Many, 12, "qr aa rd")]
    [InlineData(null, true, Many, Many, "qr aa rd")]
    public async Task Small_client_buffers_truncate_responses(int? payload, bool isStream, int addresses, int services, string flags)
    {
        await using DnsLab lab = await DnsLab.StartAsync(new DnsConfig { EnableTruncate = true }, isEmpty: true);
        await RegisterMany(lab);
        DnsMessage response = await lab.QueryAsync("many.service.consul", "A", payload, isStream);
        Assert.Equal((addresses, flags), (response.Answers.Length, response.Flags));
        response = await lab.QueryAsync("many.service.consul", "SRV", payload is 600 ? 4096 : payload, isStream);
        Assert.Equal((services, flags), (response.Answers.Length, response.Flags));
        Assert.Equal(services, response.Additional.Count(static record => record.Contains(" IN A ", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_record_limit_applies_and_records_are_shuffled()
    {
        await using DnsLab lab = await DnsLab.StartAsync(new DnsConfig { ARecordLimit = 2, UdpAnswerLimit = 20 }, isEmpty: true);
        await RegisterMany(lab);
        var seen = new HashSet<string>();
        for (int i = 0; i < 200; i++)
        {
            DnsMessage response = await lab.QueryAsync("many.service.consul", "A", payload: null);
            Assert.Equal((2, "qr aa rd"), (response.Answers.Length, response.Flags));
            seen.UnionWith(response.Answers);
        }

        Assert.Equal(Many, seen.Count);
        Assert.Equal(8, (await lab.QueryAsync("many.service.consul", "SRV", payload: null)).Answers.Length);
    }

    [Fact]
    public async Task Name_compression_can_be_disabled()
    {
        await using DnsLab lab = await DnsLab.StartAsync(new DnsConfig { DisableCompression = true });
        byte[] question = DnsMessage.Query("db.service.consul", "SRV");
        Assert.DoesNotContain(await lab.RespondAsync(question), static letter => letter >= 0xc0);
        Assert.Single((await lab.QueryAsync(question)).Answers);
    }

    [Fact]
    public async Task Client_subnet_is_echoed_with_global_scope()
    {
        await using DnsLab lab = await DnsLab.StartAsync();
        byte[] subnet = Convert.FromHexString("0008000700011800c00002");
        DnsMessage response = await lab.QueryAsync(DnsMessage.Query("six.node.consul", "AAAA", payload: 1400, options: subnet));
        Assert.Equal([". OPT 1400 0 0008000700011800c00002"], response.Additional);
    }

    [Fact]
    public async Task Change_is_visible_immediately_and_unrelated_changes_keep_the_response()
    {
        await using DnsLab lab = await DnsLab.StartAsync();
        byte[] question = DnsMessage.Query("web.service.consul", "AAAA");
        Assert.Single((await lab.QueryAsync(question)).Answers);
        long queries = Queries(lab);
        for (int i = 0; i < 10; i++) await lab.QueryAsync(question);
        // A second may have passed, after which the state store is queried regardless.
        Assert.InRange(Queries(lab), queries, queries + 1);
        Assert.Equal("true", (await lab.Server.PutAsync("/v1/kv/a", "b")).Body);
        Assert.Single((await lab.QueryAsync(question)).Answers);
        Assert.True(Queries(lab) > queries);
        await lab.RegisterAsync("""{"Node":"seven","Address":"2001:db8::7","Service":{"Service":"web"}}""");
        Assert.Equal(2, (await lab.QueryAsync(question)).Answers.Length);
        await lab.RegisterAsync("""{"Node":"seven","Address":"2001:db8::8","Service":{"Service":"web"}}""");
        Assert.Contains(" 2001:db8::8", string.Join(' ', (await lab.QueryAsync(question)).Answers));
        await lab.RegisterAsync("""{"Node":"seven","Address":"2001:db8::8","Check":{"Name":"x","Status":"critical"}}""");
        Assert.Single((await lab.QueryAsync(question)).Answers);
    }

    [Fact]
    public async Task Cached_responses_allocate_nothing()
    {
        await using DnsLab lab = await DnsLab.StartAsync();
        await RegisterMany(lab);
        byte[][] questions =
        [
            DnsMessage.Query("alpha.node.consul", "A"), DnsMessage.Query("many.service.consul", "A"),
            DnsMessage.Query("MANY.service.consul", "SRV", payload: 1232),
        ];
        var writer = new ReplyWriter(1);
        byte[] target = new byte[65_536];
        Allocations.AssertNone(() =>
        {
            foreach (byte[] question in questions)
            {
                for (int i = 0; i < 20; i++) Assert.True(lab.Responder.TryRespond(default, question, writer, target, out _) > 0);
            }
        });
    }

    [Fact]
    public async Task Prepared_queries_preserve_order_ttl_and_client_subnet()
    {
        string ttl = "30s";
        PreparedQueryExecuteRequest? query = null;
        var servers = new FakeServers(request =>
        {
            query = (PreparedQueryExecuteRequest)request;
            return (null, TimeSpan.Zero, new PreparedQueryExecuteResponse
            {
                Service = "near",
                Datacenter = "dc7",
                Dns = new QueryDnsOptions { Ttl = ttl },
                Nodes = [.. Enumerable.Range(1, 4).Select(Instance)],
            });
        });
        var config = new DnsConfig { ServiceTtl = SortedMap<TimeSpan>.Create([new("*", TimeSpan.FromSeconds(7))]) };
        byte[] question = DnsMessage.Query("Near.Me.query.consul", "SRV", payload: 1400, options: Convert.FromHexString("0008000700011800c00002"));
        for (int i = 0; i < 5; i++)
        {
            DnsMessage response = await servers.QueryAsync(config, question);
            Assert.Equal(
                [.. Enumerable.Range(1, 4).Select(static n => $"Near.Me.query.consul. 30 IN SRV 1 1 {n} c000020{n}.addr.dc7.consul.")], response.Answers);
            Assert.Contains(". OPT 1400 0 0008000700011818c00002", response.Additional);
        }

        Assert.Equal(("near.me", "dc1", "192.0.2.0"), (query!.QueryIdOrName, query.Datacenter, query.Source.Ip));
        ttl = "";
        Assert.Contains(" 7 IN A ", (await servers.QueryAsync(config, DnsMessage.Query("near.query.dc3.consul", "A"))).Answers[0]);
        Assert.Equal(("near", "dc3"), (query.QueryIdOrName, query.Datacenter));
        ttl = "soon";
        Assert.Contains(" 0 IN A ", (await servers.QueryAsync(config, DnsMessage.Query("near.query.consul", "A"))).Answers[0]);
    }

    [Theory]
    [InlineData("rpc error making call: No path to datacenter", "NXDOMAIN")]
    [InlineData("rpc error making call: Query not found", "NXDOMAIN")]
    [InlineData("No cluster leader", "SERVFAIL")]
    [InlineData("ACL not found", "SERVFAIL")]
    public async Task Rpc_errors_map_to_response_codes(string error, string code)
    {
        var servers = new FakeServers(_ => (error, TimeSpan.Zero, null));
        DnsMessage response = await servers.QueryAsync(new DnsConfig(), s_web);
        Assert.Equal((code, code == "NXDOMAIN" ? 1 : 0), (response.Code, response.Authority.Length));
    }

    [Theory]
    [InlineData(null, "NXDOMAIN")]
    [InlineData(RpcErrors.DatacenterUnreachable, "SERVFAIL")]
    [InlineData(RpcErrors.NoPathToDatacenter, "SERVFAIL")]
    public async Task Prepared_query_without_instances_fails_if_its_failover_datacenter_is_down(string? error, string code)
    {
        await using DnsLab lab = await DnsLab.StartAsync(isEmpty: true);
        lab.Server.KnownDatacenters = ["dc1", "dc2"];
        lab.Server.Others = _ => error is null
            ? RpcResult<PreparedQueryExecuteResponse>.Ok(PreparedQueryExecuteResponse.None) : RpcResult<PreparedQueryExecuteResponse>.Fail(error);
        var query = new PreparedQuery { Name = "q", Service = new() { Service = "gone", Failover = new() { Datacenters = ["dc2"] } } };
        var create = new PreparedQueryRequest { Op = PreparedQueryRequest.Create, Query = query };
        Assert.Null((await lab.Server.Services.CallAsync(PreparedQueryMethods.Apply, create)).Error);
        Assert.Equal(code, (await lab.QueryAsync("q.query.consul", "A")).Code);
        Assert.Equal(200, (await lab.Server.GetAsync("/v1/query/q/execute")).Status);
    }

    [Fact]
    public async Task Result_older_than_max_stale_is_requeried_from_the_leader()
    {
        var servers = new FakeServers(static request =>
            (null, request.AllowStale ? TimeSpan.FromSeconds(20) : TimeSpan.Zero, Array.Empty<CheckServiceNode>()));
        await servers.QueryAsync(new DnsConfig { MaxStale = TimeSpan.FromSeconds(10) }, s_web);
        Assert.Equal([true, false], servers.Stale);
        servers.Stale.Clear();
        await servers.QueryAsync(new DnsConfig(), s_web);
        Assert.Equal([true], servers.Stale);
        servers.Stale.Clear();
        await servers.QueryAsync(new DnsConfig { AllowStale = false }, s_web);
        Assert.Equal([false], servers.Stale);
    }

    /// <summary>A result in the agent cache is not fetched again, and its response is not rebuilt.</summary>
    [Fact]
    public async Task Agent_cache_is_used_when_enabled()
    {
        var servers = new FakeServers(static request => request.MinQueryIndex > 0
            ? ("no news", TimeSpan.Zero, null)
            : (null, TimeSpan.Zero, Enumerable.Range(1, 2).Select(Instance).ToArray()));
        using AgentCache cache = Caches.Create(servers.Services);
        Responder responder = servers.CreateResponder(new DnsConfig { UseCache = true }, cache);
        for (int i = 0; i < 5; i++) Assert.Equal(2, (await FakeServers.QueryAsync(responder, s_web)).Answers.Length);
        Assert.Single(servers.Known, static index => index == 0);
    }

    private static CheckServiceNode Instance(int number) => new(
        new Node { Name = $"q{number}", Address = "10.0.0.1", Datacenter = "dc7" },
        new NodeService { Service = "near", Address = $"192.0.2.{number}", Port = number },
        []);

    /// <summary>Returns the number of state store queries so far.</summary>
    private static long Queries(DnsLab lab) => lab.Server.Metrics.All()
        .Where(static series => series.Name.EndsWith("rpc.query", StringComparison.Ordinal)).Sum(static series => series.ReadTotals().Count);

    private static Task RegisterMany(DnsLab lab) => lab.RegisterAsync([.. Enumerable.Range(1, Many).Select(static i =>
        $$$"""{"Node":"m{{{i}}}","Address":"10.2.0.{{{i}}}","Service":{"Service":"many","Port":{{{i}}}}}""")]);

    /// <summary>Fake servers that return scripted replies and record the consistency mode of each request.</summary>
    private sealed class FakeServers : IMethodBinder
    {
        private readonly Func<QueryRequest, (string? Error, TimeSpan Age, object? Value)> _handler;

        public FakeServers(Func<QueryRequest, (string? Error, TimeSpan Age, object? Value)> handler)
        {
            _handler = handler;
            Services = new RpcServices(this, null!);
        }

        public RpcServices Services { get; }

        public ConcurrentQueue<bool> Stale { get; } = [];

        /// <summary>The MinQueryIndex of each request.</summary>
        public ConcurrentQueue<ulong> Known { get; } = [];

        public Func<TRequest, ValueTask<RpcResult<TReply>>> Bind<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) => request =>
        {
            var read = (QueryRequest)(object)request!;
            Stale.Enqueue(read.AllowStale);
            Known.Enqueue(read.MinQueryIndex);
            (string? error, TimeSpan age, object? value) = _handler(read);
            return new(error is not null
                ? RpcResult<TReply>.Fail(error)
                : RpcResult<TReply>.Ok((TReply)value!, new QueryMeta(5, age, true)));
        };

        public Responder CreateResponder(DnsConfig dns, AgentCache? cache)
        {
            var catalog = new CatalogReader(Services, cache, static () => "", NoMetrics.Instance, NullLogger.Instance);
            return new Responder(
                new AgentConfig { Dns = dns }, catalog, static _ => 0, TimeProvider.System, NoMetrics.Instance, NullLogger.Instance);
        }

        public Task<DnsMessage> QueryAsync(DnsConfig dns, byte[] question) => QueryAsync(CreateResponder(dns, null), question);

        public static async Task<DnsMessage> QueryAsync(Responder responder, byte[] question)
        {
            byte[] target = new byte[1000];
            var writer = new ReplyWriter(1);
            int length = responder.TryRespond(default, question, writer, target, out PendingQuery? later);
            return DnsMessage.Parse(later is null ? target[..length] : (await responder.FinishAsync(later, question, writer)).ToArray());
        }
    }
}
