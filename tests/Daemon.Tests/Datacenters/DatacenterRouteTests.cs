using System.Net;
using Consul.Fast.Daemon.Datacenters.Core;

namespace Consul.Fast.Daemon.Tests.Datacenters;

/// <summary>Tests server order and health check scheduling with a simulated clock.</summary>
public sealed class DatacenterRouteTests
{
    private static readonly RpcServerAddress S1 = Server("s1");
    private static readonly RpcServerAddress S2 = Server("s2");
    private static readonly RpcServerAddress S3 = Server("s3");

    private readonly Random _chance = new(1);
    private readonly DatacenterRoute _route;
    private TimeSpan _now = TimeSpan.FromHours(1);

    public DatacenterRouteTests()
    {
        _route = new DatacenterRoute(_now, _chance.Next);
        foreach (RpcServerAddress server in new[] { S1, S2, S3 }) _route.Put(server, _now);
    }

    [Fact]
    public void Servers_are_used_in_join_order_until_the_first_check()
    {
        Assert.Equal([S1, S2, S3], _route.Servers);
        Assert.Equal(TimeSpan.FromMinutes(2), _route.CheckDue - _now);
        Assert.Empty(_route.StartCheck(_now + TimeSpan.FromSeconds(119)));
    }

    [Fact]
    public void Updated_server_keeps_its_position()
    {
        RpcServerAddress moved = S2 with { EndPoint = new IPEndPoint(IPAddress.Loopback, 9300) };
        _route.Put(moved, _now);
        Assert.Equal([S1, moved, S3], _route.Servers);
    }

    [Fact]
    public void Failed_rpc_moves_its_server_to_the_end_once_and_schedules_a_check()
    {
        _route.Fail(S1, _now);
        Assert.Equal([S2, S3, S1], _route.Servers);
        _route.Fail(S1, _now);
        Assert.Equal([S2, S3, S1], _route.Servers);
        Assert.Equal(_now, _route.CheckDue);
    }

    [Fact]
    public void Server_that_cannot_serve_is_rotated_without_a_check()
    {
        _route.Rotate(S1);
        Assert.Equal([S2, S3, S1], _route.Servers);
        Assert.Equal(TimeSpan.FromMinutes(2), _route.CheckDue - _now);
    }

    [Fact]
    public void Failed_member_moves_to_the_end_but_is_not_removed()
    {
        _route.Suspect("s2", _now);
        Assert.Equal([S1, S3, S2], _route.Servers);
        _route.Remove("s1");
        Assert.Equal([S3, S2], _route.Servers);
    }

    [Fact]
    public void Failures_trigger_at_most_one_check_per_second()
    {
        int checks = 0;
        for (int i = 0; i < 1000; i++, _now += TimeSpan.FromMilliseconds(10))
        {
            _route.Fail(_route.Servers[0], _now);
            if (_route.StartCheck(_now).Count == 0) continue;
            checks++;
            _route.EndCheck([(S1, 0.01)], _now);
        }

        Assert.Equal(10, checks);
    }

    [Fact]
    public void Failed_check_marks_the_route_offline_until_a_server_replies()
    {
        _route.Fail(S1, _now);
        Check();
        Assert.True(_route.IsOffline);
        List<double> pauses = [];
        for (int i = 0; i < 7; i++)
        {
            pauses.Add((_route.CheckDue - _now).TotalSeconds);
            Check();
        }

        Assert.Equal([0.25, 0.5, 1, 2, 4, 4, 4], pauses);
        Check(S3);
        Assert.False(_route.IsOffline);
        Assert.Equal(S3, _route.Servers[0]);
        Assert.InRange((_route.CheckDue - _now).TotalMinutes, 2, 3);
    }

    [Fact]
    public void Joining_server_brings_the_route_online_and_comes_first()
    {
        Check();
        _route.Put(S2, _now);
        Assert.False(_route.IsOffline);
        Assert.Equal(S2, _route.Servers[0]);
    }

