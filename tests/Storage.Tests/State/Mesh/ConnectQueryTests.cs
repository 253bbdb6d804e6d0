using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Tests queries for a service's Connect-capable instances.</summary>
public sealed class ConnectQueryTests : IDisposable
{
    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Index_of_a_removed_proxy_outlives_a_full_table_of_removals()
    {
        _fixture.Register("n1", service: Proxy("p", "web"));
        _fixture.Register("n1", service: Proxy("q", "web") with { Service = "other" });
        _fixture.Apply(new DeregisterRequest { Node = "n1", ServiceId = "q" });
        Assert.Equal(3ul, _fixture.State.CheckConnectServiceNodes("web", null).Index);
        for (int i = 0; i <= RemovalIndexes.RowsMax; i++) _fixture.Register("n2", service: Proxy("r", $"s{i}") with { Service = "moving" });
        Assert.InRange(_fixture.State.CheckConnectServiceNodes("web", null).Index, 4ul, ulong.MaxValue);
    }

    [Fact]
    public void Proxies_and_native_instances_are_found_under_their_destination()
    {
        _fixture.Register("b", service: Proxy("p", "web"), checks: StateFixture.Check("b", "up", serviceId: "p"));
        _fixture.Register("a", service: Proxy("q", "WEB"));
        _fixture.Register("c", service: StateFixture.Service("web"));
        _fixture.Register("d", service: StateFixture.Service("web") with { Connect = new ServiceConnect(true, null) });
        Assert.Equal(["a/q", "b/p", "d/web"], Found("Web"));
        IReadOnlyList<CheckServiceNode> health = _fixture.State.CheckConnectServiceNodes("web", null).Value;
        Assert.Equal(["a/q", "b/p", "d/web"], health.Select(static i => i.Node.Name + "/" + i.Service.Id));
        Assert.Equal(["up"], health[1].Checks.Select(static c => c.CheckId));
    }

    [Fact]
    public void Instance_leaves_the_result_when_retargeted_or_deregistered()
    {
        _fixture.Register("n1", service: Proxy("p", "web"));
        _fixture.Register("n1", service: Proxy("p", "db"));
        Assert.Empty(Found("web"));
        Assert.Equal(["n1/p"], Found("db"));
        _fixture.Register("n1", service: StateFixture.Service("p"));
        Assert.Empty(Found("db"));
        _fixture.Register("n1", service: Proxy("p", "web"));
        _fixture.Apply(new DeregisterRequest { Node = "n1" });
        Assert.Empty(Found("web"));
    }

    [Fact]
    public void Connect_instances_survive_a_snapshot()
    {
        _fixture.Register("n1", service: Proxy("p", "web"));
        using var restored = new StateFixture();
        restored.Store.Restore(new MemoryStream(_fixture.Snapshot()));
        Assert.Single(restored.State.ConnectServiceNodes("web", null).Value);
    }

    [Fact]
    public void Failed_transaction_leaves_no_trace()
    {
        _fixture.Register("n1");
        _fixture.Apply(
            new TxnOp { Service = new TxnServiceOp("set", "n1", Proxy("p", "web")) },
            new TxnOp { Kv = new TxnKvOp("get", StateFixture.Entry("none")) });
        Assert.Empty(Found("web"));
    }

    [Fact]
    public void Catalog_index_covers_the_queried_service_and_its_proxies()
    {
        _fixture.Register("n1", service: StateFixture.Service("web"));
        _fixture.Register("n1", service: Proxy("p", "web"));
        Assert.Equal(2ul, _fixture.State.ConnectServiceNodes("web", null).Index);
        _fixture.Register("n1", service: Proxy("f", "fresh"));
        Assert.Equal(3ul, _fixture.State.ConnectServiceNodes("fresh", null).Index);
        _fixture.Register("n2");
        Assert.Equal(4ul, _fixture.State.ConnectServiceNodes("fresh", null).Index);
    }

    [Fact]
    public void Health_index_is_the_maximum_over_the_matched_services()
    {
        _fixture.Register("n1", service: StateFixture.Service("web") with { Connect = new ServiceConnect(true, null) });
        _fixture.Register("n2", service: Proxy("p", "web"));
        _fixture.Register("n3", service: StateFixture.Service("other"));
        Assert.Equal(2ul, _fixture.State.CheckConnectServiceNodes("web", null).Index);
        _fixture.Register("n2", checks: StateFixture.Check("n2", "c", serviceId: "p"));
        Assert.Equal(4ul, _fixture.State.CheckConnectServiceNodes("web", null).Index);
        _fixture.Apply(new DeregisterRequest { Node = "n2", ServiceId = "p" });
        _fixture.Apply(new DeregisterRequest { Node = "n1", ServiceId = "web" });
        Assert.Equal(6ul, _fixture.State.CheckConnectServiceNodes("web", null).Index);
    }

    [Fact]
    public async Task Watchers_wake_for_a_proxy_under_a_new_name_and_not_for_others()
    {
        _fixture.Register("n1", service: Proxy("p", "web"));
        foreach (bool checks in new[] { false, true })
        {
            var watches = new WatchSet();
            if (checks) _fixture.State.CheckConnectServiceNodes("web", watches);
            else _fixture.State.ConnectServiceNodes("web", watches);
            ValueTask<WakeReason> waiting = _fixture.WaitAsync(watches);
            _fixture.Register("n2", service: Proxy("other", "webx"));
            Assert.False(waiting.IsCompleted);
            _fixture.Register("n2", service: Proxy("q" + checks, "web"));
            Assert.Equal(WakeReason.Changed, await waiting);
        }
    }

    private static NodeService Proxy(string id, string destination) => StateFixture.Service(id, id + "-service") with
    {
        Kind = ServiceKinds.ConnectProxy,
        Proxy = new ServiceProxy { DestinationServiceName = destination },
    };

    private IEnumerable<string> Found(string service) =>
        _fixture.State.ConnectServiceNodes(service, null).Value.Select(static i => i.Node.Name + "/" + i.Service.Id);
}
