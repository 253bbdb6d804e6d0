using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Tests.Envoy;
using Consul.Fast.Daemon.Tests.Envoy.Features;
using Consul.Fast.Net.Tests.Tls;

namespace Consul.Fast.Cluster.Tests;

/// <summary>The gRPC port of servers, as consul-dataplane uses it.</summary>
public sealed partial class DataplaneTests
{
    private const int Port = 8502;
    private const string Node = "worker-1-virtual", ProxyId = "web-1-sidecar-proxy";
    private const string Mesh = "connect { enabled = true } ", Plaintext = "ports { grpc = 8502 } ";
    private const string Acls = """acl { enabled = true default_policy = "deny" tokens { master = "root" agent = "root" default = "root" } } """;

    /// <summary>The servers bind addresses of the in-memory network.</summary>
    private static readonly string[] s_flags = [$"-hcl={Mesh}{Plaintext}{Acls}", "-client=0.0.0.0"];

    [Fact]
    public Task Resources_equal_the_recording_of_Consul_except_for_the_listed_differences() => VirtualCluster.RunAsync(1, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1, s_flags))[0];
        await RepeatRecordedWritesAsync(server);
        var target = new AdsTarget(new DnsEndPoint("server", Port))
        {
            Token = (await CreateTokenAsync(server)).GetProperty("SecretID").GetString()!,
            Connect = cancellation => server.ConnectAsync(Port, cancellation),
        };
        using var envoy = new DeltaClient(target, ProxyId) { NodeName = Node, Envoy = new Version(1, 36, 4) };
        await envoy.FollowAsync();

        string domain = (await server.Api.Get("/v1/connect/ca/roots")).Json.GetProperty("TrustDomain").GetString()!;
        Assert.Equal(
            RecordedFeatures.Read("xds-dataplane.json", new EnvoyVersion(36)).Select(static one => $"{one.Resource}").Order(),
            ResourceType.All.SelectMany(type => envoy[type.Url].Values.Select(resource => Format(type, resource))).Order());

        // The recording has placeholders for the trust domain, the certificates and the key.
        string Format(ResourceType type, DeltaResource resource) =>
            Pem().Replace($"{ProtoDecoder.Decode(type.Message, resource.Encoded)}", "$1").Replace(domain, "td.consul");
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Reconnected_proxy_gets_endpoints_and_denials_while_the_CA_signs_nothing(bool isDeniedBefore) => VirtualCluster.RunAsync(1, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(1, s_flags))[0];
        await RegisterSidecarAsync(server, "db", 1);
        await RegisterSidecarAsync(server, "web", 1, """ "Upstreams":[{"DestinationName":"db","LocalBindPort":9000}], """);
        await WriteIntentionAsync("allow");
        using DeltaClient envoy = CreateEnvoy(server, "web-1", "root");
        await envoy.FollowAsync();
        (await server.Api.Put("/v1/connect/ca/configuration", """{"Provider":"consul","Config":{"CSRMaxPerSecond":0.01}}""")).Expect(200);
        await server.KillAsync();
        await server.StartAsync();
        await cluster.UntilAsync(async () => (await server.Api.Get("/v1/agent/connect/ca/leaf/other")).Status == 200, "the CA's only turn");

        TimeSpan start = cluster.Elapsed;
        await RegisterSidecarAsync(server, "db", 2);
        if (isDeniedBefore) await WriteIntentionAsync("deny");
        envoy.Resume();
        await envoy.FollowAsync(() => DeltaClient.GetPorts(envoy[DeltaClient.Endpoints].Values.Single()) is [1, 2]);
        if (!isDeniedBefore)
        {
            await cluster.Delay(TimeSpan.FromSeconds(5));
            await RegisterSidecarAsync(server, "db", 3);
            await envoy.FollowAsync(() => DeltaClient.GetPorts(envoy[DeltaClient.Endpoints].Values.Single()) is [1, 2, 3]);
            Assert.Equal(2, envoy[DeltaClient.Listeners].Count);
            await WriteIntentionAsync("deny");
        }

        await envoy.FollowAsync(() => envoy[DeltaClient.Listeners].Count == 1);
        Assert.InRange((cluster.Elapsed - start).TotalSeconds, 2, 10);
        Assert.StartsWith("db:", envoy[DeltaClient.Listeners].Keys.Single(), StringComparison.Ordinal);
        Assert.All(envoy.Updates.Where(static update => update.Type != DeltaClient.Endpoints), static update => Assert.Empty(update.Resources));

        (await server.Api.Put("/v1/connect/ca/configuration", """{"Provider":"consul","Config":{"CSRMaxPerSecond":0}}""")).Expect(200);
        await envoy.FollowAsync(() => envoy[DeltaClient.Listeners].Count == 2);

        async Task WriteIntentionAsync(string action) => (await server.Api.Put(
            "/v1/config", $$"""{"Kind":"service-intentions","Name":"web","Sources":[{"Name":"caller","Action":"{{action}}"}]}""")).Expect(200);
    });

    [Fact]
    public Task One_of_three_servers_keeps_all_of_a_few_proxies_until_their_token_loses_its_role() => VirtualCluster.RunAsync(1, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3, s_flags);
        ClusterAgent server = await cluster.FindLeaderAsync(servers[0]);
        JsonElement role = (await server.Api.Put("/v1/acl/role", """{"Name":"web","ServiceIdentities":[{"ServiceName":"web"}]}""")).Expect(200).Json;
        string token = $"{(await server.Api.Put("/v1/acl/token", """{"Roles":[{"Name":"web"}]}""")).Expect(200).Json.GetProperty("SecretID")}";
        for (int number = 1; number <= 4; number++) await RegisterSidecarAsync(server, "web", number);
        DeltaClient[] proxies = [.. Enumerable.Range(1, 4).Select(number => CreateEnvoy(server, $"web-{number}", token))];
        foreach (DeltaClient proxy in proxies) await proxy.FollowAsync();
        await cluster.Delay(TimeSpan.FromSeconds(20));

        TimeSpan start = cluster.Elapsed;
        (await server.Api.Delete($"/v1/acl/role/{role.GetProperty("ID")}")).Expect(200);
        foreach (DeltaClient proxy in proxies)
        {
            using (proxy) Assert.Equal("7: permission denied", await proxy.FollowToEndAsync());
        }

        Assert.InRange((cluster.Elapsed - start).TotalSeconds, 0, 0.2);
    });

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, true)]
    public Task Leaving_server_rejects_proxies_that_can_move(int count, bool isRejected) => VirtualCluster.RunAsync(1, async cluster =>
    {
        ClusterAgent server = (await cluster.StartServersAsync(count, s_flags))[0];
        await RegisterSidecarAsync(server, "web", 1);
        using (DeltaClient connected = CreateEnvoy(server, "web-1", "root")) await connected.FollowAsync();

        Task leave = server.LeaveAsync();
        await cluster.Delay(TimeSpan.FromMilliseconds(200));
        using DeltaClient envoy = CreateEnvoy(server, "web-1", "root");
        envoy.Send(DeltaClient.Clusters);
        Assert.Equal(isRejected, await envoy.ReceiveAsync() is null);
        if (isRejected) Assert.StartsWith("8: ", envoy.Status, StringComparison.Ordinal);
        await leave;
    });

    [Fact]
    public Task Follower_that_catches_up_for_a_new_proxy_also_notices_a_deleted_token() => VirtualCluster.RunAsync(1, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(3, s_flags);
        ClusterAgent leader = await cluster.FindLeaderAsync(servers[0]), follower = servers.First(server => server != leader);
        JsonElement valid = await CreateTokenAsync(leader), deleted = await CreateTokenAsync(leader);
        await cluster.Delay(TimeSpan.FromSeconds(1));

        cluster.Network.Partition(follower);
        (await leader.Api.Delete($"/v1/acl/token/{deleted.GetProperty("AccessorID")}")).Expect(200);
        await RepeatRecordedWritesAsync(leader);
        Task<string[]> statuses = Task.WhenAll(GetBootstrapStatusAsync(follower, valid), GetBootstrapStatusAsync(follower, deleted));
        await cluster.Delay(TimeSpan.FromMilliseconds(100));
        Assert.False(statuses.IsCompleted);
        cluster.Network.Heal();
        Assert.Equal(["0", "16"], await statuses);
    });

    [Theory]
    [InlineData(Mesh + Plaintext, "ports.grpc")]
    [InlineData(Mesh + Plaintext + "acl { enabled = true }", "ports.grpc")]
    [InlineData(Mesh + "ports { grpc_tls = 8503 }", "ports.grpc_tls")]
    [InlineData(Mesh + Plaintext + "tls { grpc { verify_incoming = true } }", "ports.grpc")]
    [InlineData(Mesh + "ports { grpc_tls = 8503 } tls { grpc { verify_incoming = true } }", null)]
    [InlineData(Mesh + Plaintext + Acls, null)]
    [InlineData(Plaintext, null)]
    public Task Server_warns_of_a_listener_that_gives_keys_to_anyone(string config, string? key) => VirtualCluster.RunAsync(1, async cluster =>
    {
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Server();
        using ECDsa privateKey = certificate.GetECDsaPrivateKey()!;
        string pem = Path.Combine(cluster.Directory, "server.pem"), keyFile = Path.Combine(cluster.Directory, "key.pem");
        await File.WriteAllTextAsync(pem, certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(keyFile, privateKey.ExportPkcs8PrivateKeyPem());
        ClusterAgent server = cluster.Add(
            "s1", "-server", "-client=0.0.0.0", $"-hcl={config}", $"-hcl=ca_file = \"{pem}\" cert_file = \"{pem}\" key_file = \"{keyFile}\"");
        await server.StartAsync();
        await cluster.Delay(TimeSpan.FromMilliseconds(100));
        Assert.Contains("Started gRPC server", server.Log, StringComparison.Ordinal);
        Assert.Equal(key is null ? [] : [key], ExposedListener().Matches(server.Log).Select(static match => match.Groups[1].Value));
    });

    private static DeltaClient CreateEnvoy(ClusterAgent server, string proxyId, string token) =>
        new(new AdsTarget(new DnsEndPoint("server", Port)) { Token = token, Connect = cancellation => server.ConnectAsync(Port, cancellation) }, proxyId)
        {
            NodeName = Node,
        };

    private static async Task RegisterSidecarAsync(ClusterAgent server, string service, int number, string settings = "") =>
        (await server.Api.Put("/v1/catalog/register", $$"""
            {"Node":"{{Node}}","Address":"10.1.0.1","Service":{"Kind":"connect-proxy","ID":"{{service}}-{{number}}","Service":"{{service}}-proxy",
             "Port":{{number}},"Proxy":{ {{settings}} "DestinationServiceName":"{{service}}"} } }
            """)).Expect(200);

    private static async Task RepeatRecordedWritesAsync(ClusterAgent server)
    {
        foreach (string line in await File.ReadAllLinesAsync(RecordedFeatures.GetPath("xds-dataplane-setup.jsonl")))
        {
            JsonNode request = JsonNode.Parse(line)!["request"]!;
            (await server.Api.Put((string)request["path"]!, (string)request["body"]!)).Expect(200);
        }
    }

    private static async Task<JsonElement> CreateTokenAsync(ClusterAgent server) =>
        (await server.Api.Put("/v1/acl/token", """{"ServiceIdentities":[{"ServiceName":"web"}]}""")).Expect(200).Json;

    private static async Task<string> GetBootstrapStatusAsync(ClusterAgent server, JsonElement token)
    {
        const string Method = "http://server/hashicorp.consul.dataplane.DataplaneService/GetEnvoyBootstrapParams";
        using var http = new HttpClient(
            new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, cancellation) => server.ConnectAsync(Port, cancellation) });
        byte[] message = [.. Proto.Field(2, Node), .. Proto.Field(3, ProxyId)];
        using var request = new HttpRequestMessage(HttpMethod.Post, Method)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { { "x-consul-token", token.GetProperty("SecretID").GetString() } },
            Content = new ByteArrayContent([0, 0, 0, 0, (byte)message.Length, .. message]) { Headers = { ContentType = new("application/grpc") } },
        };
        using HttpResponseMessage response = await http.SendAsync(request);
        return response.Headers.Concat(response.TrailingHeaders).Single(static header => header.Key == "grpc-status").Value.Single();
    }

    [GeneratedRegex("-----BEGIN (?:EC PRIVATE )?(CERTIFICATE|KEY)-----[^-]*-----END [A-Z ]*-----")]
    private static partial Regex Pem();

    [GeneratedRegex(@"private key of every mesh service.* key=(\S+)")]
    private static partial Regex ExposedListener();
}
