using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Server.Peering;
using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using static Consul.Fast.Daemon.Tests.Server.Peering.CoreCluster;

namespace Consul.Fast.Daemon.Tests.Server.Peering;

/// <summary>Tests what a peer can make this cluster store and trust.</summary>
public sealed class UntrustedPeerTests : IDisposable
{
    private readonly CoreCluster _local = new("local");

    public void Dispose() => _local.Dispose();

    [Fact]
    public void Imports_lose_the_fields_that_configure_this_cluster()
    {
        CheckServiceNode sent = CreateInstance("web", 1);
        sent = new CheckServiceNode(
            sent.Node with { PeerName = "other" },
            sent.Service with
            {
                PeerName = "other",
                Connect = ServiceConnect.None with { Native = true, PeerMeta = new PeeringServiceMeta { Sni = ["db"] } },
                Proxy = ServiceProxy.None with { DestinationServiceName = "db" },
            },
            [new HealthCheck { CheckId = "c", Node = "n9", Status = "maintenance", Type = "session", Definition = new() { Http = "http://x" } }]);
        _local.AddPeering("other");
        Assert.Null(Connect("a").PushService("web", sent));

        CheckServiceNode stored = Assert.Single(_local.Imported("a", "web"));
        Assert.Equal((ServiceConnect.None, ServiceProxy.None), (stored.Service.Connect, stored.Service.Proxy));
        HealthCheck check = Assert.Single(stored.Checks);
        Assert.Equal(("n1", "web-1", "critical", "", ""), (check.Node, check.ServiceId, check.Status, check.Type, check.Definition.Http));
        Assert.Empty(_local.ImportedNames("other"));
        Assert.Empty(_local.State.Services(watches: null).Value);
    }

    [Fact]
    public void Malformed_service_is_rejected_alone_and_reported_until_it_is_corrected()
    {
        SessionUnderTest peer = Connect("a");
        CheckServiceNode valid = CreateInstance("web", 1);
        CheckServiceNode[] invalid =
        [
            valid with { Node = new Node() }, valid with { Node = null! }, valid with { Service = null! },
            valid with { Node = valid.Node with { Name = "a\0b" } }, valid with { Node = valid.Node with { Id = "not a UUID" } },
            valid with { Service = valid.Service with { Service = "db" } },
            valid with { Service = valid.Service with { Kind = ServiceKinds.MeshGateway } },
            valid with { Service = valid.Service with { Tags = [new string('x', ImportDecoder.RecordBytesMax)] } },
            valid with { Checks = [.. Enumerable.Repeat(valid.Checks[0], 9)] },
        ];
        Assert.All(invalid, instance => Assert.NotNull(peer.PushService("web", CreateInstance("web", 2), instance)));
        Assert.Null(peer.PushService("db", CreateInstance("db", 1)));
        Assert.Equal(["db"], _local.ImportedNames("a"));
        Assert.StartsWith("the latest version of the peer's service \"web\" is rejected: ", Assert.Single(peer.Session.Importer.Problems.All), StringComparison.Ordinal);

        Assert.Null(peer.PushService("web", valid));
        Assert.Empty(peer.Session.Importer.Problems.All);
    }

    [Theory]
    [InlineData(PeerProblems.CountMax, false)]
    [InlineData(PeerProblems.CountMax + 1, true)]
    public void Stream_ends_instead_of_appearing_healthy_with_unreported_rejections(int rejected, bool ends)
    {
        SessionUnderTest peer = Connect("a");
        for (int i = 0; i < rejected; i++) Assert.NotNull(peer.Push(PeerResourceType.Service, $"s{i}", content: [0x0a, 5]));
        for (int i = 0; i < PeerProblems.CountMax; i++)
        {
            peer.Session.CheckProgress(peer.Now);
            Assert.Null(peer.PushService($"s{i}", CreateInstance($"s{i}", 1)));
        }

        peer.Session.CheckProgress(peer.Now);
        Assert.Equal(ends, peer.Session.End is not null);
    }

