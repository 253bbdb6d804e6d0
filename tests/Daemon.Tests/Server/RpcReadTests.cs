using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Rpc;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Tests reads that only other agents request over RPC.</summary>
public sealed class RpcReadTests : IAsyncLifetime
{
    private TestServer _server = null!;
    private RpcServices _calls = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        _calls = _server.Local.AsServices();
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Service_names_come_without_tags()
    {
        await RegisterAsync(new NodeService { Service = "web", Tags = ["a"] });
        await RegisterAsync(new NodeService { Service = "api" });
        RpcResult<IReadOnlyList<ServiceName>> names = await _calls.CallAsync(CatalogMethods.ServiceList, new DcSpecificRequest());
        Assert.Equal(["api", "web"], names.Value.Select(static name => name.Name));
        Assert.True(names.Meta.Index > 1);
    }

    [Fact]
    public async Task Instances_are_found_by_address()
    {
        await RegisterAsync(new NodeService { Service = "web", Address = "10.1.1.1" });
        await RegisterAsync(new NodeService
        {
            Service = "api",
            Address = "10.1.1.2",
            TaggedAddresses = SortedMap<ServiceAddress>.Create([new("wan", new ServiceAddress("10.1.1.1", 80))]),
        });
        await RegisterAsync(new NodeService { Service = "other" });
        var request = new ServiceSpecificRequest { ServiceAddress = "10.1.1.1", ServiceTags = ["none"], TagFilter = true };
        RpcResult<IReadOnlyList<ServiceInstance>> found = await _calls.CallAsync(CatalogMethods.ServiceNodes, request);
        Assert.Equal(["api", "web"], found.Value.Select(static i => i.Service.Service));
        Assert.All(found.Value, static i => Assert.Equal("n2", i.Node.Name));
        Assert.Equal(1UL, found.Meta.Index);
        Assert.Equal("Must provide service name", (await _calls.CallAsync(CatalogMethods.ServiceNodes, new ServiceSpecificRequest())).Error);
    }

    [Fact]
    public async Task Single_tag_of_old_callers_replaces_the_list()
    {
        await RegisterAsync(new NodeService { Service = "web", Tags = ["Old"] });
        var request = new ServiceSpecificRequest { ServiceName = "web", ServiceTag = "old", ServiceTags = ["new"], TagFilter = true };
        Assert.Single((await _calls.CallAsync(CatalogMethods.ServiceNodes, request)).Value);
        Assert.Single((await _calls.CallAsync(HealthMethods.ServiceNodes, request)).Value);
        Assert.Equal("Tag filtering is not supported", (await _server.PortServices.CallAsync(HealthMethods.ServiceChecks, request)).Error);
        request.TagFilter = false;
        request.ServiceTag = "unknown";
        Assert.Single((await _calls.CallAsync(CatalogMethods.ServiceNodes, request)).Value);
        Assert.Null((await _calls.CallAsync(HealthMethods.ServiceChecks, request)).Error);
    }

    [Fact]
    public async Task Connect_query_returns_proxies_and_native_instances_and_ignores_tags()
    {
        await RegisterAsync(new NodeService { Service = "web" });
        await RegisterAsync(new NodeService { Id = "native", Service = "web", Connect = new ServiceConnect(true, null) });
        await RegisterAsync(new NodeService
        {
            Service = "web-proxy",
            Kind = ServiceKinds.ConnectProxy,
            Port = 1,
            Proxy = new ServiceProxy { DestinationServiceName = "Web" },
        });
        var connect = new ServiceSpecificRequest
        {
            ServiceName = "WEB",
            ServiceAddress = "10.0.0.1",
            Connect = true,
            TagFilter = true,
            ServiceTags = ["none"],
        };
        Assert.Equal(["native", "web-proxy"], (await _calls.CallAsync(CatalogMethods.ServiceNodes, connect)).Value.Select(static i => i.Service.Id));
        Assert.Equal(["native", "web-proxy"], (await _calls.CallAsync(HealthMethods.ServiceNodes, connect)).Value.Select(static i => i.Service.Id));
    }

