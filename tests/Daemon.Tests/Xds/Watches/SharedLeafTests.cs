using Consul.Fast.Daemon.Envoy.Snapshot;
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

    private async Task<string> LoadAsync(string token)
    {
        var query = new Formula(
            $"{Guid.NewGuid()}", static snapshot => snapshot.IsRejected(s_leaf) ? "rejected" : snapshot.Get<IssuedCert>(s_leaf)?.CertPem);
        using MeshWatch<string> watch = cluster.Client.Watch(query, token);
        await Until.True(() => watch.Value is not null);
        return watch.Value!;
    }
}
