using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using static Consul.Fast.Daemon.Tests.Server.Peering.CoreCluster;

namespace Consul.Fast.Daemon.Tests.Server.Peering;

/// <summary>Tests one side of a stream against a peer that follows the protocol.</summary>
public sealed class PeerSessionTests : IDisposable
{
    private readonly CoreCluster _local = new("local");
    private readonly ClusterPeering _peering;
    private readonly SessionUnderTest _peer;

    public PeerSessionTests()
    {
        _peering = _local.AddPeering("peer");
        _peer = new SessionUnderTest(_local, "peer");
    }

    private PeerSession Session => _peer.Session;

    public void Dispose() => _local.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Unrelated_write_does_not_read_the_list_again(bool usesWildcard)
    {
        _local.Register(CreateInstance("web", 1));
        _local.Register(CreateInstance("db", 1));
        _local.Export("peer", usesWildcard ? "*" : "web");
        _peer.Subscribe(PeerResourceType.Service);
        IReadOnlyList<string> names = Session.ExportedServices;

        _local.Register(CreateInstance("db", 2));
        _local.Configure("""{"Kind":"service-defaults","Name":"db","Protocol":"http"}""");
        _local.Configure("""{"Kind":"service-intentions","Name":"web","Sources":[{"Name":"db","Action":"deny"}]}""");
        Assert.Equal(usesWildcard ? ["db"] : [], _peer.TakeResponses().Select(static response => response.Id));
        Assert.Same(names, Session.ExportedServices);

        _local.Register(CreateInstance("new", 1));
        _peer.Run();
        Assert.Equal(usesWildcard ? ["db", "new", "web"] : ["web"], Session.ExportedServices);
    }

    [Fact]
    public void One_changed_instance_is_one_entry_and_a_reconnect_writes_nothing()
    {
        CheckServiceNode[] instances = [.. Enumerable.Range(0, 1000).Select(static number => CreateInstance("web", number))];
        Synchronize(_peer);
        _local.Imports.Clear();
        Synchronize(new SessionUnderTest(_local, "peer"));
        Assert.Empty(_local.Imports);

        instances[500] = CreateInstance("web", 500, CheckStatus.Critical);
        Synchronize(_peer);
        TxnOp written = Assert.Single(Assert.IsType<TxnRequest>(Assert.Single(_local.Imports)).Ops!);
        Assert.Equal(("web-500", CheckStatus.Critical), (written.Check!.Check.ServiceId, written.Check.Check.Status));

        void Synchronize(SessionUnderTest peer) =>
            Assert.Null(peer.PushBundle("peer.consul", Roots[1]) ?? peer.PushList("web") ?? peer.PushService("web", instances));
    }

    [Fact]
    public void Queued_service_is_not_sent_once_it_is_unexported()
    {
        _local.Register(CreateInstance("web", 1));
        _local.Export("peer", "web");
        Assert.Empty(_peer.Run());
        _peer.Send(new PeerMessage.Request(PeerResourceKey.GetUrl(PeerResourceType.Service)));
        Session.Observe(_local.State);
        _local.Export("other", "web");
        PeerMessage.Response list = Assert.Single(_peer.TakeResponses());
        Assert.Equal(("exported-service-list", 0), (list.Id, list.Content.Length));
    }

    [Fact]
    public void Oversized_service_is_reported_and_the_others_are_sent()
    {
        for (int number = 0; number < 9; number++)
        {
            CheckServiceNode instance = CreateInstance("large", number);
            _local.Register(instance with { Service = instance.Service with { Tags = [new string('x', 1 << 20)] } });
        }

        _local.Export("peer", "large", "web");
        Assert.Equal(
            ["exported-service-list", "large-sidecar-proxy", "web", "web-sidecar-proxy"],
            _peer.Subscribe(PeerResourceType.Service).Select(static response => response.Id));
        Assert.StartsWith("the service \"large\" is not sent", Assert.Single(Session.ExportProblems), StringComparison.Ordinal);
        _local.Export("peer", "web");
        _peer.Run();
        Assert.Empty(Session.ExportProblems);
    }

    [Fact]
    public void Rejection_by_the_peer_is_reported_until_the_resource_changes()
    {
        PeerMessage.Response bundle = Assert.Single(_peer.Subscribe(PeerResourceType.Bundle));
        string error = $"upsert error, ResourceURL: \"{bundle.Url}\", ResourceID: \"roots\": no\u001b[2J";
        _peer.Send(new PeerMessage.Request(bundle.Url, bundle.Nonce, new GrpcStatus(GrpcCode.Internal, error)));
        Assert.Empty(_peer.Run());
        Assert.Equal(@"the peer rejected the trust bundle: no\x1b[2J", Assert.Single(Session.ExportProblems));
        _local.SetRoots(0, 1);
        Assert.Equal("00000002", Assert.Single(_peer.TakeResponses()).Nonce);
        Assert.Empty(Session.ExportProblems);
    }

    [Fact]
    public void Tcp_sidecar_names_its_failover_targets()
    {
        CheckServiceNode gateway = CreateInstance("gateway", 1);
        _local.Register(gateway with { Service = gateway.Service with { Kind = ServiceKinds.MeshGateway } });
        _local.Configure("""{"Kind": "service-resolver", "Name": "db", "Failover": {"*": {"Service": "backup"}}}""");
        _local.Export("peer", "db");
        PeerMessage.Response sent = _peer.Subscribe(PeerResourceType.Service).Single(static response => response.Id == "db-sidecar-proxy");
        var sidecar = (PeerResource.Service)ImportDecoder.Decode(PeerResourceType.Service, sent.Id, sent.Content.Span, new(), new(long.MaxValue), out _)!;
        Assert.Equal(
            ["ns/default/dc/local/svc/db", "gateway/mesh/dc/local", "ns/default/dc/local/svc/backup"],
            sidecar.Instances.Single().Service.Connect.PeerMeta!.SpiffeId!.Select(static id => id["spiffe://local.consul/".Length..]));
    }

