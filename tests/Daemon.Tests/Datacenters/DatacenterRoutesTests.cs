using Consul.Fast.Daemon.Datacenters;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.Metrics;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Datacenters;

/// <summary>Tests how WAN pool events and ping replies update the routes.</summary>
public sealed class DatacenterRoutesTests : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly HashSet<string> _dead = [];
    private readonly DatacenterRoutes _routes;

    public DatacenterRoutesTests() => _routes = new DatacenterRoutes(
        "dc1", new WanMap(null, "dc1"), PingAsync, _time, NoMetrics.Instance, NullLoggerFactory.Instance);

    public ValueTask DisposeAsync() => _routes.DisposeAsync();

    [Fact]
    public void Datacenter_has_a_route_while_it_has_a_server()
    {
        Assert.Equal(RpcErrors.NoPathToDatacenter, _routes.Next("dc2").Error);
        Notify(MemberEventKind.Join, "s1", "dc2");
        Notify(MemberEventKind.Join, "s2", "dc2");
        Notify(MemberEventKind.Join, "s3", "dc1");
        Assert.Equal(("s1", 2, null), GetNext("dc2"));
        Assert.Equal("dc2", _routes.Next("dc2").Server!.Datacenter);
        Notify(MemberEventKind.Failed, "s1", "dc2");
        Assert.Equal(("s2", 2, null), GetNext("dc2"));
        Notify(MemberEventKind.Leave, "s2", "dc2");
        Assert.Equal(("s1", 1, null), GetNext("dc2"));
        Notify(MemberEventKind.Reap, "s1", "dc2");
        Assert.Equal((null, 0, RpcErrors.NoPathToDatacenter), GetNext("dc2"));
        Assert.Equal(RpcErrors.NoPathToDatacenter, _routes.Next("dc1").Error);
        Assert.Equal(RpcErrors.NoPathToDatacenter, _routes.Next("DC2").Error);
    }

    [Fact]
    public async Task Route_goes_offline_when_no_server_replies_and_recovers()
    {
        Notify(MemberEventKind.Join, "s1", "dc2");
        Notify(MemberEventKind.Join, "s2", "dc2");
        _dead.UnionWith(["s1", "s2"]);
        _routes.NotifyFailed(_routes.Next("dc2").Server!);
        await _time.AdvanceUntil(TimeSpan.FromMilliseconds(10), () => GetNext("dc2") == (null, 2, RpcErrors.DatacenterUnreachable));
        _dead.Remove("s2");
        await _time.AdvanceUntil(TimeSpan.FromMilliseconds(10), () => GetNext("dc2") == ("s2", 2, null));
        Assert.InRange(_time.GetUtcNow() - _time.Start, TimeSpan.Zero, TimeSpan.FromSeconds(10));
    }

    [Fact]
    public void Existing_members_are_added_at_startup()
    {
        _routes.Start(new FakePool
        {
            Members =
            [
                GetMember("s1", "dc2"),
                GetMember("s1", "dc3") with { Status = MemberStatus.Failed },
                GetMember("s1", "dc4") with { Status = MemberStatus.Left },
            ],
        });
        Assert.Equal(["s1", "s1", null], new[] { "dc2", "dc3", "dc4" }.Select(datacenter => _routes.Next(datacenter).Server?.Node));
    }

    private (string? Node, int Servers, string? Error) GetNext(string datacenter)
    {
        RouteChoice choice = _routes.Next(datacenter);
        return (choice.Server?.Node, choice.Servers, choice.Error);
    }

    private void Notify(MemberEventKind kind, string node, string datacenter) =>
        _routes.OnMemberEvent(new MemberEvent(kind, GetMember(node, datacenter)));

    private static Member GetMember(string node, string datacenter) => TestMembers.ServerMember($"{node}.{datacenter}", ("dc", datacenter));

    private ValueTask<string?> PingAsync(RpcServerAddress server, CancellationToken cancellation) =>
        new(_dead.Contains(server.Node) ? "connection refused" : null);
}
