using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Consul.Fast.Tests.Harness;
using static Consul.Fast.Tests.Harness.DeltaClient;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>The calls of consul-dataplane, served by a read replica. Each test uses its own services.</summary>
public sealed class DataplaneTests(DataplaneCluster cluster) : IClassFixture<DataplaneCluster>
{
    private const string Bootstrap = "dataplane.DataplaneService/GetEnvoyBootstrapParams";
    private const string Denied = "7: permission denied";
    private const string ReadAll = """ service_prefix "" { policy = "read" } node_prefix "" { policy = "read" } """;

    private static readonly string s_unknown = $"{Guid.NewGuid()}";

    [Fact]
    public async Task Bootstrap_parameters_equal_the_reply_of_Consul()
    {
        const string Recorded = "080212037765621a0764656661756c74220764656661756c742a0364633132140a120a0870726f746f636f6c12061a0468747470"
            + "4210776f726b65722d312d7669727475616c";
        string token = await cluster.CreateIdentityAsync("web");
        await cluster.PutAsync("config", """{"Kind":"service-defaults","Name":"web","Protocol":"http"}""");
        await RegisterAsync("web");
        (string status, byte[]? reply) = await GetParamsAsync("web-0", token, DataplaneCluster.Node.ToUpperInvariant());
        Assert.Equal("0", status);
        Assert.Equal([.. Convert.FromHexString(Recorded), .. Proto.Field(10, "web")], reply!);

        Assert.Equal("5", (await GetParamsAsync("web-0", token, "missing")).Status);
        Assert.Equal("5", (await GetParamsAsync("missing", token)).Status);
        Assert.Equal("3", (await GetParamsAsync("web-0", token, "")).Status);
        Assert.Equal("7", (await GetParamsAsync("web-0", "")).Status);
        Assert.Equal("16", (await GetParamsAsync("web-0", s_unknown)).Status);
        Assert.Equal("7", (await GetParamsAsync("web-0", (await cluster.GrantAsync("""service "web" { policy = "write" }""")).Secret)).Status);
        Assert.Equal("0", (await GetParamsAsync("web-0", (await cluster.GrantAsync("""service "web-sidecar-proxy" { policy = "read" }""")).Secret)).Status);
        Assert.Equal("3", (await cluster.Grpc.CallAsync(Bootstrap, [.. Proto.Field(2, "n"), .. Proto.Field(5, "team")], token)).Status);
    }

    [Fact]
    public async Task Bootstrap_parameters_of_a_gateway_have_nested_settings_and_access_logs()
    {
        string id = $"{Guid.NewGuid()}";
        await cluster.PutAsync("catalog/register", $$$"""
            {"Node":"with-id","ID":"{{{id}}}","Address":"127.0.0.1","Service":{"Kind":"mesh-gateway","ID":"gw-1","Service":"gw","Port":8443,
             "Proxy":{"Config":{"a":[2,{"on":false}]},"AccessLogs":{"Enabled":true,"JSONFormat":"{\"my_code\":\"%RESPONSE_CODE%\"}"} } } }
            """);
        byte[] reply = (await cluster.Grpc.CallAsync(Bootstrap, [.. Proto.Field(1, id), .. Proto.Field(6, "gw-1")], "root")).Reply!;
        Assert.Equal((3, "gw", "with-id"), (Proto.Number(Proto.Find(reply, 1).Single()), Proto.Text(reply, 2), Proto.Text(reply, 8)));
        Assert.Equal(2.0, BitConverter.ToDouble(Proto.Find(reply, 6, 1, 2, 6, 1, 2).Single()));
        Assert.Equal("on", Proto.Text(reply, 6, 1, 2, 6, 1, 5, 1, 1));
        Assert.Equal([0], Proto.Find(reply, 6, 1, 2, 6, 1, 5, 1, 2, 4).Single());
        using var logger = JsonDocument.Parse(Proto.Text(reply, 9));
        JsonElement format = logger.RootElement.GetProperty("typedConfig").GetProperty("logFormat").GetProperty("jsonFormat");
        Assert.Equal("%RESPONSE_CODE%", format.GetProperty("my_code").GetString());
        Assert.Equal("5", (await cluster.Grpc.CallAsync(Bootstrap, [.. Proto.Field(1, id[..8]), .. Proto.Field(6, "gw-1")], "root")).Status);
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("terminating-gateway", 4)]
    [InlineData("ingress-gateway", 5)]
    [InlineData("api-gateway", 6)]
    public async Task Bootstrap_parameters_exist_for_every_kind_of_service(string kind, int number)
    {
        await cluster.PutAsync("catalog/register", $$"""
            {"Node":"kinds","Address":"127.0.0.1","Service":{"Kind":"{{kind}}","Service":"kind-{{number}}","Port":8443} }
            """);
        byte[] request = [.. Proto.Field(2, "kinds"), .. Proto.Field(3, $"kind-{number}"), .. Proto.Field(4, "default"), .. Proto.Field(5, "default")];
        byte[] reply = (await cluster.Grpc.CallAsync(Bootstrap, request, "root")).Reply!;
        Assert.Equal((number, $"kind-{number}"), (Proto.Number(Proto.Find(reply, 1).Single()), Proto.Text(reply, 2)));
    }

