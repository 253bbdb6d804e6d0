using System.Text;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using static Consul.Fast.Daemon.Tests.Server.Peering.CoreCluster;

namespace Consul.Fast.Daemon.Tests.Server.Peering;

/// <summary>Tests that a config entry costs the leader only what it changes, and that its effects reach the peer.</summary>
public sealed class ExportCostTests
{
    private const string Plain = "plain-sidecar-proxy", Front = "front-sidecar-proxy";

    /// <summary>These entries concern every exported service.</summary>
    private static readonly string[] s_globalKinds = [ConfigEntryKinds.ProxyDefaults, ConfigEntryKinds.ExportedServices];

    private static readonly Dictionary<string, string> s_unrelated = new()
    {
        [ConfigEntryKinds.ServiceDefaults] = """ "Name":"other","Protocol":"http" """,
        [ConfigEntryKinds.ServiceRouter] = """ "Name":"http" """,
        [ConfigEntryKinds.ServiceSplitter] = """ "Name":"http","Splits":[{"Weight":100}] """,
        [ConfigEntryKinds.ServiceResolver] = """ "Name":"other","ConnectTimeout":"3s" """,
        [ConfigEntryKinds.IngressGateway] = """ "Name":"in","Listeners":[{"Port":80,"Services":[{"Name":"other"}]}] """,
        [ConfigEntryKinds.TerminatingGateway] = """ "Name":"out","Services":[{"Name":"other"}] """,
        [ConfigEntryKinds.ServiceIntentions] = """ "Name":"other","Sources":[{"Name":"plain","Action":"deny"}] """,
        [ConfigEntryKinds.Mesh] = """ "TransparentProxy":{"MeshDestinationsOnly":true} """,
        [ConfigEntryKinds.ApiGateway] = """ "Name":"api","Listeners":[{"Name":"l","Port":80,"Protocol":"tcp"}] """,
        [ConfigEntryKinds.BoundApiGateway] = """ "Name":"api" """,
        [ConfigEntryKinds.HttpRoute] = """ "Name":"route" """,
        [ConfigEntryKinds.TcpRoute] = """ "Name":"route" """,
        [ConfigEntryKinds.InlineCertificate] = """ "Name":"certificate" """,
        [ConfigEntryKinds.FileSystemCertificate] = """ "Name":"certificate","Certificate":"c","PrivateKey":"k" """,
        [ConfigEntryKinds.JwtProvider] = """ "Name":"provider","JSONWebKeySet":{"Local":{"Filename":"k"}} """,
    };

    public static TheoryData<string> LocalKinds => [.. ConfigEntryKinds.All.Except(s_globalKinds)];

    /// <summary>Allocated bytes count the work: listing a service or reading its chain allocates, and so does encoding it.</summary>
    [Theory]
    [MemberData(nameof(LocalKinds))]
    public void Unrelated_entry_costs_the_same_with_many_exports_as_with_few(string kind)
    {
        string json = $$"""{"Kind":"{{kind}}",{{s_unrelated[kind]}}}""";
        Assert.InRange(Measure(exports: 500, json, sent: 0), 1, Measure(exports: 50, json, sent: 0) + 10_000);
    }

    [Fact]
    public void Service_that_enters_and_leaves_the_mesh_costs_the_same_with_many_exports_as_with_few()
    {
        const string Json = """{"Kind":"service-resolver","Name":"plain"}""";
        Assert.InRange(Measure(exports: 500, Json, sent: 1), 1, Measure(exports: 50, Json, sent: 1) + 10_000);
    }

