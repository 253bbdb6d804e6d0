using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Xds.Watches;

namespace Consul.Fast.Daemon.Tests.Xds.Watches;

/// <summary>Which tokens get a service's cached certificate from a client agent.</summary>
public sealed class SharedLeafTests(MeshSourcesTests.Cluster cluster) : IClassFixture<MeshSourcesTests.Cluster>
{
    private static readonly LeafQuery s_leaf = new("rotated");

    [Fact]
    public async Task Only_tokens_that_may_write_the_service_share_its_certificate()
    {
        (string accessor, string first) = await cluster.Server.CreateTokenAsync("rotated");
        (_, string second) = await cluster.Server.CreateTokenAsync("rotated");
        string certificate = await LoadAsync(first);
        Assert.StartsWith("-----BEGIN CERTIFICATE", certificate, StringComparison.Ordinal);
        Assert.Equal(certificate, await LoadAsync(second));
        Assert.Equal("rejected", await LoadAsync((await cluster.Server.CreateTokenAsync("other")).Secret));

        await cluster.Server.SendAsync(HttpMethod.Delete, $"acl/token/{accessor}");
        await Until.True(async () => await LoadAsync(first) == "rejected");
        Assert.Equal(certificate, await LoadAsync(second));
    }

    [Fact]
    public async Task Only_a_token_with_mesh_write_gets_the_certificate_of_the_mesh_gateways()
    {
        Assert.StartsWith("-----BEGIN CERTIFICATE", await LoadAsync(WatchedAgent.Management, new GatewayLeafQuery()), StringComparison.Ordinal);
        Assert.Equal("rejected", await LoadAsync((await cluster.Server.CreateTokenAsync("gateway")).Secret, new GatewayLeafQuery()));
    }

    [Fact]
    public void No_certificate_has_a_DNS_name_that_Envoy_would_take_for_another_identity() => Assert.Contains(
        "could make it pass as another identity",
        ReservedNames.Check(new SubjectNames(["spiffe://td.consul/ns/default/dc/dc1/svc/admin"], [], []), new SpiffeService("td.consul", "dc1", "web")),
        StringComparison.Ordinal);

    private Task<string> LoadAsync(string token) => LoadAsync(token, s_leaf);

    private async Task<string> LoadAsync(string token, MeshQuery<IssuedCert> leaf)
    {
        var query = new Formula($"{Guid.NewGuid()}", snapshot => snapshot.IsRejected(leaf) ? "rejected" : snapshot.Get(leaf)?.CertPem);
        using MeshWatch<string> watch = cluster.Client.Watch(query, token);
        await Until.True(() => watch.Value is not null);
        return watch.Value!;
    }
}
