using System.Buffers.Text;
using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>The public gRPC ports, and the gRPC methods for newer agents on the RPC port.</summary>
[Trait("Platform", "uses sockets")]
public sealed class GrpcTests
{
    private const string Features = "dataplane.DataplaneService/GetSupportedDataplaneFeatures";
    private const string WatchServers = "serverdiscovery.ServerDiscoveryService/WatchServers";
    private const string Login = "acl.ACLService/Login", Logout = "acl.ACLService/Logout";
    private const string TransferLeader = "internal.operator.OperatorService/TransferLeader";
    private const string PeeringList = "internal.peering.PeeringService/PeeringList";
    private const string Acls = """ "acl":{"enabled":true,"default_policy":"deny","tokens":{"master":"root","agent":"root"}} """;

    private readonly int _port = Ports.Free();

    [Fact]
    public async Task A_tool_logs_in_watches_the_servers_and_loses_its_stream_on_logout()
    {
        using var cluster = new Cluster();
        using RSA key = RSA.Create(2048);
        Agent server = await cluster.ServerAsync("s1", Acls, $"-grpc-port={_port}");
        await AddAuthMethodAsync(server, key);
        using var grpc = new GrpcClient(_port);
        Assert.Equal("16", (await grpc.CallAsync(Features, [])).Status);
        Assert.Equal("16", (await grpc.CallAsync(WatchServers, [], "unknown")).Status);
        Assert.Equal("3", (await grpc.CallAsync(Login, GrpcClient.Field(1, "other"))).Status);
        Assert.Equal("16", (await grpc.CallAsync(Login, [.. GrpcClient.Field(1, "m"), .. GrpcClient.Field(2, "forged")])).Status);
        Assert.Equal("13", (await grpc.CallAsync(Login, [0x0a, 0x7f])).Status);
        Assert.Equal("12", (await grpc.CallAsync(TransferLeader, [], "root")).Status);

        (string status, byte[]? login) = await grpc.CallAsync(Login, [.. GrpcClient.Field(1, "m"), .. GrpcClient.Field(2, Sign(key))]);
        Assert.Equal("0", status);
        string secret = Encoding.ASCII.GetString(login![^36..]);
        Assert.Equal("0A04080110010A04080210010A04080310010A020804", Convert.ToHexString((await grpc.CallAsync(Features, [], secret)).Reply!));
        using HttpResponseMessage watch = await grpc.StartAsync(WatchServers, [], ("x-consul-token", secret));
        Assert.Equal(1, await CountServersAsync(watch));

        Assert.Equal("7", (await grpc.CallAsync(Logout, GrpcClient.Field(1, "root"))).Status);
        Assert.Equal("0", (await grpc.CallAsync(Logout, GrpcClient.Field(1, secret))).Status);
        Assert.Equal("0", (await grpc.CallAsync(Logout, GrpcClient.Field(1, secret))).Status);
        Assert.Null(await GrpcClient.NextAsync(watch));
        Assert.Equal("16", GrpcClient.GetStatus(watch));
        Assert.Contains($"\"grpc_port\":\"{_port}\"", (await server.Api.Get("/v1/catalog/service/consul?token=root")).Text);
    }

    [Fact]
    public async Task Watchers_learn_of_a_new_server_and_leadership_moves_on_request()
    {
        using ServerGroup group = await ServerGroup.FoundAsync(1, $"\"ports\":{{\"grpc\":{_port}}}");
        Agent first = group.Running[0];
        using GrpcClient grpc = new(_port), agent = new(first.ServerPort, isRpcPort: true);
        Assert.Equal("9", (await grpc.CallAsync(Login, [])).Status);
        using HttpResponseMessage watch = await grpc.StartAsync(WatchServers, []);
        Assert.Equal(1, await CountServersAsync(watch));
        Agent second = group.Launch("s2");
        Assert.Equal(2, await CountServersAsync(watch));

        await group.AgreesAsync(2);
        (string status, byte[]? reply) = await agent.CallAsync(TransferLeader, []);
        Assert.Equal(("0", "0801"), (status, Convert.ToHexString(reply ?? [])));
        await Until.True(async () => await group.LeaderAsync() == second, "s2 is the leader");
    }

    [Fact]
    public async Task Peerings_are_an_empty_list_that_blocks_and_a_transfer_needs_permission()
    {
        using var cluster = new Cluster();
        Agent server = await cluster.ServerAsync("s1", Acls);
        using var agent = new GrpcClient(server.ServerPort, isRpcPort: true);
        await Until.True(async () => (await agent.CallAsync(PeeringList, [], "root")).Status == "0", "the token exists");
        Assert.Equal("7", (await agent.CallAsync(TransferLeader, [])).Status);
        long start = Stopwatch.GetTimestamp();
        using HttpResponseMessage blocked = await agent.StartAsync(PeeringList, [], ("min-query-index", "1"), ("max-query-time", "300ms"));
        Assert.True(Stopwatch.GetElapsedTime(start) >= TimeSpan.FromMilliseconds(250));
        Assert.Equal("1", blocked.Headers.GetValues("index").Single());
        Assert.Equal("1001", Convert.ToHexString((await GrpcClient.NextAsync(blocked))!));
    }