    [Theory]
    [InlineData("local.consul", "is the importer's own")]
    [InlineData("LOCAL.consul", "is the importer's own")]
    [InlineData("first.consul", "belongs to another peering")]
    [InlineData("dc1.internal.local.consul", "is not a cluster ID")]
    [InlineData(".*.consul", "is not a cluster ID")]
    [InlineData("", "is not a cluster ID")]
    public void Peer_cannot_claim_a_foreign_trust_domain(string domain, string expected)
    {
        Assert.Null(Connect("first").PushBundle("first.consul", Roots[1]));
        SessionUnderTest peer = Connect("second");
        Assert.Contains(expected, peer.PushBundle(domain, Roots[1], Roots[2]), StringComparison.Ordinal);
        Assert.Contains(expected, peer.PushService("db-sidecar-proxy", CreateSidecar(domain)), StringComparison.Ordinal);
        Assert.Equal(["first"], _local.State.TrustBundles(watches: null).Value.Select(static bundle => bundle.PeerName));
        Assert.Empty(_local.ImportedNames("second"));
    }

    [Fact]
    public void Datacenters_of_one_peer_share_a_trust_domain_through_a_rotation()
    {
        SessionUnderTest attacker = Connect("attacker"), first = Connect("first"), second = Connect("second");
        Assert.Null(attacker.PushBundle("own.consul", Roots[3]));
        Assert.Null(first.PushBundle("shared.consul", Roots[1]));
        Assert.Null(second.PushBundle("shared.consul", Roots[1]));
        // Its bundle is the oldest, so it would own the domain.
        Assert.NotNull(attacker.PushBundle("shared.consul", Roots[1]));

        Assert.NotNull(second.PushBundle("shared.consul", Roots[1], Roots[2]));
        Assert.Null(first.PushBundle("shared.consul", Roots[1], Roots[2]));
        second.Now += PeerImporter.RejectionBackoff;
        Assert.Null(Assert.Single(second.Run().OfType<PeerMessage.Request>()).Error);
        Assert.Equal([Roots[1], Roots[2]], _local.State.Peering("second", watches: null).Value!.PeerCaPems);
        Assert.Empty(second.Session.Importer.Problems.All);
    }