    [Fact]
    public void Addresses_are_the_servers_or_the_gateways()
    {
        CheckServiceNode server = CreateInstance("consul", 1, CheckStatus.Critical), gateway = CreateInstance("gateway", 2);
        Assert.Empty(_peer.Subscribe(PeerResourceType.Addresses));
        _local.Register(server with { Service = server.Service with { Meta = SortedMap<string>.Create([new("grpc_tls_port", "8503")]) } });
        var wan = SortedMap<ServiceAddress>.Create([new("wan", new ServiceAddress("2001:db8::1", 443))]);
        _local.Register(gateway with { Service = gateway.Service with { Kind = ServiceKinds.MeshGateway, TaggedAddresses = wan } });
        Assert.Equal(SessionUnderTest.EncodeTexts("10.0.0.1:8503"), Assert.Single(_peer.TakeResponses()).Content.ToArray());
        Assert.Equal(("10.0.0.1:8503", 0), (PeerRoutes.FindServer(_local.State, "n1"), PeerRoutes.FindLocalGateways(_local.State).Count));

        _local.Configure("""{"Kind": "mesh", "Peering": {"PeerThroughMeshGateways": true}}""");
        Assert.Equal(SessionUnderTest.EncodeTexts("[2001:db8::1]:443"), Assert.Single(_peer.TakeResponses()).Content.ToArray());
        Assert.Equal(["10.0.0.2:80"], PeerRoutes.FindLocalGateways(_local.State));
        Assert.Null(PeerRoutes.FindServer(_local.State, "n1"));
    }

    [Fact]
    public void Only_heartbeats_prevent_the_timeout()
    {
        for (int beat = 1; beat <= 9; beat++)
        {
            Assert.Null(Session.End);
            _peer.Now = Session.GetDeadline(_peer.Now, canSend: true);
            if (beat == 1) _peer.Send(new PeerMessage.Heartbeat());
            Assert.IsType<PeerMessage.Heartbeat>(Assert.Single(_peer.Run()));
            Assert.Null(_peer.PushList());
            Session.CheckProgress(_peer.Now);
        }

        Assert.Equal((TimeSpan.FromSeconds(135), "heartbeat timeout"), (_peer.Now, Session.End!.Status.Message));
    }

    [Fact]
    public void Peer_that_does_not_read_is_still_imported_and_fails_later()
    {
        while (Session.End is null)
        {
            _peer.Now = Session.GetDeadline(_peer.Now, canSend: false);
            int number = (int)_peer.Now.TotalSeconds;
            _peer.Send(new PeerMessage.Heartbeat());
            _peer.Send(_peer.CreateResponse(PeerResourceType.Service, "web", SessionUnderTest.EncodeAll(CreateInstance("web", number))));
            _peer.Import();
            Assert.Equal($"web-{number}", Assert.Single(_local.Imported("peer", "web")).Service.Id);
            Session.CheckProgress(_peer.Now);
        }

        Assert.Equal((TimeSpan.FromSeconds(135), "the peer has stopped reading the stream"), (_peer.Now, Session.End.Status.Message));
    }

    [Fact]
    public void Deletion_sends_only_Terminated()
    {
        _peer.Send(new PeerMessage.Request(PeerResourceKey.GetUrl(PeerResourceType.Bundle)));
        Session.Observe(_local.State);
        _local.Must(new PeeringWriteRequest(_peering.MarkDeleted(GoTime.From(DateTime.UnixEpoch.AddYears(50)))));
        Assert.IsType<PeerMessage.Terminated>(Assert.Single(_peer.Run()));
        Assert.Equal(new PeerSessionEnd(PeerEndReason.Deleted, GrpcStatus.Ok), Session.End);
        Assert.True(PeerAdmission.Decide(_local.State, new PeerMessage.Open(_peering.Id, "", null)).SendsTerminated);
    }

    [Fact]
    public void Old_secret_is_admitted_until_the_new_one_is_used()
    {
        _local.Must(PeeringSecretsRequest.Generate(_peering.Id, "token"));
        Assert.Equal(GrpcCode.PermissionDenied, Open("token").Rejection?.Code);
        _local.Must(PeeringSecretsRequest.Exchange(_peering.Id, "token", "new"));
        Assert.Equal(GrpcCode.PermissionDenied, Open("").Rejection?.Code);
        Assert.Equal((null, null), (Open(Secret + "peer").Rejection, Open(Secret + "peer").Promotion));
        Assert.Equal(GrpcCode.InvalidArgument, Open("new", datacenter: "a\nb").Rejection?.Code);

        _local.Must(Open("new").Promotion!);
        Assert.Equal("dc2", _local.State.Peering("peer", watches: null).Value!.Remote!.Datacenter);
        Assert.Equal(GrpcCode.PermissionDenied, Open(Secret + "peer").Rejection?.Code);
        _peer.Run();
        Assert.Equal(PeerEndReason.Replaced, Session.End!.Reason);

        ClusterPeering dialer = _local.AddPeering("acceptor", acceptorId: "id");
        Assert.Equal(GrpcCode.InvalidArgument, PeerAdmission.Decide(_local.State, new PeerMessage.Open(dialer.Id, Secret + "local", null)).Rejection?.Code);

        PeerAdmission Open(string secret, string datacenter = "dc2") =>
            PeerAdmission.Decide(_local.State, new PeerMessage.Open(_peering.Id, secret, new PeeringRemote("", datacenter, null)));
    }
}