    [Fact]
    public void Server_that_joins_during_a_failed_check_keeps_the_route_online()
    {
        _now = _route.CheckDue;
        Assert.Equal(3, _route.StartCheck(_now).Count);
        Assert.Equal(TimeSpan.MaxValue, _route.CheckDue);
        _route.Put(Server("s4"), _now);
        _route.EndCheck([], _now);
        Assert.False(_route.IsOffline);
        Assert.Equal(DatacenterRoute.OfflineBackoffMin, _route.CheckDue - _now);
    }

    /// <summary>Load is spread across nearby servers, and distant servers are used last.</summary>
    [Fact]
    public void Nearby_servers_alternate_ahead_of_distant_servers()
    {
        var fronts = new Dictionary<string, int>();
        for (int i = 0; i < 300; i++)
        {
            _now = _route.CheckDue;
            _route.StartCheck(_now);
            _route.EndCheck([(S3, 0.080), (S1, 0.0101), (S2, 0.0100)], _now);
            Assert.Equal(S3, _route.Servers[2]);
            fronts[_route.Servers[0].Node] = fronts.GetValueOrDefault(_route.Servers[0].Node) + 1;
        }

        Assert.InRange(fronts["s1"], 100, 200);
        Assert.Equal(300, fronts["s1"] + fronts["s2"]);
    }

    [Fact]
    public void Servers_with_unknown_distance_rank_equally()
    {
        var fronts = new HashSet<string>();
        for (int i = 0; i < 50; i++)
        {
            Check(S1, S2, S3);
            fronts.Add(_route.Servers[0].Node);
        }

        Assert.Equal(3, fronts.Count);
    }

    /// <summary>
    /// Servers go up and down at random, and RPCs go to the first server. The route must never stay offline for long while a server is up,
    /// and callers must never be routed to dead servers for long.
    /// </summary>
    [Theory]
    [Trait("Suite", "Long")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Live_servers_are_found_within_seconds(int seed)
    {
        var random = new Random(seed);
        var up = new HashSet<RpcServerAddress> { S1, S2, S3 };
        TimeSpan changed = _now;
        IReadOnlyList<RpcServerAddress> requested = [];
        TimeSpan responseDue = TimeSpan.MaxValue;
        for (int step = 0; step < 200_000; step++, _now += TimeSpan.FromMilliseconds(50))
        {
            if (random.Next(400) == 0)
            {
                RpcServerAddress server = new[] { S1, S2, S3 }[random.Next(3)];
                if (!up.Remove(server)) up.Add(server);
                changed = _now;
            }

            if (_now >= responseDue)
            {
                _route.EndCheck([.. requested.Where(up.Contains).Select(server => (server, 0.01))], _now);
                responseDue = TimeSpan.MaxValue;
            }

            if (responseDue == TimeSpan.MaxValue && _route.StartCheck(_now) is { Count: > 0 } servers)
                (requested, responseDue) = (servers, _now + TimeSpan.FromMilliseconds(random.Next(200)));
            Assert.Equal(["s1", "s2", "s3"], _route.Servers.Select(static server => server.Node).Order());
            bool isServed = !_route.IsOffline && up.Contains(_route.Servers[0]);
            if (!_route.IsOffline && !isServed) _route.Fail(_route.Servers[0], _now);
            bool isSettled = _now - changed > TimeSpan.FromSeconds(5);
            if (isSettled) Assert.Equal((up.Count > 0, up.Count == 0), (isServed, _route.IsOffline));
        }
    }

    private void Check(params RpcServerAddress[] responsive)
    {
        _now = _route.CheckDue;
        Assert.NotEmpty(_route.StartCheck(_now));
        _route.EndCheck([.. responsive.Select(static server => (server, double.PositiveInfinity))], _now);
    }

    private static RpcServerAddress Server(string name) => new("dc2", name, new IPEndPoint(IPAddress.Loopback, 8300), 2);
}