    [Fact]
    public void Bundle_holds_only_certificates()
    {
        SessionUnderTest peer = Connect("a");
        Assert.NotNull(peer.PushBundle("a.consul"));
        Assert.NotNull(peer.PushBundle("a.consul", "no certificate"));
        Assert.NotNull(peer.PushBundle("a.consul", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----"));
        Assert.Null(peer.PushBundle("a.consul", Roots[1] + "-----BEGIN X509 CRL-----\nAAAA\n-----END X509 CRL-----"));
        Assert.Equal([Roots[1]], _local.State.TrustBundle("a", watches: null).Value!.RootPems);
    }

    [Theory]
    [InlineData("db.default.default.x.external.a.consul", "spiffe://a.consul/ns/default/dc/dc1/svc/db", null)]
    [InlineData("db.default.dc1.internal.local.consul", "spiffe://a.consul/ns/default/dc/dc1/svc/db", "is not that of the exported service")]
    [InlineData("web.default.default.x.external.a.consul", "spiffe://a.consul/ns/default/dc/dc1/svc/db", "is not that of the exported service")]
    [InlineData("db.default.default.x.external.a.consul", "spiffe://local.consul/ns/default/dc/dc1/svc/db", "two trust domains")]
    [InlineData("db.default.default.x.external.b.consul", "spiffe://b.consul/ns/default/dc/dc1/svc/db", "not that of the peer's trust bundle")]
    [InlineData("db.default.default.x.external.a.consul", "spiffe://a.consul/agent/server/dc/dc1", "is not the SPIFFE ID of a service")]
    public void Sidecar_names_only_the_peers_identities(string sni, string id, string? expected)
    {
        SessionUnderTest peer = Connect("a");
        Assert.Null(peer.PushBundle("a.consul", Roots[1]));
        string? error = peer.PushService("db-sidecar-proxy", CreateSidecar(sni, id));
        Assert.Equal(expected is null, _local.ImportedNames("a").Length == 1);
        Assert.Contains(expected ?? "", error ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void Identity_of_a_failover_target_in_another_peer_is_dropped()
    {
        const string Usable = "spiffe://a.consul/ns/default/dc/dc1/svc/db";
        CheckServiceNode sidecar = CreateSidecar("db.default.default.x.external.a.consul", Usable);
        PeeringServiceMeta meta = sidecar.Service.Connect.PeerMeta! with { SpiffeId = [Usable, "spiffe://a.consul/ns/default/dc//svc/db"] };
        Assert.Null(Connect("a").PushService(
            "db-sidecar-proxy", sidecar with { Service = sidecar.Service with { Connect = sidecar.Service.Connect with { PeerMeta = meta } } }));
        CheckServiceNode stored = Assert.Single(_local.State.ImportedFrom("a").CheckServiceNodes("db-sidecar-proxy", watches: null).Value);
        Assert.Equal([Usable], stored.Service.Connect.PeerMeta!.SpiffeId);
    }

    [Fact]
    public void Only_a_dialer_stores_addresses_and_only_valid_ones()
    {
        Assert.NotNull(Connect("dialer").Push(PeerResourceType.Addresses, "", SessionUnderTest.EncodeTexts("10.0.0.1:8503")));
        _local.AddPeering("acceptor", acceptorId: "id");
        var peer = new SessionUnderTest(_local, "acceptor");
        string[][] invalid = [[], ["host"], ["host:0"], [":1"], ["a b:1"], [.. Enumerable.Repeat("host:1", ImportDecoder.AddressesMax + 1)]];
        Assert.All(invalid, addresses => Assert.NotNull(peer.Push(PeerResourceType.Addresses, "", SessionUnderTest.EncodeTexts(addresses))));
        Assert.Empty(_local.Imports);
        Assert.Null(peer.Push(PeerResourceType.Addresses, "", SessionUnderTest.EncodeTexts("[::1]:8503", "host:443")));
        Assert.Equal(["[::1]:8503", "host:443"], _local.State.Peering("acceptor", watches: null).Value!.PeerServerAddresses);
    }

    [Fact]
    public void Memory_of_all_peers_is_limited_together_even_if_one_is_disconnected()
    {
        Assert.Null(Connect("a").PushService("x", Create("x", 90)));
        _local.AddPeering("b");
        long limit = Create("x", 100).Sum(MemoryEstimate.ForInstance);
        var memory = new ImportMemory(limit);
        var peer = new SessionUnderTest(_local, "b", memory: memory);

        Assert.Contains("of memory for one service", peer.PushService("z", Create("z", 30)), StringComparison.Ordinal);
        Assert.Null(peer.PushService("z", Create("z", 9)));
        Assert.Contains("of memory for all peers together", peer.PushService("y", Create("y", 5)), StringComparison.Ordinal);
        Assert.Null(peer.PushService("z", Create("z", 9, CheckStatus.Critical)));

        Assert.Null(new SessionUnderTest(_local, "a", memory: memory).PushList());
        peer.Now += PeerImporter.RejectionBackoff;
        peer.Run();
        Assert.Equal(["y", "z"], _local.ImportedNames("b"));
        Assert.Empty(peer.Session.Importer.Problems.All);

        static CheckServiceNode[] Create(string service, int count, string status = CheckStatus.Passing) =>
            [.. Enumerable.Range(100, count).Select(number => CreateInstance(service, number, status))];
    }

    [Fact]
    public void Catalog_limits_hold_across_streams_and_name_their_settings()
    {
        var limits = new PeeringLimits { MaxServices = 2, MaxInstances = 3, MaxImportSize = 2000 };
        SessionUnderTest peer = Connect("a", limits);
        Assert.Null(peer.PushService("a", CreateInstance("a", 1), CreateInstance("a", 2)));
        Assert.Null(peer.PushService("b", CreateInstance("b", 1)));

        peer = new SessionUnderTest(_local, "a", limits);
        CheckServiceNode large = CreateInstance("a", 1);
        large = large with { Service = large.Service with { Tags = [new string('x', 2000)] } };
        Assert.Contains(PeeringLimits.ServicesKey, peer.PushList([.. Enumerable.Repeat("a", ImportDecoder.ListedNamesMax + 1)]), StringComparison.Ordinal);
        Assert.Contains(PeeringLimits.ImportSizeKey, peer.PushService("a", large), StringComparison.Ordinal);
        Assert.Contains(PeeringLimits.InstancesKey, peer.PushService("b", CreateInstance("b", 1), CreateInstance("b", 2)), StringComparison.Ordinal);
        Assert.Contains(PeeringLimits.ServicesKey, peer.PushService("c", CreateInstance("c", 1)), StringComparison.Ordinal);
        Assert.Equal(["a", "b"], _local.ImportedNames("a"));

        // The peer does not send the rejected services again. One of them is no longer exported, by a list that is still too long.
        Assert.Null(peer.PushList("b", "c", "d"));
        peer.Now += PeerImporter.RejectionBackoff;
        peer.Run();
        Assert.Equal((0, 2, 1), (_local.Imported("a", "a").Count, _local.Imported("a", "b").Count, _local.Imported("a", "c").Count));
        Assert.Empty(peer.Session.Importer.Problems.All);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    [InlineData(100_000)]
    public void Oversized_service_is_skipped_and_the_stream_continues(int chunkSize)
    {
        SessionUnderTest peer = Connect("a", new PeeringLimits { MaxMessageSize = 1000 });
        byte[] input =
        [
            .. SessionUnderTest.Frame(peer.CreateResponse(PeerResourceType.Service, "large", new byte[5000])),
            .. SessionUnderTest.Frame(peer.CreateResponse(PeerResourceType.Service, "web", SessionUnderTest.EncodeAll(CreateInstance("web", 1)))),
        ];
        foreach (byte[] chunk in input.Chunk(chunkSize)) peer.Session.Receive(chunk, peer.Now);
        Assert.False(peer.Session.CanReceive(peer.Now), "the input exceeded the rate");

        PeerMessage.Request[] replies = [.. peer.Run().Cast<PeerMessage.Request>()];
        Assert.Equal([("00000001", GrpcCode.Internal), ("00000002", null)], replies.Select(static reply => (reply.Nonce, reply.Error?.Code)));
        Assert.Contains(PeeringLimits.MessageSizeKey, Assert.Single(peer.Session.Importer.Problems.All), StringComparison.Ordinal);
        Assert.Equal(["web"], _local.ImportedNames("a"));
        Assert.True(peer.Session.CanReceive(peer.Now + TimeSpan.FromSeconds(5)));
    }

    [Fact]
    public void Changes_above_the_rate_are_merged_and_applied_later()
    {
        SessionUnderTest peer = Connect("a", new PeeringLimits { ImportRate = 1 });
        for (int number = 0; number < 100; number++)
        {
            peer.Send(peer.CreateResponse(PeerResourceType.Service, "web", SessionUnderTest.EncodeAll(CreateInstance("web", number))));
            peer.Import();
        }

        Assert.True(peer.Session.Importer.IsThrottled(peer.Now));
        Assert.InRange(_local.Imports.Count, 1, 4);
        peer.Now = peer.Session.Importer.NextRoundAt;
        Assert.Equal(100, peer.Run().OfType<PeerMessage.Request>().Count(static reply => reply.Error is null));
        Assert.Equal("web-99", Assert.Single(_local.Imported("a", "web")).Service.Id);
    }

    [Fact]
    public void Reading_pauses_while_the_import_queue_is_full()
    {
        SessionUnderTest peer = Connect("a");
        int count = 0;
        for (; peer.Session.CanReceive(peer.Now) && count < 100_000; count++) peer.Send(peer.CreateResponse(PeerResourceType.Service, $"s{count}", []));
        Assert.True(peer.Session.Importer.IsFull);
        peer.Session.Importer.StartRound(peer.Now);
        Assert.True(peer.Session.CanReceive(peer.Now));
    }

    [Fact]
    public void Stream_with_a_replaced_secret_writes_nothing()
    {
        ClusterPeering peering = _local.AddPeering("a", acceptorId: "id");
        var peer = new SessionUnderTest(_local, "a");
        peer.Send(peer.CreateResponse(PeerResourceType.Bundle, "roots", SessionUnderTest.EncodeBundle("a.consul", Roots[1])));
        _local.Must(PeeringSecretsRequest.Establish(peering.Id, "new"));
        peer.Run();
        Assert.Empty(_local.Imports);
        Assert.Equal(PeerEndReason.Replaced, peer.Session.End!.Reason);
    }

    private static CheckServiceNode CreateSidecar(string domain) =>
        CreateSidecar("db.default.default.x.external." + domain, $"spiffe://{domain}/ns/default/dc/dc1/svc/db");

    private static CheckServiceNode CreateSidecar(string sni, string id)
    {
        CheckServiceNode instance = CreateInstance("db-sidecar-proxy", 1);
        return instance with
        {
            Service = instance.Service with
            {
                Kind = ServiceKinds.ConnectProxy,
                Proxy = ServiceProxy.None with { DestinationServiceName = "db" },
                Connect = ServiceConnect.None with { PeerMeta = new PeeringServiceMeta { Sni = [sni], SpiffeId = [id], Protocol = "tcp" } },
            },
        };
    }

    private SessionUnderTest Connect(string peer, PeeringLimits? limits = null)
    {
        _local.AddPeering(peer);
        return new SessionUnderTest(_local, peer, limits);
    }
}