    [Fact]
    public async Task Sidecar_follows_the_catalog_until_its_token_is_deleted()
    {
        string token = await cluster.CreateIdentityAsync("shop");
        using DeltaClient proxy = cluster.Connect("shop-0", token);
        proxy.Send(Clusters);
        await RegisterAsync("shop-db");
        await RegisterAsync("shop", proxy: Upstream("shop-db", 9191));
        await proxy.FollowAsync(() => GetPorts(proxy) is [1]);
        Assert.Equal(["public_listener:127.0.0.2:1", "shop-db:127.0.0.1:9191"], proxy[Listeners].Keys.Order(StringComparer.Ordinal));
        Assert.Contains("BEGIN EC PRIVATE KEY", PublicListener(proxy), StringComparison.Ordinal);

        await RegisterAsync("shop-db", 1);
        await proxy.FollowAsync(() => GetPorts(proxy) is [1, 2]);
        await cluster.PutAsync("config", """{"Kind":"service-intentions","Name":"shop","Sources":[{"Name":"caller","Action":"allow"}]}""");
        await proxy.FollowAsync(() => PublicListener(proxy).Contains("svc/caller$", StringComparison.Ordinal));
        await cluster.PutAsync("config", """{"Kind":"service-defaults","Name":"shop","Protocol":"http"}""");
        await proxy.FollowAsync(() => PublicListener(proxy).Contains("http_connection_manager", StringComparison.Ordinal));
        await RegisterAsync("shop", proxy: Upstream("shop-db", 9292));
        await proxy.FollowAsync(() => proxy[Listeners].Count == 2 && proxy[Listeners].ContainsKey("shop-db:127.0.0.1:9292"));

        await cluster.DeleteTokenAsync(token);
        await RegisterAsync("shop-db", 2);
        Assert.Equal("16: unauthenticated: ACL not found", await proxy.FollowToEndAsync());
        Assert.Equal([1, 2], GetPorts(proxy));
    }