    [Fact]
    public async Task Ingress_query_is_empty_without_a_configured_gateway()
    {
        await RegisterAsync(new NodeService { Service = "web", Tags = ["a"] });
        var ingress = new ServiceSpecificRequest { ServiceName = "web", Ingress = true };
        RpcResult<IReadOnlyList<CheckServiceNode>> found = await _calls.CallAsync(HealthMethods.ServiceNodes, ingress);
        Assert.Empty(found.Value);
        Assert.Equal(1UL, found.Meta.Index);
        ingress.ServiceTags = ["a"];
        ingress.TagFilter = true;
        Assert.Single((await _calls.CallAsync(HealthMethods.ServiceNodes, ingress)).Value);
    }

    [Fact]
    public async Task Unchanged_lists_are_omitted_when_not_modified_is_allowed()
    {
        await RegisterAsync(new NodeService { Service = "web" });
        ulong index = (await _calls.CallAsync(CatalogMethods.ListNodes, new DcSpecificRequest())).Meta.Index;
        RpcResult<IReadOnlyList<Node>> nodes = await _calls.CallAsync(CatalogMethods.ListNodes, Waiting(index, TimeSpan.FromMilliseconds(1)));
        Assert.True(nodes.Meta.NotModified);
        Assert.True(Unset.Is(nodes.Value));
        Assert.Equal(index, nodes.Meta.Index);
        index = (await _calls.CallAsync(CatalogMethods.ListServices, new DcSpecificRequest())).Meta.Index;
        RpcResult<IReadOnlyList<ServiceTags>> services = await _calls.CallAsync(CatalogMethods.ListServices, Waiting(index, TimeSpan.FromMilliseconds(1)));
        Assert.True(services.Meta.NotModified);
        Assert.True(Unset.Is(services.Value));
        DcSpecificRequest strict = Waiting(index, TimeSpan.FromMilliseconds(1));
        strict.AllowNotModified = false;
        services = await _calls.CallAsync(CatalogMethods.ListServices, strict);
        Assert.False(services.Meta.NotModified);
        Assert.Single(services.Value);
    }

    [Fact]
    public async Task List_that_changes_during_a_blocking_query_is_returned_in_full()
    {
        ulong index = (await _calls.CallAsync(CatalogMethods.ListNodes, new DcSpecificRequest())).Meta.Index;
        ValueTask<RpcResult<IReadOnlyList<Node>>> waiting = _calls.CallAsync(CatalogMethods.ListNodes, Waiting(index, TimeSpan.FromSeconds(60)));
        await AsleepAsync();
        await RegisterAsync(new NodeService { Service = "web" });
        RpcResult<IReadOnlyList<Node>> nodes = await waiting.AsTask().WaitAsync(Until.Deadline);
        Assert.False(nodes.Meta.NotModified);
        Assert.Equal(["n1", "n2"], nodes.Value.Select(static n => n.Name));
    }