    /// <summary>The exported service <c>front</c> redirects to <c>middle</c>, which redirects to <c>back</c>.</summary>
    [Theory]
    [InlineData("""{"Kind":"service-resolver","Name":"plain"}""", Plain)]
    [InlineData("""{"Kind":"service-resolver","Name":"back","Redirect":{"Service":"other"}}""", Front)]
    [InlineData("""{"Kind":"service-resolver","Name":"BACK","Failover":{"*":{"Service":"other"}}}""", Front)]
    [InlineData("""{"Kind":"service-router","Name":"http"}""", "http-sidecar-proxy")]
    [InlineData("""{"Kind":"service-splitter","Name":"http","Splits":[{"Weight":100}]}""", "http-sidecar-proxy")]
    [InlineData("""{"Kind":"service-defaults","Name":"s0","Protocol":"grpc"}""", "s0-sidecar-proxy")]
    [InlineData("""{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"plain"}]}""", Plain)]
    [InlineData("""{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"grpc"}}""", Front, "s0-sidecar-proxy")]
    public void Entry_that_changes_an_export_reaches_the_peer_and_so_does_its_deletion(string json, params string[] expected)
    {
        using CoreCluster cluster = CreateCluster(exports: 1, "http");
        var peer = new SessionUnderTest(cluster, "peer");
        var received = peer.Subscribe(PeerResourceType.Service).ToDictionary(static each => each.Id, GetContent);
        foreach (string op in (string[])[ConfigEntryRequest.Upsert, ConfigEntryRequest.Delete])
        {
            cluster.Configure(json, op);
            List<PeerMessage.Response> responses = peer.TakeResponses();
            Assert.Equal(expected, responses.Select(static response => response.Id).Order(StringComparer.Ordinal));
            foreach (PeerMessage.Response response in responses) received[response.Id] = GetContent(response);
            List<PeerMessage.Response> fresh = new SessionUnderTest(cluster, "peer").Subscribe(PeerResourceType.Service);
            Assert.Equal(fresh.ToDictionary(static each => each.Id, GetContent), received);
        }
    }

    [Fact]
    public void Mesh_entry_changes_the_addresses_that_the_peer_dials()
    {
        using CoreCluster cluster = CreateCluster(exports: 1);
        var peer = new SessionUnderTest(cluster, "peer");
        peer.Subscribe(PeerResourceType.Service, PeerResourceType.Addresses);
        cluster.Configure("""{"Kind":"mesh","Peering":{"PeerThroughMeshGateways":true}}""");
        Assert.Equal(SessionUnderTest.EncodeTexts("10.0.0.1:80"), Assert.Single(peer.TakeResponses()).Content.ToArray());
    }

    private static string GetContent(PeerMessage.Response response) => Convert.ToHexString(response.Content.Span);

    /// <summary>Returns the bytes allocated to write and delete an entry, after a first round that fills the caches.</summary>
    private static long Measure(int exports, string json, int sent)
    {
        using CoreCluster cluster = CreateCluster(exports);
        var peer = new SessionUnderTest(cluster, "peer");
        peer.Subscribe(PeerResourceType.Service, PeerResourceType.List);
        Assert.True(ConfigEntryInput.TryRead(Encoding.UTF8.GetBytes(json), out IConfigEntry? entry, out string error), error);
        WriteAndDelete();
        long before = GC.GetAllocatedBytesForCurrentThread();
        WriteAndDelete();
        return GC.GetAllocatedBytesForCurrentThread() - before;

        void WriteAndDelete()
        {
            foreach (string op in (string[])[ConfigEntryRequest.Upsert, ConfigEntryRequest.Delete])
            {
                Assert.Null(cluster.State.CheckExportedChains(entry.EntryKind, entry.Name, op == ConfigEntryRequest.Upsert ? entry : null));
                cluster.Configure(json, op);
                Assert.Equal(sent, peer.TakeResponses().Count);
                // Every proxy watches this query for its own service.
                Assert.Empty(cluster.State.TrustBundlesOfConsumers("unexported", watches: null).Value);
            }
        }
    }

    /// <summary>Creates a cluster with a mesh gateway, in which each numbered service has a resolver and intentions.</summary>
    private static CoreCluster CreateCluster(int exports, params string[] furtherExports)
    {
        var cluster = new CoreCluster("local");
        cluster.AddPeering("peer");
        CheckServiceNode gateway = CreateInstance("gateway", 1);
        cluster.Register(gateway with { Service = gateway.Service with { Kind = ServiceKinds.MeshGateway } });
        cluster.Configure("""{"Kind":"service-defaults","Name":"http","Protocol":"http"}""");
        cluster.Configure("""{"Kind":"service-resolver","Name":"middle","Redirect":{"Service":"back"}}""");
        cluster.Configure("""{"Kind":"service-resolver","Name":"front","Redirect":{"Service":"middle"}}""");
        string[] names = [.. Enumerable.Range(0, exports).Select(static number => $"s{number}")];
        foreach (string name in names) cluster.Configure($$"""{"Kind":"service-resolver","Name":"{{name}}"}""");
        foreach (string name in names)
            cluster.Configure($$"""{"Kind":"service-intentions","Name":"{{name}}","Sources":[{"Name":"plain","Action":"allow"}]}""");
        cluster.Export("peer", ["front", "plain", .. names, .. furtherExports]);
        return cluster;
    }
}
