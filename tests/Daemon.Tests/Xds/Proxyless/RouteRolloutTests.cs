using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Proxyless;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Tests.Envoy;
using Consul.Fast.Daemon.Xds.Proxyless;

namespace Consul.Fast.Daemon.Tests.Xds.Proxyless;

public sealed class RouteRolloutTests
{
    private readonly Subscription _assignments = new(ResourceType.Endpoints);
    private readonly RouteRollout _rollout;
    private TimeSpan _now;

    public RouteRolloutTests() => _rollout = new RouteRollout(_assignments);

    [Fact]
    public void A_new_cluster_is_on_standby_until_its_assignment_has_been_sent()
    {
        Assert.Equal("w|a", Advance("w|a"));
        Send(isEmpty: false, "w|a");
        Assert.Equal("w|a (w|b)", Advance("w|a", "w|b"));
        Assert.True(_assignments.TryReplaceNames(["w|a", "w|b"]));
        Assert.Equal("w|a (w|b)", Advance("w|a", "w|b"));
        Send(isEmpty: false, "w|a", "w|b");
        Assert.Equal("w|a+w|b", Advance("w|a", "w|b"));
        Assert.Null(_rollout.Deadline);
    }

    [Fact]
    public void A_change_without_new_clusters_applies_immediately()
    {
        Assert.Equal("w|a+w|b", Advance("w|a", "w|b"));
        Assert.Equal("w|b", Advance("w|b"));
        Assert.Equal("w|b (w|c)", Advance("w|c"));
        Assert.Equal("w|b", Advance("w|b"));
    }

    [Fact]
    public void Further_changes_do_not_extend_the_wait_for_an_unreachable_cluster()
    {
        Assert.Equal("w|a", Advance("w|a"));
        Assert.Equal("w|a (w|b)", Advance("w|b"));
        _now = RouteRollout.StandbyTimeout / 2;
        Assert.Equal("w|a (w|c)", Advance("w|c"));
        Assert.Equal(RouteRollout.StandbyTimeout, _rollout.Deadline);
        _now = RouteRollout.StandbyTimeout;
        Assert.Equal("w|c", Advance("w|c"));
    }

    [Fact]
    public void Routes_leave_a_cluster_each_time_it_loses_its_last_endpoint()
    {
        Assert.Equal("w|a", Advance("w|a"));
        Send(isEmpty: true, "w|a");
        Assert.Equal("w|a", Advance("w|a"));
        foreach ((string current, string next) in new[] { ("w|a", "w|a|1"), ("w|a|1", "w|a|2") })
        {
            Send(isEmpty: false, current);
            Assert.Equal(current, Advance("w|a"));
            Send(isEmpty: true, current);
            Assert.Equal($"{current} ({next})", Advance("w|a"));
            Send(isEmpty: true, current, next);
            Assert.Equal(next, Advance("w|a"));
        }
    }

    [Fact]
    public void A_reconnecting_client_keeps_its_generation_unless_that_has_become_empty()
    {
        Assert.True(_assignments.TryReplaceNames(["w|a|3", "w|b", "w|bc|9"], hasVersion: true));
        Assert.Equal("w|a|3+w|b", Advance("w|a", "w|b"));
        Send(isEmpty: true, "w|a|3");
        Assert.Equal("w|a|3+w|b (w|a|4)", Advance("w|a", "w|b"));
    }

    private void Send(bool isEmpty, params string[] clusters)
    {
        Assert.True(_assignments.TryReplaceNames(clusters));
        _assignments.TakeResponse(name => new(new XdsResource(name, isEmpty ? [0] : [1], [])) { IsEmpty = isEmpty });
    }

    /// <summary>Configures a split, and returns the clusters of each resulting route. Standby routes are in parentheses.</summary>
    private string Advance(params string[] clusters)
    {
        JsonArray splits = clusters.Select(static name => new JsonObject { ["name"] = name, ["weight"] = 1 }).ToJsonArray();
        var action = new JsonObject { ["weighted_clusters"] = new JsonObject { ["clusters"] = splits } };
        ProxylessResource selected = _rollout.Advance(new ClientRoutes("w", new JsonArray(Routes.Route(action))), _now);
        JsonNode routes = ProtoDecoder.Decode(ResourceType.Route.Message, selected.Resource.Encoded)["virtual_hosts"]![0]!["routes"]!;
        return string.Join(' ', routes.AsArray().Select(static route => route!["match"]!["prefix"] is null
            ? $"({route["route"]!["cluster"]})"
            : string.Join('+', route["route"]!["weighted_clusters"]!["clusters"]!.AsArray().Select(static split => split!["name"]))));
    }
}
