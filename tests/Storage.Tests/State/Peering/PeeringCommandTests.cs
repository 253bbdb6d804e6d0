using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using static Consul.Fast.Storage.Tests.State.PeeringRows;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Tests the commands that write peerings, their secrets and their trust bundles.</summary>
public sealed class PeeringCommandTests : IDisposable
{
    private static readonly ClusterPeering s_acceptor = Acceptor("east");
    private static readonly ClusterPeering s_dialer = Acceptor("west") with { PeerServerAddresses = ["10.0.0.1:8503"] };

    private readonly StateFixture _fixture = new();

    private ClusterPeering? Stored => _fixture.State.Peering("EAST", null).Value;

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public void Write_replaces_the_record_except_for_an_unset_state_and_remote()
    {
        Assert.Null(Write(s_acceptor with { PeerServerName = "old", Remote = new("", "dc2", null), StreamStatus = new() }));
        Assert.Equal((PeeringState.Pending, null), (Stored!.State, Stored.StreamStatus));
        Assert.Null(Write(Stored with { State = PeeringState.Establishing }));
        Assert.Null(Write(s_acceptor with { Remote = new("", "", null) }));
        Assert.Equal(
            s_acceptor with { State = PeeringState.Establishing, Remote = new("", "dc2", null), CreateIndex = 1, ModifyIndex = 3 }, Stored);
        Assert.Same(Stored, _fixture.State.PeeringById(s_acceptor.Id, null).Value);
    }

    [Fact]
    public void Invalid_write_changes_nothing()
    {
        Assert.Null(Write(s_acceptor));
        byte[] before = _fixture.Snapshot();
        (PeeringWriteRequest Request, string Error)[] cases =
        [
            (new(s_acceptor with { Id = "" }), "Missing Peering ID"),
            (new(s_acceptor with { Name = "" }), "Missing Peering Name"),
            (new(s_dialer with { Id = "1" }), "invalid peering ID"),
            (new(s_acceptor with { Id = s_dialer.Id }), "a different ID"),
            (new(s_acceptor with { Name = "other" }), "a different name"),
            (new(s_acceptor with { PeerServerAddresses = ["a:1"] }), "Cannot switch peering dialing mode from false to true"),
            (new(s_acceptor with { State = PeeringState.Deleting }), "Missing deletion time"),
            (new(s_acceptor with { DeletedAt = Now }), "Unexpected state"),
            (new(s_dialer.MarkDeleted(Now)), "cannot create a new peering marked for deletion"),
            (new(s_dialer, PeeringSecretsRequest.Generate(s_dialer.Id, "secret-1")), "is a dialer"),
            (new(s_acceptor, PeeringSecretsRequest.Establish(s_acceptor.Id, "secret-1")), "is an acceptor"),
            (new(s_acceptor, PeeringSecretsRequest.Generate(s_acceptor.Id, "")), "missing secret"),
            (new(s_acceptor, PeeringSecretsRequest.Generate(s_dialer.Id, "secret-1")), "unknown peering"),
        ];
        foreach ((PeeringWriteRequest request, string expected) in cases)
        {
            string? error = Apply(request);
            Assert.Contains(expected, error, StringComparison.Ordinal);
            Assert.DoesNotContain("secret-1", $"{error} {request}", StringComparison.Ordinal);
            Assert.Equal(before, _fixture.Snapshot());
        }
    }

    [Fact]
    public void Establishment_secret_works_once_and_the_old_stream_secret_until_the_new_one_is_used()
    {
        string id = s_acceptor.Id;
        Assert.Null(Apply(new PeeringWriteRequest(s_acceptor, PeeringSecretsRequest.Generate(id, "e1"))));
        Assert.Equal(PeeringErrors.InvalidEstablishmentSecret, Apply(PeeringSecretsRequest.Exchange(id, "wrong", "s1")));
        Assert.Null(Apply(PeeringSecretsRequest.Exchange(id, "e1", "s1")));
        Assert.Equal(PeeringErrors.InvalidEstablishmentSecret, Apply(PeeringSecretsRequest.Exchange(id, "e1", "s2")));
        Assert.Equal(PeeringErrors.InvalidEstablishmentSecret, Apply(PeeringSecretsRequest.Exchange(id, "", "s2")));
        Assert.Equal(PeeringErrors.InvalidPendingSecret, Apply(PeeringSecretsRequest.Promote(id, "s2")));
        Assert.Null(Apply(PeeringSecretsRequest.Promote(id, "s1")));
        Assert.Null(Apply(PeeringSecretsRequest.Generate(id, "e2")));
        Assert.Equal(("e2", "s1", ""), GetSecrets(id));
        Assert.Null(Apply(PeeringSecretsRequest.Exchange(id, "e2", "s2")));
        Assert.Equal(("", "s1", "s2"), GetSecrets(id));
        Assert.Null(Apply(PeeringSecretsRequest.Promote(id, "s2")));
        Assert.Equal(("", "s2", ""), GetSecrets(id));
        Assert.Equal($"secrets of peering {id}", _fixture.State.PeeringSecrets(id, null)!.ToString());
    }

    [Fact]
    public void Only_the_secrets_of_acceptors_are_unique()
    {
        Assert.Null(Apply(new PeeringWriteRequest(s_dialer, PeeringSecretsRequest.Establish(s_dialer.Id, "same"))));
        Assert.Null(Apply(new PeeringWriteRequest(s_acceptor, PeeringSecretsRequest.Generate(s_acceptor.Id, "same"))));
        ClusterPeering other = Acceptor("north");
        Assert.Equal("peering secret is already in use", Apply(new PeeringWriteRequest(other, PeeringSecretsRequest.Generate(other.Id, "same"))));
    }