    [Theory]
    [InlineData("", "", "a/b a/c/d a/c/e b")]
    [InlineData("", "/", "a/ b")]
    [InlineData("a/", "/", "a/b a/c/")]
    [InlineData("a/c", "/", "a/c/")]
    [InlineData("a/c/", "none", "a/c/d a/c/e")]
    [InlineData("z", "/", "")]
    public async Task Keys_are_listed_like_folders(string prefix, string separator, string expected)
    {
        foreach (string key in new[] { "a/b", "a/c/d", "a/c/e", "b" })
            await _calls.CallAsync(KvsMethods.Apply, new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = Encoding.UTF8.GetBytes(key) } });
        RpcResult<KeyNames> keys = await _calls.CallAsync(KvsMethods.ListKeys,
            new KeyListRequest { Prefix = Encoding.UTF8.GetBytes(prefix), Separator = Encoding.UTF8.GetBytes(separator) });
        Assert.Equal(expected, string.Join(' ', KeyNamesTests.Unpack(keys.Value).Select(Encoding.UTF8.GetString)));
        Assert.Equal(expected.Length == 0, keys.Value == KeyNames.None);
        Assert.True(keys.Meta.Index > 1);
    }

    [Fact]
    public async Task Service_dump_returns_all_kinds_or_one_kind()
    {
        await RegisterAsync(new NodeService { Service = "web", Port = 80 });
        await RegisterAsync(new NodeService
        {
            Kind = "connect-proxy",
            Service = "web-proxy",
            Port = 81,
            Proxy = new ServiceProxy { DestinationServiceName = "web" },
        });
        Assert.Equal(["web", "web-proxy"], await DumpAsync(new ServiceDumpRequest()));
        Assert.Equal(["web", "web-proxy"], await DumpAsync(new ServiceDumpRequest { ServiceKind = "connect-proxy" }));
        Assert.Equal(["web-proxy"], await DumpAsync(new ServiceDumpRequest { ServiceKind = "connect-proxy", UseServiceKind = true }));
        Assert.Equal(["web"], await DumpAsync(new ServiceDumpRequest { UseServiceKind = true }));
        Assert.Empty(await DumpAsync(new ServiceDumpRequest { ServiceKind = "mesh-gateway", UseServiceKind = true }));
        Assert.Equal(["web"], await DumpAsync(new ServiceDumpRequest { Filter = "Service.Port == 80" }));
        RpcResult<IndexedNodesWithGateways> bad = await _calls.CallAsync(InternalMethods.ServiceDump, new ServiceDumpRequest { Filter = "nonsense ==" });
        Assert.NotNull(bad.Error);
    }

    [Fact]
    public async Task Blocking_dump_of_a_kind_wakes_for_that_kind_only()
    {
        await RegisterAsync(new NodeService { Service = "web" });
        var request = new ServiceDumpRequest { UseServiceKind = true };
        request.MinQueryIndex = (await _calls.CallAsync(InternalMethods.ServiceDump, request)).Meta.Index;
        ValueTask<RpcResult<IndexedNodesWithGateways>> waiting = _calls.CallAsync(InternalMethods.ServiceDump, request);
        await AsleepAsync();
        await _calls.CallAsync(KvsMethods.Apply, new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = "k"u8.ToArray() } });
        Assert.False(waiting.IsCompleted);
        await RegisterAsync(new NodeService { Service = "api" });
        Assert.Equal(2, (await waiting.AsTask().WaitAsync(Until.Deadline)).Value.Nodes!.Count);
    }

    [Fact]
    public async Task Raft_stats_report_the_server_progress()
    {
        Assert.True((await _calls.CallAsync(StatusMethods.Ping, default)).Value);
        RaftStats leader = (await _calls.CallAsync(StatusMethods.RaftStats, default)).Value;
        Assert.Equal(("0", 1UL, 1UL), (leader.LastContact, leader.LastIndex, leader.LastTerm));
        _server.Raft.Role = RaftRole.Follower;
        Assert.Equal("never", (await _calls.CallAsync(StatusMethods.RaftStats, default)).Value.LastContact);
        _server.Raft.LastContact = FakeConsensus.Ago(seconds: 1);
        Assert.EndsWith("s", (await _calls.CallAsync(StatusMethods.RaftStats, default)).Value.LastContact, StringComparison.Ordinal);
    }

    private static DcSpecificRequest Waiting(ulong index, TimeSpan limit) =>
        new() { MinQueryIndex = index, MaxQueryTime = limit, AllowNotModified = true };

    private async Task RegisterAsync(NodeService service)
    {
        var request = new RegisterRequest { Node = "n2", Address = "10.0.0.2", Service = service };
        Assert.Null((await _calls.CallAsync(CatalogMethods.Register, request)).Error);
    }

    private async Task<IEnumerable<string>> DumpAsync(ServiceDumpRequest request)
    {
        RpcResult<IndexedNodesWithGateways> found = await _calls.CallAsync(InternalMethods.ServiceDump, request);
        Assert.Null(found.Error);
        return (found.Value.Nodes ?? []).Select(static i => i.Service.Service);
    }

    private Task AsleepAsync() => Until.True(() => _server.Store.Watches.Sleeping == 1, "the query to be parked");
}
