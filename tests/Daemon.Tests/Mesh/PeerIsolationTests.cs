using System.Text;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Tests.Mesh;

/// <summary>Checks that names of a cluster peer never apply to local services, and that older agents are never allowed more.</summary>
public sealed class PeerIsolationTests : IAsyncLifetime
{
    private const string Exact = "/v1/connect/intentions/exact?destination=db&source=";

    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        await _server.MigrateIntentionsAsync();
        await WriteAsync("/v1/config", """{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}""");
        await WriteAsync("/v1/config", """
            {"Kind":"service-intentions","Name":"db","Sources":[{"Name":"web","Peer":"east","Action":"allow"},{"Name":"*","Action":"deny"},
            {"Name":"api","Permissions":[{"Action":"deny","HTTP":{"Header":[{"Name":"h","Exact":"x","IgnoreCase":true}]}},
            {"Action":"allow","HTTP":{"PathPrefix":"/"}}]}]}
            """);
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Source_of_a_peer_is_listed_but_never_matches()
    {
        Assert.Contains("\"SourcePeer\":\"east\"", (await _server.GetAsync("/v1/connect/intentions")).Body, StringComparison.Ordinal);
        Assert.DoesNotContain("east", (await _server.GetAsync("/v1/connect/intentions/match?by=source&name=web")).Body, StringComparison.Ordinal);
        Assert.DoesNotContain("east", (await _server.GetAsync("/v1/connect/intentions/match?by=destination&name=db")).Body, StringComparison.Ordinal);
        Assert.False((await _server.GetAsync("/v1/connect/intentions/check?source=web&destination=db")).Json.GetProperty("Allowed").GetBoolean());
        Reply authorized = await _server.SendAsync(HttpMethod.Post, "/v1/agent/connect/authorize", Encoding.UTF8.GetBytes("""
            {"Target":"db","ClientCertURI":"spiffe://11111111-2222-3333-4444-555555555555.consul/ns/default/dc/dc1/svc/web"}
            """));
        Assert.False(authorized.Json.GetProperty("Authorized").GetBoolean());

        await WriteAsync("/v1/catalog/register", """{"Node":"n1","Address":"127.0.0.1","Service":{"Service":"db"}}""");
        Assert.Empty(_server.Store.Current.PossibleCalls("web", isCaller: true, defaultAllow: true, watches: null).Value);
    }

    [Fact]
    public async Task Exact_requests_keep_local_and_peer_sources_apart()
    {
        Assert.Equal(404, (await _server.GetAsync(Exact + "web")).Status);
        await WriteAsync(Exact + "web", """{"Action":"deny"}""");
        Assert.Equal(400, (await _server.PutAsync(Exact + "peer:east/web", """{"Action":"allow"}""")).Status);
        Assert.Equal(400, (await _server.PutAsync(Exact + "web", """{"Action":"allow","SourcePeer":"east"}""")).Status);
        Assert.Equal(400, (await _server.DeleteAsync(Exact + "peer:east/web")).Status);
        Assert.Equal("deny", (await _server.GetAsync(Exact + "web")).Json.GetProperty("Action").GetString());
        Assert.Equal(200, (await _server.DeleteAsync(Exact + "web")).Status);
        Assert.Equal("allow", (await _server.GetAsync(Exact + "peer:east/web")).Json.GetProperty("Action").GetString());
    }

    [Fact]
    public async Task Older_agent_gets_a_deny_instead_of_conditions_that_it_would_drop()
    {
        var request = new IntentionQueryRequest
        {
            Datacenter = "dc1",
            Match = new IntentionQueryMatch(IntentionQueryMatch.Destination, [new IntentionMatchEntry("default", "db")]),
        };
        IReadOnlyList<Intention> matches = (await _server.PortServices.CallAsync(IntentionMethods.Match, request)).Value.Matches![0]!;
        Assert.Equal(["api deny 0", "* deny 0"], matches.Select(static one => $"{one.SourceName} {one.Action} {one.Permissions?.Count ?? 0}"));
        Assert.Contains("IgnoreCase", (await _server.GetAsync("/v1/connect/intentions/match?by=destination&name=db")).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(IntentionQueryMatch.Destination, "db", true)]
    [InlineData(IntentionQueryMatch.Source, "web", false)]
    public async Task Agent_that_knows_peers_gets_their_sources_only_for_a_destination(string type, string name, bool expected)
    {
        var match = new IntentionQueryMatch(type, [new IntentionMatchEntry("default", name)]);
        foreach (IntentionQueryRequest request in new IntentionQueryRequest[]
            { new() { Match = match, KnowsPeers = true }, new() { Match = match with { WithSamenessGroups = false } } })
        {
            request.Datacenter = "dc1";
            IndexedIntentionMatches reply = (await _server.PortServices.CallAsync(IntentionMethods.Match, request)).Value;
            Assert.Equal((expected, false), (reply.Matches![0]!.Any(static one => one.SourcePeer == "east"), reply.HasPeers));
        }
    }

    [Fact]
    public async Task Newer_API_version_lists_the_source_of_a_peer_among_the_matches()
    {
        await using TestServer server = await TestServer.StartAsync(new HttpOptions { ApiVersion = ApiVersion.V121 });
        await server.MigrateIntentionsAsync();
        await server.PutAsync("/v1/config", """{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"web","Peer":"east","Action":"allow"}]}""");
        Reply matches = await server.GetAsync("/v1/connect/intentions/match?by=destination&name=db");
        Assert.Equal("east", matches.Json.GetProperty("db")[0].GetProperty("SourcePeer").GetString());
    }

    [Fact]
    public void Intention_with_a_JWT_requirement_allows_no_connection()
    {
        var jwt = new IntentionJwtRequirement { Providers = [new IntentionJwtProvider { Name = "okta" }] };
        var intention = new Intention { SourceName = "web", DestinationName = "db", Action = SourceIntention.Allow, Jwt = jwt };
        Assert.False(IntentionDecision.From(intention, defaultAllow: true).Allowed);
        Assert.Equal(SourceIntention.Deny, Storage.ConfigEntries.Core.IntentionList.ForOlderAgents(intention).Action);
    }

    [Fact]
    public async Task Upstream_of_a_peer_is_not_in_the_local_topology()
    {
        await WriteAsync("/v1/catalog/register", """{"Node":"n1","Address":"127.0.0.1","Service":{"Service":"db"}}""");
        await WriteAsync("/v1/catalog/register", """
            {"Node":"n1","Address":"127.0.0.1","Service":{"Kind":"connect-proxy","Service":"web-proxy","Port":1,"Proxy":{"DestinationServiceName":"web",
            "Upstreams":[{"DestinationName":"db","DestinationPeer":"east","LocalBindPort":2}]}}}
            """);
        Assert.Contains("\"DestinationPeer\":\"east\"", (await _server.GetAsync("/v1/catalog/service/web-proxy")).Body, StringComparison.Ordinal);
        Assert.Empty(_server.Store.Current.Topology("web", "", "dc1", defaultAllow: false, watches: null).Value.Upstreams!);
    }

    private async Task WriteAsync(string path, string body) => Assert.Equal("true", (await _server.PutAsync(path, body)).Body.Trim());
}
