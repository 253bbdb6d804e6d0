using System.Text;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Xds.Ads;
using Consul.Fast.Daemon.Xds.Delta.Core;

namespace Consul.Fast.Daemon.Tests.Xds;

/// <summary>
/// A resource is written as its name and a version digit. A response is written as its type, its resources and removals. The listener
/// <c>p</c> enforces intentions.
/// </summary>
public sealed class DeltaCoreTests
{
    private static readonly ResourceType C = ResourceType.Cluster, E = ResourceType.Endpoints, L = ResourceType.Listener;
    private static readonly ResourceType S = ResourceType.Secret;

    private readonly DeltaCore _core = new(Assert.Fail);
    private readonly Dictionary<ResourceType, string> _nonces = [];

    [Fact]
    public void New_cluster_arrives_before_its_listener_and_the_old_one_leaves_last()
    {
        Start("a1", "a1", "l1");
        Assert.Equal("C b1", Update("b1", "b1", "l2"));
        Assert.Equal("E b1", Request(E, "b"));
        Assert.Equal("L l2", Ack(C));
        Assert.Equal("", Ack(E));
        Assert.Equal("C -a", Ack(L));
        Assert.Equal(("", "00000007"), (Ack(C), _nonces[C]));
    }

    [Fact]
    public void Endpoints_follow_a_changed_cluster_even_if_they_were_in_flight()
    {
        Start("a1", "a1", "l1");
        Assert.Equal("E a2", Update("a1", "a2", "l1"));
        Assert.Equal("C a2", Update("a2", "a2", "l1"));
        Assert.Equal("E a2", Ack(E));
        Assert.Equal(("", ""), (Ack(E), Ack(C)));
    }

    [Fact]
    public void Unacknowledged_endpoints_do_not_delay_a_listener_and_only_their_newest_version_follows()
    {
        Start("a1", "a1", "l1");
        Assert.Equal("E a2", Update("a1", "a2", "l1"));
        Assert.Equal("L l2", Update("a1", "a3", "l2"));
        Assert.Equal("", Update("a1", "a4", "l2"));
        Assert.Equal("E a4", Ack(E));
    }

    [Fact]
    public void Listener_with_intentions_does_not_wait_for_a_cluster()
    {
        Start("a1", "a1", "l1 p1");
        Assert.Equal("C b1 | L p2", Update("a1 b1", "a1", "l2 p2"));
        Assert.Equal("", Ack(L));
        Assert.Equal("L l2", Ack(C));
    }

    [Fact]
    public void Target_that_failed_to_load_gets_an_empty_assignment_until_it_has_a_real_one()
    {
        const string Empty = "E \n\u0001b";
        Start("a1", "a1", "l1");
        Assert.Equal("C b1", Update("a1 b1", "a1", "l1"));
        Assert.Equal(Empty, Request(E, "b", "unknown"));
        Assert.Equal(("", ""), (Ack(E), Ack(C)));
        Assert.Equal($"C b2 | {Empty}", Update("a1 b2", "a1", "l1"));
        Assert.Equal(("", ""), (Ack(E), Ack(C)));
        Assert.Equal("E b1", Update("a1 b2", "a1 b1", "l1"));
        Assert.Equal("", Ack(E));
        Assert.Equal("C b3", Update("a1 b3", "a1", "l1"));
    }

    [Fact]
    public void Cluster_that_is_withdrawn_in_flight_gets_an_empty_assignment()
    {
        Start("a1", "a1", "l1");
        Assert.Equal("C b1", Update("a1 b1", "a1", "l1"));
        Assert.Equal("", Update("a1 c1", "a1 c1", "l1"));
        Assert.Equal("E \n\u0001b", Request(E, "b"));
        Assert.Equal("", Ack(E));
        Assert.Equal("C c1", Ack(C));
    }

    [Fact]
    public void Partial_snapshot_removes_nothing()
    {
        Start("a1", "a1", "l1 m1");
        _core.Update(new ProxyResources(ResourceSet.Empty, ResourceSet.Empty, Parse("l2"), ResourceSet.Empty) { IsPartial = true });
        Assert.Equal(("L l2", ""), (Drain(), Ack(L)));
        Assert.Equal("L -m", Update("", "", "l2"));
    }

