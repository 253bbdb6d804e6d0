using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Peers;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Envoy.Peers;

/// <summary>Evaluates the rules of an exported service with <see cref="RbacModel"/>, for honest and for forged identities.</summary>
public sealed class PeerIntentionTests : IDisposable
{
    private const string Local = "td.consul";
    private const string Gateway = $"spiffe://{Local}/gateway/mesh/dc/dc1";

    private static readonly string[] s_services = ["a", "a.b", "aab"];

    /// <summary>As regular expressions, the first domain would match the second, and the third would match every other.</summary>
    private static readonly TrustedPeer[] s_peers =
        [new("dotted", "e.st", new([])), new("plain", "east", new([])), new("greedy", "(x|.*)", new([]))];

    private readonly FakeSnapshot _snapshot = new();

    public void Dispose() => _snapshot.Dispose();

    [Fact]
    public void Policies_decide_like_the_first_intention_for_the_callers_own_cluster() => Gen.Int.Holds(
        seed =>
        {
            var scenario = Scenario.Create(new Random(seed));
            JsonNode rules = Translate(scenario).Rules;
            foreach ((string peer, string service, RbacModel request) in ListCallers(scenario))
            {
                Intention? first = scenario.Intentions.FirstOrDefault(
                    intention => intention.SourcePeer == peer && (intention.SourceName == service || intention.SourceName == "*"));
                bool expected = first is null ? scenario.DefaultAllow : first.Action == "allow";
                if (expected != request.IsAllowedBy(rules)) Assert.Fail($"{peer}/{service} should be allowed: {expected}\n{rules}");
            }
        },
        rounds: 60);

    [Fact]
    public void Forged_identity_never_gains_the_access_of_another_cluster() => Gen.Int.Holds(
        seed =>
        {
            var random = new Random(seed);
            string attacker = s_peers[random.Next(s_peers.Length)].Name;
            var scenario = Scenario.Create(random);

            // The attacker's cluster and the local service "a" are denied, whatever the other intentions allow.
            Intention[] denials = [Scenario.CreateIntention(attacker, "*", "deny"), Scenario.CreateIntention("", "a", "deny")];
            scenario = scenario with { Peers = s_peers, Intentions = [.. denials, .. scenario.Intentions] };
            JsonNode rules = Translate(scenario).Rules;
            foreach (RbacModel request in ListForgeries(s_peers.Single(peer => peer.Name == attacker).TrustDomain))
            {
                if (request.IsAllowedBy(rules)) Assert.Fail($"{request} {string.Join(' ', [.. request.OtherNames, .. request.Headers.Values])}\n{rules}");
            }
        },
        rounds: 30);

    [Theory]
    [InlineData("a", ";DNS=*.ingress.consul.;DNS=*.ingress.dc2.consul.", "", true)]
    [InlineData("a", "", "CN=a,O=b", true)]
    [InlineData("b", ";DNS={0}", "", false)]
    [InlineData("b", ";DNS=x;URI={0}", "", false)]
    [InlineData("b", ";DNS=x\";URI={0}", "", false)]
    [InlineData("b", "", "CN=x\\\";URI={0},", false)]
    public void Only_the_first_URI_identifies_a_service_within_its_peer(string service, string names, string subject, bool isAllowed)
    {
        string allowed = Identify("east", "a");
        var scenario = new Scenario([Scenario.CreateIntention("plain", "a", "allow")], s_peers, false, IsHttp: true, EnvoyVersion.Latest);
        string element = (Describe(Identify("east", service), subject) + names).Replace("{0}", allowed);
        Assert.Equal(isAllowed, ConnectViaGateway(element).IsAllowedBy(Translate(scenario).Rules));
    }

    [Fact]
    public void Loss_of_access_is_detected_when_intentions_or_peers_change() => Gen.Int.Holds(
        seed =>
        {
            var random = new Random(seed);
            Scenario before = Scenario.Create(random), other = Scenario.Create(random);
            Scenario after = random.Next(2) == 0 ? before with { Peers = other.Peers } : before with { Intentions = other.Intentions };
            ((JsonNode oldRules, AccessSummary oldAccess), (JsonNode newRules, AccessSummary newAccess)) = (Translate(before), Translate(after));
            bool hasLoser = ListCallers(before).Any(caller => caller.Request.IsAllowedBy(oldRules)
                && !((caller.Peer == "" || after.Peers.Any(peer => peer.Name == caller.Peer)) && caller.Request.IsAllowedBy(newRules)));
            Assert.Equal(hasLoser, oldAccess.MayLoseAccess(newAccess));
        },
        rounds: 40);

