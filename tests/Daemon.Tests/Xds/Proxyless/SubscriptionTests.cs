using System.Text;
using Consul.Fast.Daemon.Envoy.Proxyless;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Proxyless;

namespace Consul.Fast.Daemon.Tests.Xds.Proxyless;

public sealed class SubscriptionTests
{
    private readonly Dictionary<string, ProxylessResource> _current = [];
    private readonly Subscription _clusters = new(ResourceType.Cluster);
    private readonly Subscription _endpoints = new(ResourceType.Endpoints);

    [Fact]
    public void Only_new_names_and_new_content_cause_a_response()
    {
        Set("a1", "b1");
        Assert.Equal("a1", Request(_endpoints, "a"));
        Assert.Null(Request(_endpoints, "a"));
        Assert.Equal("b1", Request(_endpoints, "b", "a", "b"));
        Set("a1", "b2");
        Assert.Equal("b2", Take(_endpoints));
        Assert.Null(Request(_endpoints, "a"));
        Set("b3");
        Assert.Null(Take(_endpoints));
    }

    [Fact]
    public void A_name_that_is_dropped_and_requested_again_is_sent_again()
    {
        Set("a1");
        Assert.Equal("a1", Request(_endpoints, "a"));
        Assert.True(_endpoints.TryReplaceNames([]));
        Assert.Equal("a1", Request(_endpoints, "a"));
    }

    [Fact]
    public void A_cluster_response_waits_for_all_requested_clusters_and_contains_them()
    {
        Set("a1");
        Assert.Null(Request(_clusters, "a", "b"));
        Assert.Equal("a1", Request(_endpoints, "a", "b"));
        Set("b1");
        Assert.Equal("a1 b1", Take(_clusters));
        Set("b2");
        Assert.Equal("a1 b2", Take(_clusters));
    }

    [Fact]
    public void A_resource_that_becomes_unavailable_is_not_deleted()
    {
        Set("a1", "b1");
        Assert.Equal("a1 b1", Request(_clusters, "a", "b"));
        _current.Remove("a");
        Assert.Null(Take(_clusters));
        Set("b2");
        Assert.Equal("a1 b2", Take(_clusters));
    }

    [Fact]
    public void A_placeholder_never_replaces_a_resource()
    {
        Set("a0");
        ProxylessResource placeholder = _current["a"] = _current["a"] with { IsPlaceholder = true };
        Assert.Equal("a0", Request(_endpoints, "a"));
        Set("a1");
        Assert.Equal("a1", Take(_endpoints));
        _current["a"] = placeholder;
        Assert.Null(Take(_endpoints));
    }

    [Fact]
    public void An_empty_assignment_waits_only_for_failover_targets_whose_instances_the_client_may_have()
    {
        SetEmpty("a0", "dc2");
        Assert.Null(Request(_endpoints, "a"));
        Set("a1");
        Assert.Equal("a1", Take(_endpoints));
        SetEmpty("a2", "dc2");
        Assert.Null(Take(_endpoints));

        // The client's endpoints are all from loaded targets, so they are known to be gone.
        _current["a"] = _current["a"] with { IsEmpty = false };
        Assert.Equal("a2", Take(_endpoints));
        SetEmpty("a3", "dc2");
        Assert.Equal("a3", Take(_endpoints));
        Assert.True(_endpoints.WasEmptied("a"));

        void SetEmpty(string content, string pending)
        {
            Set(content);
            _current["a"] = _current["a"] with { IsEmpty = true, PendingTargets = new([pending]) };
        }
    }

    [Fact]
    public void The_version_depends_on_the_content_and_the_nonce_does_not()
    {
        Assert.True(_clusters.TryReplaceNames(["a"]));
        DiscoveryResponse[] responses = [Change("a1"), Change("a2"), Change("a1")];
        Assert.Equal(responses[0].Version, responses[2].Version);
        Assert.NotEqual(responses[0].Version, responses[1].Version);
        Assert.Distinct(responses.Select(static response => response.Nonce));

        DiscoveryResponse Change(string content)
        {
            Set(content);
            return _clusters.TakeResponse(_current.GetValueOrDefault)!;
        }
    }

    [Fact]
    public void The_number_and_length_of_names_are_limited()
    {
        string[] names = [.. Enumerable.Range(0, Subscription.MaxNames).Select(static n => $"name-{n}")];
        Assert.True(_clusters.TryReplaceNames(names));
        Assert.False(_clusters.TryReplaceNames([.. names, "a"]));
        Assert.False(_clusters.TryReplaceNames(["a", new string('b', Subscription.MaxCharacters)]));
        Assert.Equal(Subscription.MaxNames, _clusters.Names.Count);
    }

    /// <summary>The first letter of a resource's content is its name.</summary>
    private void Set(params string[] contents)
    {
        foreach (string content in contents)
            _current[content[..1]] = new(new XdsResource(content[..1], Encoding.UTF8.GetBytes(content), []));
    }

    private string? Request(Subscription subscription, params string[] names)
    {
        Assert.True(subscription.TryReplaceNames(names));
        return Take(subscription);
    }

    private string? Take(Subscription subscription) => subscription.TakeResponse(_current.GetValueOrDefault) is { } response
        ? string.Join(' ', response.Resources.Select(static resource => Encoding.UTF8.GetString(resource.Encoded))) : null;
}