    [Fact]
    public void Rejected_resources_are_counted_until_they_are_accepted_or_removed()
    {
        Start("a1", "a1", "l1");
        Update("a1", "a1", "l2 m1");
        Ack(L, "bad");
        Assert.Equal(2, _core.RejectedCount);
        Assert.Equal(("L l3 -m", 1), (Update("a1", "a1", "l3"), _core.RejectedCount));
        Assert.Equal(("", 0), (Ack(L), _core.RejectedCount));
    }

    [Fact]
    public void Rejected_resources_are_retried_one_by_one_with_the_next_snapshot()
    {
        Start("a1", "a1", "l1");
        Assert.Equal("L l2 m1", Update("a1", "a1", "l2 m1"));
        Assert.Equal(("", ""), (Ack(L, "bad"), Request(L)));
        Assert.Equal("E a2 | L l2", Update("a1", "a2", "l2 m1"));
        Assert.Equal("L m1", Ack(L, "bad"));
        Assert.Equal(("", ""), (Ack(L), Ack(E)));
    }

    [Fact]
    public void Stale_nonce_acknowledges_nothing_but_its_subscriptions_apply()
    {
        Start("a1", "a1 b1", "l1");
        string stale = _nonces[E];
        Assert.Equal("E a2", Update("a1", "a2 b1", "l1"));
        Assert.False(_core.Receive(new DeltaRequest { TypeUrl = E.Url, Nonce = stale, Subscribe = { "b" } }, isEnvoy: true));
        Assert.Equal("", Drain());
        Assert.Equal("E b1", Ack(E));
    }

    [Fact]
    public void Reconnecting_client_gets_the_differences_and_keeps_endpoints_that_are_not_loaded()
    {
        Update("a1 b2", "", "l1");
        Assert.Equal("C b2", Reconnect(C, "a1 b1 c1"));
        Assert.Equal(("", ""), (Reconnect(E, "a1 b1"), Reconnect(L, "l1")));
        Assert.Equal("L", Ack(C));
        Assert.Equal("C -c", Ack(L));
        Assert.Equal("", Ack(C));
    }

    [Fact]
    public void Empty_lists_are_sent_once_and_nothing_precedes_the_first_snapshot()
    {
        Assert.Equal(("", "", ""), (Request(C), Request(L), Request(E)));
        Assert.Equal("C", Update("", "", ""));
        Assert.Equal(("L", ""), (Ack(C), Ack(L)));
    }

    [Fact]
    public void Star_subscribes_to_everything_until_it_is_dropped()
    {
        Update("", "a1 b1", "");
        Assert.Equal("E a1 b1", Request(E, "*", "a"));
        _core.Receive(new DeltaRequest { TypeUrl = E.Url, Nonce = _nonces[E], Unsubscribe = { "*" } }, isEnvoy: true);
        Assert.Equal("E a2", Update("", "a2 b2", ""));
    }

    [Fact]
    public void Only_Envoy_gets_all_clusters_despite_naming_one()
    {
        Update("a1 b1", "", "l1 m1");
        _core.Receive(new DeltaRequest { TypeUrl = L.Url, Subscribe = { "m" } }, isEnvoy: false);
        Assert.Equal("L m1", Drain());
        Assert.Equal("C a1 b1", Request(C, "a"));
    }

    [Fact]
    public void Subscriptions_are_bounded()
    {
        string[] names = [.. Enumerable.Range(0, DeltaSubscription.NamesMax).Select(static number => $"{number}")];
        Request(E, names);
        Assert.Contains("exceeds 100000 names", Assert.Throws<AdsException>(() => Request(E, "more")).Message, StringComparison.Ordinal);
        Assert.Throws<AdsException>(() => Request(ResourceType.Route, new string('x', DeltaSubscription.NameCharsMax + 1)));
    }