    [Fact]
    public async Task Proxy_is_identified_by_node_and_ID_and_needs_its_own_token()
    {
        await RegisterAsync("bank", proxy: Upstream("bank-db", 9191));
        await DataplaneCluster.RegisterAsync(cluster.Leader, "bank", node: "worker/2");
        await cluster.PutAsync(
            "catalog/register", """{"Node":"worker/2","Address":"127.0.0.1","Service":{"ID":"bank-app","Service":"bank"}}""");
        string token = await cluster.CreateIdentityAsync("bank");
        using DeltaClient first = cluster.Connect("bank-0", token), second = cluster.Connect("bank-0", token, "worker/2");
        await first.FollowAsync();
        await second.FollowAsync();
        Assert.Equal((2, 1), (first[Listeners].Count, second[Listeners].Count));

        Assert.Equal(Denied, await RejectionAsync("bank-0", ""));
        Assert.Equal(Denied, await RejectionAsync("bank-0", await cluster.CreateIdentityAsync("other")));
        Assert.Equal("16: unauthenticated: ACL not found", await RejectionAsync("bank-0", s_unknown));
        Assert.StartsWith("13: failed to watch proxy service", await RejectionAsync("bank-app", token), StringComparison.Ordinal);

        await cluster.PutAsync("catalog/deregister", """{"Node":"worker/2"}""");
        Assert.Equal("14: proxy \"bank-0\" was deregistered", await second.FollowToEndAsync());
        Assert.Single(second[Listeners]);

        // The ID now belongs to a service whose key the token must not get.
        string listener = PublicListener(first);
        await cluster.PutAsync("catalog/register", $$"""
            {"Node":"{{DataplaneCluster.Node}}","Address":"127.0.0.1",
             "Service":{"Kind":"connect-proxy","ID":"bank-0","Service":"p","Port":1,"Proxy":{"DestinationServiceName":"vault"} } }
            """);
        Assert.Equal(Denied, await first.FollowToEndAsync());
        Assert.Equal(listener, PublicListener(first));

        async Task<string> RejectionAsync(string proxyId, string secret)
        {
            using DeltaClient proxy = cluster.Connect(proxyId, secret, "worker/2");
            string status = await proxy.FollowToEndAsync();
            Assert.Empty(proxy.Updates);
            return status;
        }
    }

    [Fact]
    public async Task Each_stream_sees_what_its_token_may_read_now()
    {
        const string Own = """service "cart" { policy = "write" }""";
        await RegisterAsync("cart-db");
        await DataplaneCluster.RegisterAsync(cluster.Leader, "cart-db", 1, node: "hidden");
        await RegisterAsync("cart", proxy: Upstream("cart-db", 9191));
        (string token, string policy) = await cluster.GrantAsync(Own);
        using DeltaClient full = cluster.Connect("cart-0", await cluster.CreateIdentityAsync("cart")), proxy = cluster.Connect("cart-0", token);
        await full.FollowAsync(() => GetPorts(full) is [1, 2]);
        await proxy.FollowAsync();
        Assert.Empty(GetPorts(proxy));

        await cluster.SetPolicyAsync(policy, Own + ReadAll);
        await proxy.FollowAsync(() => GetPorts(proxy) is [1, 2]);
        await cluster.SetPolicyAsync(policy, Own + ReadAll + """node "hidden" { policy = "deny" }""");
        await DataplaneCluster.RegisterAsync(cluster.Leader, "cart-db", 2, node: "hidden");
        await RegisterAsync("cart-db", 3);
        await proxy.FollowAsync(() => GetPorts(proxy) is [1, 4]);
        await full.FollowAsync(() => GetPorts(full) is [1, 2, 3, 4]);
        Assert.DoesNotContain(
            3, proxy.Updates.Where(static update => update.Type == Endpoints).SelectMany(static update => update.Resources).SelectMany(DeltaClient.GetPorts));

        await cluster.SetPolicyAsync(policy, ReadAll);
        Assert.Equal(Denied, await proxy.FollowToEndAsync());
    }

    [Fact]
    public async Task Transparent_proxy_gets_only_the_upstreams_that_intentions_allow()
    {
        await RegisterAsync("allowed");
        await RegisterAsync("roamer", proxy: ""","Mode":"transparent" """);
        await cluster.PutAsync("config", """{"Kind":"service-intentions","Name":"allowed","Sources":[{"Name":"roamer","Action":"allow"}]}""");
        using DeltaClient proxy = cluster.Connect("roamer-0", await cluster.CreateIdentityAsync("roamer"));
        await proxy.FollowAsync(() => proxy[Endpoints].Count > 0);
        Assert.StartsWith("allowed.", Assert.Single(proxy[Endpoints].Keys), StringComparison.Ordinal);
        Assert.Contains("outbound_listener:127.0.0.1:15001", proxy[Listeners].Keys);
    }

