using System.Text;
using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.ConfigEntries;
using static Consul.Fast.Daemon.Tests.Newer.NewerRecording;

namespace Consul.Fast.Daemon.Tests.Newer;

/// <summary>Replays the RPCs of Consul 1.16 client agents against a server that has restored their cluster's snapshot.</summary>
public sealed class NewerAgentTests
{
    [Theory]
    [InlineData("1.10", "api.default.dc1")]
    [InlineData("1.21", "api.default.default.dc1")]
    public async Task Chain_IDs_follow_the_request(string apiVersion, string httpId)
    {
        await using TestServer server = await RestoreAsync(apiVersion);
        Assert.Equal(ReadReply(DiscoveryChainMethods.Get)!.StartNode, (await ReplayAsync(server, DiscoveryChainMethods.Get))!.StartNode);
        var older = await server.PortServices.CallAsync(DiscoveryChainMethods.Get, new DiscoveryChainRequest { Name = "api" });
        Assert.Equal("resolver:api.default.dc1", older.Value!.StartNode);
        Reply response = await server.GetAsync("/v1/discovery-chain/api?cached");
        Assert.Equal("resolver:" + httpId, response.Json.GetProperty("Chain").GetProperty("StartNode").GetString());
    }

    [Fact]
    public async Task Only_an_agent_that_enforces_JWT_requirements_gets_them()
    {
        await using TestServer server = await RestoreAsync();
        Intention expected = Assert.Single(ReadReply(IntentionMethods.Match).Matches![0]!);
        Intention actual = Assert.Single((await ReplayAsync(server, IntentionMethods.Match)).Matches![0]!);
        Assert.NotNull(actual.Jwt);
        Assert.Equal(Encode(expected, IntentionCodec.Write), Encode(actual, IntentionCodec.Write));

        IntentionQueryRequest older = ReadRequest(IntentionMethods.Match);
        older.Match = older.Match! with { WithSamenessGroups = null };
        actual = Assert.Single((await server.PortServices.CallAsync(IntentionMethods.Match, older)).Value.Matches![0]!);
        Assert.Equal((SourceIntention.Deny, null), (actual.Action, actual.Jwt));
    }

    [Fact]
    public async Task Header_match_that_the_agent_would_drop_still_denies()
    {
        await using TestServer server = await RestoreAsync();
        Reply written = await server.PutAsync("/v1/config", """
            {"Kind":"service-intentions","Name":"secured",
             "Sources":[{"Name":"web","Permissions":[{"Action":"allow","HTTP":{"Header":[{"Name":"a","Exact":"b","IgnoreCase":true}]}}]}]}
            """);
        Assert.Equal(200, written.Status);
        Intention actual = Assert.Single((await ReplayAsync(server, IntentionMethods.Match)).Matches![0]!);
        Assert.Equal((SourceIntention.Deny, null), (actual.Action, actual.Permissions));
    }

    [Fact]
    public async Task Lists_of_exported_services_match_the_recording()
    {
        await using TestServer server = await RestoreAsync();
        Assert.Equal(
            ReadReply(MeshViewMethods.ExportedServicesForPeer), await ReplayAsync(server, MeshViewMethods.ExportedServicesForPeer));
        Assert.Equal(
            List(ReadReply(MeshViewMethods.ExportedPeeredServices)),
            List(await ReplayAsync(server, MeshViewMethods.ExportedPeeredServices)));

        static string[] List(IndexedExportedServiceList exported) =>
            [.. exported.Services!.SelectMany(static peer => peer.Value!.Select(service => $"{peer.Key} {service.Name}"))];
    }

    [Fact]
    public async Task Service_with_only_a_virtual_IP_is_an_upstream_and_a_destination_is_not()
    {
        await using TestServer server = await RestoreAsync();
        string[] names = [.. (await ReplayAsync(server, MeshViewMethods.IntentionUpstreams)).Select(static service => service.Name)];
        Assert.Contains(Assert.Single(ReadReply(MeshViewMethods.IntentionUpstreams)).Name, names);
        Assert.DoesNotContain("outside", names);
    }

    [Theory]
    [InlineData("1.10", "")]
    [InlineData("1.21", "service")]
    public async Task Sidecar_finds_the_gateway_of_a_destination_and_the_gateway_its_kind(string apiVersion, string catalogKind)
    {
        await using TestServer server = await RestoreAsync(apiVersion);
        Assert.Equal(
            ReadReply(MeshViewMethods.ServiceGateways).Select(static gateway => (gateway.Node.Name, gateway.Service.Id)),
            (await ReplayAsync(server, MeshViewMethods.ServiceGateways)).Select(static gateway => (gateway.Node.Name, gateway.Service.Id)));
        Assert.Equal(
            [("legacy", catalogKind), ("outside", ReadReply(MeshViewMethods.GatewayServices)[1].ServiceKind)],
            (await ReplayAsync(server, MeshViewMethods.GatewayServices)).Select(static link => (link.Service, link.ServiceKind)));
    }

    [Fact]
    public async Task Exported_services_entry_has_its_kind()
    {
        await using TestServer server = await RestoreAsync();
        Reply response = await server.GetAsync("/v1/config/exported-services/default");
        Assert.Equal("exported-services", response.Json.GetProperty("Kind").GetString());
    }

    [Theory]
    [InlineData("""{"Mode":"sequential"}""", true)]
    [InlineData("""{"Mode":"order-by-locality"}""", false)]
    [InlineData("""{"Mode":"sequential","Regions":["a"]}""", false)]
    public async Task Only_the_default_failover_policy_is_accepted(string policy, bool isAccepted)
    {
        await using TestServer server = await TestServer.StartAsync();
        Reply response = await server.PutAsync("/v1/config", $$"""{"Kind":"proxy-defaults","Name":"global","FailoverPolicy":{{policy}}}""");
        Assert.Equal(isAccepted ? 200 : 400, response.Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Persisted_auto_config_names_the_cipher_preference_only_if_it_is_set(bool isSet)
    {
        var response = new AutoConfigResponse { Config = new() { Tls = new() { PreferServerCipherSuites = isSet } } };
        string file = Encoding.UTF8.GetString(AutoConfigJson.Encode(response));
        Assert.Equal(isSet, file.Contains("PreferServerCipherSuites", StringComparison.Ordinal));
    }

    private static async Task<TestServer> RestoreAsync(string apiVersion = "1.10")
    {
        TestServer server = await TestServer.StartAsync(new HttpOptions { ApiVersion = ApiVersion.Find(apiVersion)! });
        Assert.Equal(200, (await server.PutAsync("/v1/snapshot", await File.ReadAllBytesAsync(GetPath("full.snap")))).Status);
        return server;
    }

    private static async Task<TReply> ReplayAsync<TRequest, TReply>(TestServer server, ServiceMethod<TRequest, TReply> method)
        where TRequest : QueryRequest
    {
        TRequest request = ReadRequest(method);
        request.MinQueryIndex = 0;
        RpcResult<TReply> reply = await server.PortServices.CallAsync(method, request);
        Assert.Null(reply.Error);
        return reply.Value;
    }
}