    private static string Identify(string domain, string service) => $"spiffe://{domain}/ns/default/dc/dc2/svc/{service}";

    private static RbacModel Connect(string principal, string? forwarded = null, params string[] otherNames) =>
        new(principal, "/", forwarded is null ? [] : new Dictionary<string, string> { ["x-forwarded-client-cert"] = forwarded })
        {
            OtherNames = otherNames,
        };

    /// <summary>Formats one element of the header as Envoy does.</summary>
    private static string Describe(string uri, string subject = "") => $"By={Gateway};Hash=00;Subject=\"{subject}\";URI={uri}";

    /// <summary>The gateway replaces the header, and the sidecar appends the gateway's certificate.</summary>
    private static RbacModel ConnectViaGateway(string element) => Connect(Gateway, $"{element},{Describe(Gateway)}");

    private static IEnumerable<(string Peer, string Service, RbacModel Request)> ListCallers(Scenario scenario) =>
        from peer in scenario.Peers.Prepend(new TrustedPeer("", Local, new([])))
        from service in s_services.Append("unnamed")
        let uri = Identify(peer.TrustDomain, service)
        select (peer.Name, service, scenario.IsHttp && peer.Name != "" ? ConnectViaGateway(Describe(uri)) : Connect(uri, Describe(uri)));

    /// <summary>Lists what a peer's CA, that peer's services, and the local service <c>a</c> can present.</summary>
    private static IEnumerable<RbacModel> ListForgeries(string domain)
    {
        string own = Identify(domain, "a"), local = Identify(Local, "a"), unusual = $"spiffe://{domain}/ns/other/dc/dc2/svc/a";
        yield return Connect(unusual);
        yield return ConnectViaGateway(Describe(unusual));
        yield return ConnectViaGateway(Describe(own) + ";DNS=name");
        yield return ConnectViaGateway(Describe(local));
        yield return Connect(Gateway);
        foreach (string victim in s_peers.Select(static peer => peer.TrustDomain).Append(Local).Select(static other => Identify(other, "aab")))
        {
            yield return Connect(local, $"{Describe(victim)},{Describe(local)}");
            foreach (string first in new[] { own, unusual })
            {
                yield return Connect(first, Describe(first), victim);
                yield return Connect(first, $"{Describe(victim)},{Describe(first)}", Gateway);
                yield return ConnectViaGateway($"{Describe(first)};URI={victim}");
                yield return ConnectViaGateway($"{Describe(first)};DNS=x;URI={victim}");
                yield return ConnectViaGateway($"{Describe(first)};DNS={victim}");
                yield return ConnectViaGateway(Describe(first, subject: $"CN=x;URI={victim},"));
            }
        }
    }

    private (JsonNode Rules, AccessSummary Summary) Translate(Scenario scenario)
    {
        _snapshot.Agent = _snapshot.Agent with { IntentionsAllowByDefault = scenario.DefaultAllow };
        var access = new InboundAccess(scenario.Intentions, new TrustedPeers(Local, new(scenario.Peers)));
        var enforcer = new IntentionEnforcer(_snapshot, access, mesh: null, scenario.Version);
        return (ProtoDecoder.Canonicalize("envoy.config.rbac.v3.RBAC", enforcer.BuildRules(scenario.IsHttp)), enforcer.Summarize(scenario.IsHttp));
    }

    /// <param name="Peers">The peers to which the service is exported. The intentions also name the others.</param>
    private sealed record Scenario(IReadOnlyList<Intention> Intentions, TrustedPeer[] Peers, bool DefaultAllow, bool IsHttp, EnvoyVersion Version)
    {
        public static Scenario Create(Random random)
        {
            IEnumerable<Intention> intentions = Enumerable.Range(0, random.Next(10)).Select(_ => CreateIntention(
                Pick(["", .. s_peers.Select(static peer => peer.Name)]), Pick(["*", .. s_services]), Pick(["allow", "deny"]), Pick(["web", "*"])));
            return new(
                IntentionList.Sorted(intentions.DistinctBy(static one => (one.SourcePeer, one.SourceName, one.DestinationName))),
                [.. s_peers.Where(_ => random.Next(3) > 0)], random.Next(2) == 0, random.Next(2) == 0, new EnvoyVersion(random.Next(2) == 0 ? 18 : 36));

            string Pick(string[] items) => items[random.Next(items.Length)];
        }

        public static Intention CreateIntention(string peer, string source, string action, string destination = "web") => new()
        {
            SourcePeer = peer,
            SourceName = source,
            DestinationName = destination,
            Precedence = (destination == "*" ? 6 : 9) - (source == "*" ? 1 : 0),
            Action = action,
        };
    }
}