    [Fact]
    public async Task DNS_queries_use_the_callers_token_and_protocol()
    {
        const int Tcp = DataplaneCluster.Tcp, Udp = DataplaneCluster.Udp, NameError = 3, Refused = 5;
        for (int i = 0; i < 4; i++)
        {
            await cluster.PutAsync("catalog/register", $$$"""{"Node":"dns-{{{i}}}","Address":"127.0.1.{{{i}}}","Service":{"Service":"api"}}""");
        }

        string token = await cluster.CreateIdentityAsync("client");
        Assert.Equal((0, 4), await cluster.QueryDnsAsync("api.service.consul", Tcp, token));
        Assert.Equal((NameError, 0), await cluster.QueryDnsAsync("api.service.consul", Tcp, ""));
        Assert.Equal((0, 3), await cluster.QueryDnsAsync("api.service.consul", Udp, token));
        Assert.Equal((0, 4), await cluster.QueryDnsAsync("api.service.consul", Udp, token, hasEdns: true));
        Assert.Equal((0, 1), await cluster.QueryDnsAsync("idle.virtual.consul", Udp, token));
        Assert.Equal((NameError, 0), await cluster.QueryDnsAsync("missing.service.consul", Udp, token));
        Assert.Equal((Refused, 0), await cluster.QueryDnsAsync("kubernetes.default.svc.cluster.local", Udp, token));
        Assert.Equal("3", (await cluster.Grpc.CallAsync("dns.DNSService/Query", Proto.Field(1, "abc"))).Status);
        Assert.Equal("13", (await cluster.Grpc.CallAsync("dns.DNSService/Query", [.. Proto.Field(1, "abc"), .. Proto.Field(2, Udp)])).Status);
    }

