using System.Net;
using System.Text.Json;
using Consul.Fast.Daemon.Compatibility;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Intentions;
using Consul.Fast.Daemon.Tests.Cli;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Newer;

/// <summary>What stays the same after a move from Consul 1.21, whose client agents keep running.</summary>
public sealed class MoveFrom121Tests
{
    private static readonly string s_snapshot = NewerRecording.GetPath("snapshot-1.21.snap");

    [Fact]
    public async Task Verify_reports_no_loss_and_names_the_intention_that_needs_recent_agents()
    {
        CliRun run = await CliRun.Create("snapshot", "verify", s_snapshot);
        Assert.Equal((0, ""), (run.Exit, run.Error));
        Assert.Contains("Note: the intention from \"web\" to \"picky\" uses Contains or IgnoreCase", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public void Listener_with_a_newer_protocol_is_named()
    {
        var compatibility = new SnapshotCompatibility();
        compatibility.Observe(new ApiGatewayConfigEntry { Name = "gw", Listeners = [new() { Name = "a", Protocol = "grpc" }, new() { Name = "b", Protocol = "tcp" }] });
        Assert.Equal(["listener \"a\" of API gateway \"gw\" stays closed, because its protocol grpc is not supported"], compatibility.Warnings);
    }

    [Theory]
    [InlineData("1.10")]
    [InlineData("1.21")]
    public async Task Links_of_a_terminating_gateway_say_whether_it_rewrites_the_host(string apiVersion)
    {
        await using TestServer server = await RestoreAsync(apiVersion);
        RpcResult<IReadOnlyList<GatewayService>> links = await ReadAsync(index: 0);
        Assert.Equal([("site", true), ("verbatim", false)], links.Value.Select(static link => (link.Service, link.AutoHostRewrite)));
        Assert.Equal(apiVersion == "1.21", (await server.GetAsync("/v1/catalog/gateway-services/term")).Body.Contains("AutoHostRewrite", StringComparison.Ordinal));

        Task<RpcResult<IReadOnlyList<GatewayService>>> changed = ReadAsync(links.Meta.Index);
        await server.PutAsync("/v1/config", """{"Kind":"terminating-gateway","Name":"term","Services":[{"Name":"site","DisableAutoHostRewrite":true},{"Name":"verbatim"}]}""");
        Assert.Equal([false, true], (await changed.WaitAsync(Until.Deadline)).Value.Select(static link => link.AutoHostRewrite));

        await server.PutAsync("/v1/config", """{"Kind":"terminating-gateway","Name":"term","Services":[{"Name":"*"}]}""");
        await server.PutAsync("/v1/catalog/register", """{"Node":"far","Address":"192.0.2.1","Service":{"Service":"later"}}""");
        Assert.True((await ReadAsync(index: 0)).Value.Single(static link => link.Service == "later").AutoHostRewrite);

        Task<RpcResult<IReadOnlyList<GatewayService>>> ReadAsync(ulong index) => server.PortServices
            .CallAsync(MeshViewMethods.GatewayServices, new ServiceSpecificRequest { ServiceName = "term", MinQueryIndex = index }).AsTask();
    }

    [Theory]
    [InlineData("10.0.0.1", true, "node 1.21.4")]
    [InlineData("::ffff:10.0.0.1", true, "node 1.20.1", "node 2.1.0")]
    [InlineData("10.0.0.1", true, "node 1.21.4", "node 1.16.3 left")]
    [InlineData("10.0.0.1", false, "node 1.20.0")]
    [InlineData("10.0.0.1", false, "node 1.21.4", "node 1.16.3")]
    [InlineData("10.0.0.1", false, "consul 1.21.4")]
    [InlineData("10.0.0.1", false, "node 1.21.4 left")]
    [InlineData("10.0.0.2", false, "node 1.21.4")]
    public async Task Header_matches_reach_only_agents_that_are_known_to_enforce_them(string caller, bool isEnforced, params string[] agents)
    {
        await using TestServer server = await RestoreAsync("1.21");
        var support = new HeaderMatchSupport();
        Assert.Equal(SourceIntention.Deny, (await MatchAsync()).Action);
        Member[] members =
        [
            .. agents.Select(static agent => agent.Split(' ')).Select(static (agent, i) => new Member(
                $"c{i}", IPAddress.Parse("10.0.0.1"), 8301 + i, [new("build", agent[1] + ":abc"), new("role", agent[0])],
                agent.Length > 2 ? MemberStatus.Left : MemberStatus.Alive)),
        ];
        foreach (Member member in members)
        {
            support.OnMemberEvent(new MemberEvent(MemberEventKind.Join, member with { Status = MemberStatus.Alive }));
            support.OnMemberEvent(new MemberEvent(member.Status == MemberStatus.Left ? MemberEventKind.Leave : MemberEventKind.Update, member));
        }

        Intention intention = await MatchAsync();
        Assert.Equal(isEnforced ? ("", "guest") : ("deny", null), (intention.Action, intention.Permissions?[0].Http!.Header![0].Contains));

        async Task<Intention> MatchAsync()
        {
            var request = new IntentionQueryRequest { Match = new("destination", [new("default", "picky")]) { WithSamenessGroups = false } };
            support.Mark(request, IPAddress.Parse(caller));
            return Assert.Single((await server.PortServices.CallAsync(IntentionMethods.Match, request)).Value.Matches![0]!);
        }
    }

    [Fact]
    public void Each_intention_that_becomes_a_deny_is_logged_once()
    {
        var log = new LogLines();
        var older = new OlderAgentIntentions(log);
        var plain = new Intention { SourceName = "web", DestinationName = "db", Action = "allow" };
        Intention picky = plain with { Jwt = new() { Providers = [new() { Name = "okta" }] } };
        foreach (Intention intention in (Intention[])[plain, picky, picky, picky with { SourceName = "api" }]) older.Convert(intention, knowsJwt: false);
        Assert.Equal(["source=web destination=db", "source=api destination=db"], log.Lines.Select(static line => line[line.IndexOf("source=", StringComparison.Ordinal)..]));
    }

    [Theory]
    [InlineData("1.10", "catalog/register", """{"Node":"far","Address":"192.0.2.1","Service":{"Service":"web"}}""", false)]
    [InlineData("1.21", "catalog/register", """{"Node":"far","Address":"192.0.2.1","Service":{"Service":"web"}}""", true)]
    [InlineData("1.21", "txn", """[{"Node":{"Verb":"set","Node":{"Node":"far","Address":"192.0.2.1","Datacenter":"dc1"}}}]""", true)]
    [InlineData("1.21", "catalog/register", """{"Node":"far","Address":"192.0.2.2"}""", false)]
    public async Task Node_that_is_repeated_without_its_locality_keeps_it(string apiVersion, string route, string body, bool isRetained)
    {
        await using TestServer server = await StartAsync(apiVersion);
        await server.PutAsync("/v1/catalog/register", """{"Node":"far","Address":"192.0.2.1","Locality":{"Region":"eu"}}""");
        Assert.Equal(200, (await server.PutAsync("/v1/" + route, body)).Status);
        Node node = server.Store.Current.FindNode("far")!;
        Assert.Equal(isRetained, node.Locality is not null);

        var own = new RegisterRequest { Datacenter = "dc1", Node = "far", Address = node.Address, RemovesLocality = true };
        Assert.Null((await server.PortServices.CallAsync(CatalogMethods.Register, own)).Error);
        Assert.Null(server.Store.Current.FindNode("far")!.Locality);
    }

    [Fact]
    public async Task Restored_entries_can_be_written_back_with_a_hash()
    {
        await using TestServer server = await RestoreAsync("1.21");
        int written = 0;
        foreach (string kind in ConfigEntryKinds.All.Except([ConfigEntryKinds.BoundApiGateway]))
        {
            foreach (JsonElement entry in (await server.GetAsync("/v1/config/" + kind)).Json.EnumerateArray())
            {
                Assert.Equal("true", (await server.PutAsync("/v1/config", """{"Hash":16406478318221243175,""" + entry.GetRawText()[1..])).Body);
                written++;
            }
        }

        Assert.Equal(8, written);
    }

    private static Task<TestServer> StartAsync(string apiVersion) => TestServer.StartAsync(new HttpOptions { ApiVersion = ApiVersion.Find(apiVersion)! });

    private static async Task<TestServer> RestoreAsync(string apiVersion)
    {
        TestServer server = await StartAsync(apiVersion);
        Assert.Equal(200, (await server.PutAsync("/v1/snapshot", await File.ReadAllBytesAsync(s_snapshot))).Status);
        return server;
    }
}