    [Fact]
    public async Task Exported_services_are_listed_for_a_token_that_reads_the_mesh()
    {
        const string Exports = "internal.configentry.ConfigEntryService/GetResolvedExportedServices";
        const string Entry = """{"Kind":"exported-services","Name":"default","Services":[{"Name":"web","Consumers":[{"Peer":"other"}]}]}""";
        using var cluster = new Cluster();
        Agent server = await cluster.ServerAsync("s1", Acls);
        await Until.True(async () => (await server.Api.Put("/v1/config?token=root", Entry)).Status == 200, "the token exists");
        using var agent = new GrpcClient(server.ServerPort, isRpcPort: true);
        (string status, byte[]? reply) = await agent.CallAsync(Exports, [], "root");
        Assert.Equal(("0", "web", "other"), (status, Proto.Text(reply!, 1, 1), Proto.Text(reply!, 1, 3, 1)));
        Assert.Equal("7", (await agent.CallAsync(Exports, [])).Status);
        Assert.Equal("3", (await agent.CallAsync(Exports, GrpcClient.Field(1, "other"), "root")).Status);
    }

    [Fact]
    public async Task Without_streaming_the_rpc_port_serves_clients_that_wait_for_its_settings()
    {
        using var cluster = new Cluster();
        Agent server = await cluster.ServerAsync("s1", """ "rpc":{"enable_streaming":false} """);
        await using RpcPeer peer = await RpcPeer.ConnectAsync(server.ServerPort, 8);
        await peer.SendAsync([.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, 0, 0, 0, 4, 0, 0, 0, 0, 0]);
        Assert.Equal(4, (await peer.ReadAsync(9))[3]);
        using var subscriber = new GrpcClient(server.ServerPort, isRpcPort: true);
        await Assert.ThrowsAsync<HttpRequestException>(() => subscriber.CallAsync(PeeringList, []));
    }

    [Fact]
    public async Task Ports_that_cannot_be_opened_stay_closed_without_a_tag()
    {
        using var taken = new TcpListener(IPAddress.Loopback, _port);
        taken.Start();
        using var cluster = new Cluster();
        Agent server = await cluster.ServerAsync("s1", "", $"-grpc-port={_port}", $"-grpc-tls-port={Ports.Free()}");
        await Until.True(
            () => server.Output.Contains("address already in use") && server.Output.Contains("ports.grpc_tls stays closed: no certificate"),
            "both warnings");
        Assert.DoesNotContain("grpc", (await server.Api.Get("/v1/agent/members")).Text);
    }

    [Fact]
    public async Task The_tls_port_uses_its_own_certificate_and_verifies_clients()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(90));
        string folder = Leftovers.NewFolder("grpc");
        await File.WriteAllTextAsync($"{folder}/cert.pem", certificate.ExportCertificatePem());
        await File.WriteAllTextAsync($"{folder}/key.pem", key.ExportECPrivateKeyPem());
        using var cluster = new Cluster();
        Agent server = await cluster.ServerAsync("s1", $$$"""
            "tls":{"grpc":{"ca_file":"{{{folder}}}/cert.pem","cert_file":"{{{folder}}}/cert.pem","key_file":"{{{folder}}}/key.pem","verify_incoming":true}}
            """, $"-grpc-tls-port={_port}");
        using GrpcClient known = new(_port, Options(certificate)), stranger = new(_port, Options(null));
        Assert.Equal("0", (await known.CallAsync(Features, [])).Status);
        await Assert.ThrowsAsync<HttpRequestException>(() => stranger.CallAsync(Features, []));
        Assert.Contains($"\"grpc_tls_port\":\"{_port}\"", (await server.Api.Get("/v1/agent/members")).Text);

        SslClientAuthenticationOptions Options(X509Certificate2? own) => new()
        {
            LocalCertificateSelectionCallback = (_, _, _, _, _) => own!,
            RemoteCertificateValidationCallback = (_, presented, _, _) => certificate.Equals(presented),
        };
    }

    private static async Task<int> CountServersAsync(HttpResponseMessage watch) =>
        (await GrpcClient.NextAsync(watch)).AsSpan().Count(GrpcClient.Field(2, "127.0.0.1"));

    internal static async Task AddAuthMethodAsync(Agent server, RSA key)
    {
        string method = JsonSerializer.Serialize(
            new { Name = "m", Type = "jwt", Config = new { JWTValidationPubKeys = new[] { key.ExportSubjectPublicKeyInfoPem() } } });
        await Until.True(async () => (await server.Api.Put("/v1/acl/auth-method?token=root", method)).Status == 200, "the auth method exists");
        (await server.Api.Put("/v1/acl/binding-rule?token=root", """{"AuthMethod":"m","BindType":"service","BindName":"web"}""")).Expect(200);
    }

    internal static string Sign(RSA key)
    {
        string content = Base64Url.EncodeToString("""{"alg":"RS256"}"""u8) + "." + Base64Url.EncodeToString(
            JsonSerializer.SerializeToUtf8Bytes(new { exp = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds(), nbf = 1 }));
        return $"{content}.{Base64Url.EncodeToString(key.SignData(Encoding.ASCII.GetBytes(content), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1))}";
    }
}