    [Fact]
    public async Task CA_service_signs_for_the_tokens_service_and_reports_a_rotation()
    {
        const string WatchRoots = "connectca.ConnectCAService/WatchRoots", Sign = "connectca.ConnectCAService/Sign";
        string token = await cluster.CreateIdentityAsync("native");
        Assert.Equal("16", (await cluster.Grpc.CallAsync(WatchRoots, [])).Status);
        using HttpResponseMessage watch = await cluster.Grpc.StartAsync(WatchRoots, [], ("x-consul-token", token));
        byte[] roots = (await GrpcClient.NextAsync(watch))!;
        string domain = Proto.Text(roots, 2);
        Assert.Equal(Proto.Text(roots, 1), Proto.Text(roots, 3, 1));

        using X509Certificate2 root = X509Certificate2.CreateFromPem(Proto.Text(roots, 3, 5));
        using X509Certificate2 leaf = X509Certificate2.CreateFromPem(Proto.Text((await SignAsync(domain, "dc1/svc/native", token)).Reply!, 2));
        Assert.Equal(root.Subject, leaf.Issuer);
        Assert.Equal("7", (await SignAsync(domain, "dc1/svc/other", token)).Status);
        Assert.Equal("7", (await SignAsync(domain, "dc1/svc/native", "")).Status);
        Assert.Equal("3", (await cluster.Grpc.CallAsync(Sign, [], token)).Status);
        Assert.Equal("16", (await SignAsync(domain, "dc1/svc/native", s_unknown)).Status);
        Assert.Equal("3", (await SignAsync(domain, "dc2/svc/native", token)).Status);
        Assert.Equal("3", (await SignAsync($"{s_unknown}.consul", "dc1/svc/native", token)).Status);
        Assert.Equal("3", (await cluster.Grpc.CallAsync(Sign, Proto.Field(1, "abc"), token)).Status);

        (await cluster.Leader.Api.Put(
            "/v1/connect/ca/configuration?token=root", """{"Provider":"consul","Config":{"PrivateKeyType":"ec","PrivateKeyBits":384}}""")).Expect(200);
        roots = (await GrpcClient.NextAsync(watch))!;
        Assert.Equal((2, 1, 1), (Proto.Find(roots, 3).Count(), Proto.Find(roots, 3, 7).Count(), Proto.Find(roots, 3, 8).Count()));
        Assert.DoesNotContain("PRIVATE", Encoding.Latin1.GetString(roots), StringComparison.Ordinal);
        await cluster.DeleteTokenAsync(token);
        Assert.Null(await GrpcClient.NextAsync(watch));
        Assert.Equal("16", GrpcClient.GetStatus(watch));

        async Task<(string Status, byte[]? Reply)> SignAsync(string host, string path, string secret)
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest("", key, HashAlgorithmName.SHA256);
            var names = new SubjectAlternativeNameBuilder();
            names.AddUri(new Uri($"spiffe://{host}/ns/default/dc/{path}"));
            request.CertificateExtensions.Add(names.Build());
            return await cluster.Grpc.CallAsync(Sign, Proto.Field(1, request.CreateSigningRequestPem()), secret);
        }
    }

    [Fact]
    public async Task Server_sheds_streams_when_a_read_replica_joins()
    {
        const string Full = "8: this server has too many xDS streams open, please try another";
        int[] ports = [Ports.Free(), Ports.Free()];
        using ServerGroup group = await ServerGroup.FoundAsync(1, Config(ports[0]));
        const int AboveTheMinimum = 257;
        for (int i = 0; i < AboveTheMinimum; i++) await DataplaneCluster.RegisterAsync(group.Running[0], "web", i);
        Assert.Contains("consul-virtual", (await group.Running[0].Api.Get("/v1/catalog/connect/web")).Text, StringComparison.Ordinal);
        DeltaClient[] proxies = [.. Enumerable.Range(0, AboveTheMinimum).Select(number => Connect(0, number))];
        await Task.WhenAll(proxies.Select(static proxy => proxy.FollowAsync()));

        using var grpc = new GrpcClient(ports[0]);
        using HttpResponseMessage servers = await grpc.StartAsync("serverdiscovery.ServerDiscoveryService/WatchServers", []);
        Assert.Single(Proto.Find((await GrpcClient.NextAsync(servers))!, 1));
        group.Launch("s2", Config(ports[1]) + ",\"read_replica\":true");
        Assert.Equal(2, Proto.Find((await GrpcClient.NextAsync(servers))!, 1).Count());
        Assert.Equal(Full, await await Task.WhenAny(proxies.Select(static proxy => proxy.FollowToEndAsync())));

        using DeltaClient moved = Connect(1, 0);
        await moved.FollowAsync();
        foreach (DeltaClient proxy in proxies) proxy.Dispose();

        DeltaClient Connect(int server, int number) => new(new AdsTarget(ports[server]), $"web-{number}") { NodeName = DataplaneCluster.Node };

        static string Config(int port) => $$""" "connect":{"enabled":true},"xds":{"update_max_per_second":500},"ports":{"grpc":{{port}}} """;
    }

    private static string Upstream(string service, int port) => $$""","Upstreams":[{"DestinationName":"{{service}}","LocalBindPort":{{port}}}]""";

    private static string PublicListener(DeltaClient proxy) =>
        Encoding.Latin1.GetString(proxy[Listeners].Single(static listener => listener.Key.StartsWith("public", StringComparison.Ordinal)).Value.Encoded);

    private static int[] GetPorts(DeltaClient proxy) => [.. proxy[Endpoints].Values.SelectMany(DeltaClient.GetPorts)];

    private Task RegisterAsync(string service, int number = 0, string proxy = "") =>
        DataplaneCluster.RegisterAsync(cluster.Leader, service, number, proxy);

    private Task<(string Status, byte[]? Reply)> GetParamsAsync(string proxyId, string token, string node = DataplaneCluster.Node) =>
        cluster.Grpc.CallAsync(Bootstrap, [.. Proto.Field(2, node), .. Proto.Field(3, proxyId)], token);
}