    [Fact]
    public void Each_certificate_of_a_gateway_has_its_own_response_and_a_rejected_one_is_retried_in_another_spelling()
    {
        Assert.Equal(("", "S a1"), (UpdateSecrets("a1 b1 c1"), Request(S, "a", "b")));
        Assert.Equal(("S b1", ""), (Ack(S, "no such file"), Ack(S)));
        Assert.Equal(("S b2", ""), (UpdateSecrets("a1 b2 c1"), Ack(S)));
        Assert.Equal(("S ./a1", "", 1), (Retry(), Ack(S, "no such file"), _core.RejectedCount));
        Assert.Equal(("S a1", "", 0), (Retry(), Ack(S), _core.RejectedCount));
        Assert.Equal("", Retry());

        string Retry()
        {
            _core.RetryRejected();
            return Drain();
        }
    }

    [Fact]
    public void Reconnecting_client_must_accept_both_spellings_of_a_certificate_that_it_lacks()
    {
        UpdateSecrets("a1 b1");
        Assert.Equal(("", "S b1"), (Reconnect(S, "a1"), Request(S, "b")));
        Assert.Equal(("S ./b1", "", 1), (Ack(S), Ack(S, "no such file"), _core.RejectedCount));
    }

    [Fact]
    public void Cluster_keeps_its_endpoints_and_type_until_the_client_requests_listeners()
    {
        Update("a1", "", "l1");
        Assert.Equal("C a1", Request(C));
        _core.Update(new ProxyResources(Parse("a2 b1"), ResourceSet.Empty, Parse("l1"), ResourceSet.Empty));
        Assert.Equal(("E \n\u0001a", "", "C b1", ""), (Request(E, "a"), Ack(E), Ack(C), Ack(C)));
        Assert.Equal(("C a2", "L l1"), (Request(L), Ack(C)));
    }

    private static ResourceSet Parse(string resources, bool hasChildren = false) => new(
        resources.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(text => new XdsResource(text[..1], Encoding.UTF8.GetBytes(text), hasChildren ? [text[..1]] : [])
            {
                IsProtected = text[0] == 'p',
            }));

    private void Start(string clusters, string endpoints, string listeners)
    {
        Update(clusters, endpoints, listeners);
        Assert.Equal(($"C {clusters}", "E a1", "", $"L {listeners}"), (Request(C), Request(E, "a"), Request(L), Ack(C)));
        Assert.Equal(("", ""), (Ack(E), Ack(L)));
    }

    private string Update(string clusters, string endpoints, string listeners)
    {
        _core.Update(new ProxyResources(Parse(clusters, hasChildren: true), Parse(endpoints), Parse(listeners), ResourceSet.Empty));
        return Drain();
    }

    private string UpdateSecrets(string secrets)
    {
        IEnumerable<XdsResource> all = Parse(secrets).Items.Select(
            static secret => secret.WithAlternative(new(secret.Name, Encoding.UTF8.GetBytes($"./{ModelEnvoy.GetText(secret)}"), [])));
        _core.Update(new ProxyResources(Parse(""), Parse(""), Parse(""), Parse("")) { Secrets = new(all) });
        return Drain();
    }

    private string Request(ResourceType type, params string[] names)
    {
        var request = new DeltaRequest { TypeUrl = type.Url };
        request.Subscribe.AddRange(names);
        return Receive(request);
    }

    private string Reconnect(ResourceType type, string held)
    {
        var request = new DeltaRequest { TypeUrl = type.Url };
        request.InitialVersions.AddRange(Parse(held).Items.Select(static resource => KeyValuePair.Create(resource.Name, resource.Version)));
        request.Subscribe.AddRange(request.InitialVersions.Select(static pair => pair.Key));
        return Receive(request);
    }

    private string Ack(ResourceType type, string? error = null) => Receive(new() { TypeUrl = type.Url, Nonce = _nonces[type], Error = error });

    private string Receive(DeltaRequest request)
    {
        Assert.True(_core.Receive(request, isEnvoy: true));
        return Drain();
    }

    private string Drain()
    {
        List<string> responses = [];
        while (_core.Next() is { } response)
        {
            _nonces[response.Type] = response.Nonce;
            responses.Add(string.Join(' ', (string[])[
                response.Type == C ? "C" : response.Type == E ? "E" : response.Type == L ? "L" : "S",
                .. response.Resources.Select(ModelEnvoy.GetText), .. response.Removed.Select(static name => $"-{name}")]));
        }

        return string.Join(" | ", responses);
    }
}