    [Fact]
    public void Deletion_removes_the_secrets_first_and_cannot_be_undone()
    {
        Assert.Null(Apply(new PeeringWriteRequest(s_acceptor, PeeringSecretsRequest.Generate(s_acceptor.Id, "e1"))));
        Assert.Null(Apply(new TrustBundleWriteRequest(new() { PeerName = "east" })));
        Assert.Contains("without first marking", Apply(new PeeringDeleteRequest("east")), StringComparison.Ordinal);
        Assert.Null(Write(s_acceptor.MarkDeleted(Now)));
        Assert.Null(_fixture.State.PeeringSecrets(s_acceptor.Id, null));
        Assert.Empty(_fixture.State.TrustBundles(null).Value);
        ClusterPeering? deleting = Stored;
        Assert.Equal(PeeringErrors.MarkedForDeletion, Write(s_acceptor));
        Assert.Equal(PeeringErrors.MarkedForDeletion, Apply(new TrustBundleWriteRequest(new() { PeerName = "east" })));
        Assert.Null(Write(s_acceptor.MarkDeleted(Now.AddNanoseconds(1))));
        Assert.Null(Apply(new PeeringTerminateRequest(s_acceptor.Id)));
        Assert.Same(deleting, Stored);
        Assert.Null(Apply(new PeeringDeleteRequest("east")));
        Assert.Equal(new(_fixture.Index, null), _fixture.State.Peering("east", null));
        Assert.Null(_fixture.State.TrustBundle("east", null).Value);
    }

    [Fact]
    public void Terminated_peering_loses_its_secrets_and_can_be_established_again()
    {
        var establish = new PeeringWriteRequest(
            s_dialer with { State = PeeringState.Establishing }, PeeringSecretsRequest.Establish(s_dialer.Id, "s1"));
        Assert.Null(Apply(establish));
        Assert.Null(Apply(new PeeringTerminateRequest(s_dialer.Id)));
        Assert.Null(Write(s_dialer));
        Assert.Equal(PeeringState.Terminated, _fixture.State.Peering("west", null).Value!.State);
        Assert.Null(_fixture.State.PeeringSecrets(s_dialer.Id, null));
        Assert.Null(Apply(establish));
        Assert.Equal(("", "s1", ""), GetSecrets(s_dialer.Id));
    }

    [Fact]
    public void Trust_bundle_needs_its_peering_and_replaces_its_roots()
    {
        var request = new TrustBundleWriteRequest(new() { PeerName = "east", RootPems = ["new"] });
        Assert.Contains("unknown peering", Apply(request), StringComparison.Ordinal);
        Assert.Null(Write(s_acceptor with { PeerCaPems = ["old"] }));
        Assert.Null(Apply(request));
        Assert.Null(Apply(request));
        Assert.Equal(["new"], Stored!.PeerCaPems);
        PeeringTrustBundle bundle = Assert.Single(_fixture.State.TrustBundles(null).Value);
        Assert.Equal((3ul, 4ul, 4ul), (bundle.CreateIndex, bundle.ModifyIndex, Stored.ModifyIndex));
        Assert.Null(Apply(new TrustBundleDeleteRequest("east")));
        Assert.Equal(new(5, null), _fixture.State.TrustBundle("east", null));
    }

    [Fact]
    public void Everything_that_earlier_releases_would_misread_needs_the_level_of_peerings()
    {
        AssertLevel(new PeeringWriteRequest(s_acceptor));
        AssertLevel(new PeeringDeleteRequest("east"));
        AssertLevel(new PeeringTerminateRequest(s_acceptor.Id));
        AssertLevel(new TrustBundleWriteRequest(new()));
        AssertLevel(new TrustBundleDeleteRequest("east"));
        AssertLevel(PeeringSecretsRequest.Promote(s_acceptor.Id, "s"));
        AssertLevel(new RegisterRequest { PeerName = "east" });
        AssertLevel(new DeregisterRequest { PeerName = "east" });
        AssertLevel(new TxnRequest { Ops = [new() { Node = new("delete", new() { PeerName = "east" }) }] });
        AssertLevel(new TxnRequest { Ops = [new() { Service = new("delete", "n", new() { PeerName = "east" }) }] });
        AssertLevel(new TxnRequest { Ops = [new() { Check = new("delete", new() { PeerName = "east" }) }] });
        AssertLevel(new PreparedQueryRequest { Query = new() { Service = new() { Peer = "east" } } });

        static void AssertLevel<T>(T request)
            where T : class, ICommandRequest
        {
            var encoded = new LevelBuffer();
            CommandCodec.Encode(request, encoded);
            Assert.Equal(new StateFeature(3, "cluster peerings"), encoded.Required);
        }
    }

    private string? Write(ClusterPeering peering) => Apply(new PeeringWriteRequest(peering));

    private string? Apply<T>(T request)
        where T : class, ICommandRequest => ((ApplyError?)_fixture.Write(request))?.Message;

    private (string Establishment, string Active, string Pending) GetSecrets(string id) =>
        _fixture.State.PeeringSecrets(id, null) is { } secrets ? (secrets.Establishment, secrets.Active, secrets.Pending) : default;
}
