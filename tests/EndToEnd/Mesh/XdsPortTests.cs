using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Tests.Tls;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests the addresses and transports on which agents serve xDS.</summary>
public sealed class XdsPortTests : IDisposable
{
    private const string Proxy = """
        "connect":{"enabled":true},"service":{"name":"web","port":8080,"connect":{"sidecar_service":{}}}
        """;

    private readonly Cluster _cluster = new();
    private readonly string _folder = Leftovers.NewFolder("xds");
    private readonly int _port = Ports.Free();

    public void Dispose()
    {
        _cluster.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Unix_socket_replaces_an_old_file_and_serves_many_proxies()
    {
        string path = $"{_folder}/grpc.sock";
        await File.WriteAllTextAsync(path, "");
        Agent server = await _cluster.ServerAsync(
            "s1", $$"""{{Proxy}},"addresses":{"grpc":"unix://{{path}}"},"unix_sockets":{"mode":"600"},"limits":{"rpc_max_conns_per_client":5}""",
            $"-grpc-port={_port}", "-grpc-tls-port=-1");
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
        Assert.DoesNotContain("grpc", (await server.Api.Get("/v1/agent/members")).Text, StringComparison.Ordinal);

        var target = new AdsTarget(new UnixDomainSocketEndPoint(path));
        DeltaClient[] proxies = [.. Enumerable.Range(0, 20).Select(_ => new DeltaClient(target, "web-sidecar-proxy"))];
        foreach (DeltaClient proxy in proxies) await proxy.FollowAsync();
        Assert.All(proxies, static proxy => Assert.Single(proxy[DeltaClient.Listeners]));
        foreach (DeltaClient proxy in proxies) proxy.Dispose();
    }

    [Fact]
    public async Task Configured_connection_limit_replaces_the_default()
    {
        Agent server = await _cluster.ServerAsync("s1", $$"""{{Proxy}},"limits":{"grpc_max_conns_per_client":1}""", $"-grpc-port={_port}");
        using var admitted = new DeltaClient(new AdsTarget(_port), "web-sidecar-proxy");
        await admitted.FollowAsync();
        using var excess = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await excess.ConnectAsync(IPAddress.Loopback, _port);
        await Until.True(() => server.Output.Contains("too many connections from this source"), "the connection is rejected");
    }

    [Fact]
    public async Task With_https_a_server_serves_xds_over_tls_and_its_other_methods_also_in_plaintext()
    {
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Server();
        await File.WriteAllTextAsync($"{_folder}/cert.pem", certificate.ExportCertificatePem());
        await File.WriteAllTextAsync($"{_folder}/key.pem", certificate.GetECDsaPrivateKey()!.ExportECPrivateKeyPem());
        Agent server = await _cluster.ServerAsync(
            "s1", $$"""{{Proxy}},"cert_file":"{{_folder}}/cert.pem","key_file":"{{_folder}}/key.pem" """,
            $"-grpc-port={_port}", $"-https-port={Ports.Free()}");
        Assert.Contains($"\"Ports\":{{\"Plaintext\":-1,\"TLS\":{_port}}}", (await server.Api.Get("/v1/agent/self")).Text, StringComparison.Ordinal);

        var tls = new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = (_, presented, _, _) => certificate.Equals(presented) };
        using DeltaClient encrypted = new(new AdsTarget(_port) { Tls = tls }, "web-sidecar-proxy"), plain = new(new AdsTarget(_port), "web-sidecar-proxy");
        await encrypted.FollowAsync();
        Assert.StartsWith("12: unknown service", await plain.FollowToEndAsync(), StringComparison.Ordinal);
        using var tool = new GrpcClient(_port);
        Assert.Equal("0", (await tool.CallAsync("dataplane.DataplaneService/GetSupportedDataplaneFeatures", [])).Status);

        // Some load balancers do not pass on ALPN.
        using var withoutAlpn = new DeltaClient(new AdsTarget(_port) { Connect = ConnectWithoutAlpnAsync }, "web-sidecar-proxy");
        await withoutAlpn.FollowAsync();
        Assert.False(server.Output.Contains("private key of every mesh service"), "a loopback listener needs no warning");

        async ValueTask<Stream> ConnectWithoutAlpnAsync(CancellationToken cancellation)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, _port, cancellation);
            var stream = new SslStream(new NetworkStream(socket, ownsSocket: true), leaveInnerStreamOpen: false, tls.RemoteCertificateValidationCallback);
            await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = "localhost" }, cancellation);
            return stream;
        }
    }

    [Fact]
    public async Task Client_agent_starts_without_a_port_that_is_in_use()
    {
        Agent first = await _cluster.ClientAsync("c1", "", $"-grpc-port={_port}"), second = await _cluster.ClientAsync("c2", "", $"-grpc-port={_port}");
        Assert.Equal(_port, (await first.Api.Get("/v1/agent/self")).Json.GetProperty("xDS").GetProperty("Port").GetInt32());
        Assert.False((await second.Api.Get("/v1/agent/self")).Json.TryGetProperty("xDS", out _));
        Assert.True(second.Output.Contains("address already in use"));
    }
}
