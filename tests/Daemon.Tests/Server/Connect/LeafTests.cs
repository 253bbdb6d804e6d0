using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Server.Connect;

namespace Consul.Fast.Daemon.Tests.Server.Connect;

/// <summary>Tests the leaf certificates that services get from their agent, following the recorded order of events.</summary>
public sealed class LeafTests : IAsyncLifetime
{
    private const string Web = "/v1/agent/connect/ca/leaf/web";

    private TestServer _server = null!;
    private CertificateAuthority _ca = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        _ca = await CaTests.StartAsync(_server);
    }

    public async ValueTask DisposeAsync()
    {
        await _ca.StopAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Leaf_includes_its_key_and_is_cached()
    {
        Reply first = await _server.GetAsync(Web);
        Assert.Equal(
            ["SerialNumber", "CertPEM", "PrivateKeyPEM", "Service", "ServiceURI", "ValidAfter", "ValidBefore", "CreateIndex", "ModifyIndex"],
            first.Json.EnumerateObject().Select(static field => field.Name));
        Assert.Equal(("MISS", first.Json.GetProperty("ModifyIndex").GetUInt64()), (first.Header("X-Cache"), first.Index));
        string key = first.Json.GetProperty("PrivateKeyPEM").GetString()!;
        Assert.StartsWith("-----BEGIN EC PRIVATE KEY-----\n", key, StringComparison.Ordinal);
        using X509Certificate2 pair = X509Certificate2.CreateFromPem(first.Json.GetProperty("CertPEM").GetString(), key);
        Assert.True(pair.HasPrivateKey);
        Assert.Equal(first.Body, (await _server.GetAsync(Web)).Body);
        Assert.NotEqual(first.Body, (await _server.GetAsync("/v1/agent/connect/ca/leaf/db")).Body);
    }

    [Fact]
    public async Task Blocking_query_times_out_with_the_same_leaf()
    {
        Reply first = await _server.GetAsync(Web);
        long start = Stopwatch.GetTimestamp();
        Reply waited = await _server.GetAsync($"{Web}?index={first.Index}&wait=200ms");
        Assert.True(Stopwatch.GetElapsedTime(start) >= TimeSpan.FromMilliseconds(190), "a timer fires at most one tick early");
        Assert.Equal((first.Body, "MISS"), (waited.Body, waited.Header("X-Cache")));
    }

    [Fact]
    public async Task Rotation_replaces_the_leaf_immediately_on_request()
    {
        Reply before = await _server.GetAsync(Web);
        await RotateAsync();
        // The agent watches the roots, so it takes a moment to notice the rotation.
        await Until.True(async () => (await _server.GetAsync(Web)).Index > before.Index);
        Assert.Equal(2, (await _server.GetAsync(Web)).Json.GetProperty("CertPEM").GetString()!.Split("-----BEGIN").Length - 1);
    }

    [Fact]
    public async Task Blocking_query_keeps_the_cached_leaf_fresh()
    {
        Reply first = await _server.GetAsync(Web);
        using var end = new CancellationTokenSource();
        Task waiting = _server.Http.Client.GetAsync(new Uri($"{Web}?index={first.Index}&wait=5m", UriKind.Relative), end.Token);
        await Until.True(async () => (await _server.GetAsync(Web)).Header("X-Cache") == "HIT");
        Assert.Equal("0", (await _server.GetAsync(Web)).Header("Age"));
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Theory]
    [InlineData("", "URI must be either service or agent")]
    [InlineData("web?dc=dc9", "No path to datacenter")]
    [InlineData("A%2Fb_C.%C3%A9", "SPIFFE ID is not in the expected format: spiffe://{0}/ns/default/dc/dc1/svc/A/b_C.%C3%A9")]
    public async Task Errors_match_the_recording(string name, string expected)
    {
        Reply reply = await _server.GetAsync("/v1/agent/connect/ca/leaf/" + name);
        string domain = new SpiffeSigning(_server.Store.Current.CaConfiguration(null)!.ClusterId).Host;
        Assert.Equal((500, expected.Replace("{0}", domain, StringComparison.Ordinal)), (reply.Status, reply.Body));
    }

    [Fact]
    public async Task Roots_are_cached()
    {
        Reply reply = await _server.GetAsync("/v1/agent/connect/ca/roots");
        Assert.Equal("MISS", reply.Header("X-Cache"));
        Reply again = await _server.GetAsync("/v1/agent/connect/ca/roots");
        Assert.Equal((reply.Body, "HIT", "0"), (again.Body, again.Header("X-Cache"), again.Header("Age")));
        Assert.Equal((await _server.GetAsync("/v1/connect/ca/roots")).Body, again.Body);
    }

    private async Task RotateAsync()
    {
        using SigningKey key = SigningKey.Create();
        Reply reply = await _server.PutAsync(
            "/v1/connect/ca/configuration", $$$"""{"Provider":"consul","Config":{"PrivateKey":{{{JsonSerializer.Serialize(key.Export())}}}}}""");
        Assert.Equal(200, reply.Status);
    }
}
