using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Registers each kind of gateway with a client agent of a secured cluster, and follows its resources as Envoy would.</summary>
public sealed class GatewayTests(SecuredMesh mesh) : IClassFixture<SecuredMesh>
{
    [Fact]
    public async Task Ingress_gateway_serves_its_listeners_with_a_certificate_for_its_hosts()
    {
        await WriteAsync("config", """{"Kind":"service-defaults","Name":"shop","Protocol":"http"}""");
        await RegisterAsync("shop-proxy", 7001, """ "Kind":"connect-proxy","Proxy":{"DestinationServiceName":"shop"} """);
        using DeltaClient envoy = await ConnectAsync("ingress", """service_prefix "shop" { policy = "read" }""");
        await envoy.FollowAsync();
        Assert.Empty(envoy[DeltaClient.Listeners]);

        await WriteAsync("config", """
            {"Kind":"ingress-gateway","Name":"ingress-gateway",
             "Listeners":[{"Port":8080,"Protocol":"http","TLS":{"Enabled":true},"Services":[{"Name":"shop","Hosts":["shop.example"]}]}]}
            """);
        await envoy.FollowAsync(() => FindPorts(envoy, "shop") is [7001] && envoy[DeltaClient.Listeners].Count == 1);
        DeltaResource listener = envoy[DeltaClient.Listeners]["http:127.0.0.1:8080"];
        using var leaf = X509Certificate2.CreateFromPem(AsText(listener));
        Assert.Equal(
            ["*.ingress.consul.", "*.ingress.dc1.consul.", "shop.example"],
            leaf.Extensions.OfType<X509SubjectAlternativeNameExtension>().Single().EnumerateDnsNames());
        Assert.Contains("shop.example:8080", AsText(envoy[DeltaClient.Routes]["8080"]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Terminating_gateway_enforces_intentions_and_omits_a_service_that_it_cannot_write()
    {
        await RegisterAsync("billing", 7002);
        await RegisterAsync("vault", 7003);
        await WriteAsync("config", """
            {"Kind":"terminating-gateway","Name":"terminating-gateway","Services":[{"Name":"billing"},{"Name":"vault"}]}
            """);
        using DeltaClient envoy = await ConnectAsync(
            "terminating", """service "billing" { policy = "write" } service "vault" { policy = "read" }""");
        await envoy.FollowAsync(
            () => FindPorts(envoy, "billing") is [7002] && ReadListener().Contains("billing.default", StringComparison.Ordinal));
        Assert.Contains("envoy.filters.network.rbac", ReadListener(), StringComparison.Ordinal);
        Assert.DoesNotContain("/svc/checkout", ReadListener(), StringComparison.Ordinal);

        await WriteAsync("config", """{"Kind":"service-intentions","Name":"billing","Sources":[{"Name":"checkout","Action":"allow"}]}""");
        await envoy.FollowAsync(() => ReadListener().Contains("/svc/checkout", StringComparison.Ordinal));
        await Until.True(() => mesh.Client.Output.Contains("omitting vault"), "the agent logs the omitted service");

        // The service has a cluster while its signing request waits for the CA's rate limit.
        await envoy.FollowAsync(() => envoy[DeltaClient.Clusters].Count == 1);
        Assert.DoesNotContain("vault.default", ReadListener(), StringComparison.Ordinal);

        string ReadListener() => AsText(envoy[DeltaClient.Listeners].Values.Single());
    }

    [Fact]
    public async Task Mesh_gateway_follows_the_mesh_services_that_it_can_read()
    {
        await RegisterAsync("hidden", 7004, """ "Connect":{"Native":true} """);
        await RegisterAsync("api-plain", 7005);
        using DeltaClient envoy = await ConnectAsync(
            "mesh", """service_prefix "api" { policy = "read" } service "consul" { policy = "read" }""", "-expose-servers");
        await envoy.FollowAsync(() => FindPorts(envoy, "n1.server") is [_]);
        Assert.Equal([mesh.Server.ServerPort], FindPorts(envoy, "n1.server"));

        await RegisterAsync("api", 7006, """ "Connect":{"Native":true} """);
        await envoy.FollowAsync(() => FindPorts(envoy, "api") is [7006]);
        Assert.Equal(["api", "n1", "server"], envoy[DeltaClient.Clusters].Keys.Select(static name => name.Split('.')[0]).Order());

        await WriteAsync("catalog/deregister", """{"Node":"external","ServiceID":"api"}""");
        await envoy.FollowAsync(() => envoy[DeltaClient.Clusters].Count == 2);
    }

    [Fact]
    public async Task API_gateway_binds_routes_reports_statuses_and_loses_its_key_with_its_permission()
    {
        const string Plain = "http:127.0.0.1:9080", Secure = "http:127.0.0.1:9443", Tcp = "store:127.0.0.1:9432";
        await WriteAsync("config", """{"Kind":"service-defaults","Name":"site","Protocol":"http"}""");
        await RegisterAsync("site-proxy", 7007, """ "Kind":"connect-proxy","Proxy":{"DestinationServiceName":"site"} """);
        await WriteAsync("config", """
            {"Kind":"http-route","Name":"site","Parents":[{"Name":"api-gateway"}],"Hostnames":["a.example.com"],"Rules":[{"Services":[{"Name":"site"}]}]}
            """);
        await UntilReasonAsync("http-route/site", "GatewayNotFound");
        await WriteAsync("config", """
            {"Kind":"api-gateway","Name":"api-gateway","Listeners":[{"Name":"plain","Port":9080,"Protocol":"http"},{"Name":"raw","Port":9432,"Protocol":"tcp"},
             {"Name":"tls","Port":9443,"Protocol":"http","TLS":{"Certificates":[{"Name":"site"}]}}]}
            """);
        await UntilReasonAsync("api-gateway/api-gateway", "InvalidCertificateRef");
        await UntilReasonAsync("http-route/site", "Bound");
        using DeltaClient envoy = await ConnectAsync("api", """mesh = "read" service_prefix "s" { policy = "read" }""");
        await envoy.FollowAsync(() => FindPorts(envoy, "site") is [7007] && HasListeners(Plain));
        Assert.Contains("a.example.com:9080", AsText(envoy[DeltaClient.Routes]["9080"]), StringComparison.Ordinal);

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=a.example.com", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        await WriteAsync("config", JsonSerializer.Serialize(
            new { Kind = "inline-certificate", Name = "site", Certificate = certificate.ExportCertificatePem(), PrivateKey = key.ExportPkcs8PrivateKeyPem() }));
        await WriteTcpRouteAsync("first");
        await envoy.FollowAsync(() => HasListeners(Plain, Secure, Tcp));
        Assert.Contains(key.ExportPkcs8PrivateKeyPem(), AsText(envoy[DeltaClient.Listeners][Secure]), StringComparison.Ordinal);
        await WriteTcpRouteAsync("second");
        await UntilReasonAsync("api-gateway/api-gateway", "RouteConflict");
        await envoy.FollowAsync(() => HasListeners(Plain, Secure));

        JsonElement policy = (await mesh.Server.Api.Get($"/v1/acl/policy/name/api?{ClosedCluster.Manager}")).Json;
        string rules = policy.GetProperty("Rules").GetString()!.Replace("mesh = \"read\"", "", StringComparison.Ordinal);
        await WriteAsync($"acl/policy/{policy.GetProperty("ID")}", JsonSerializer.Serialize(new { Name = "api", Rules = rules }));
        await envoy.FollowAsync(() => HasListeners());
        await Until.True(() => mesh.Client.Output.Contains("its token needs mesh:read"), "the agent logs the missing permission");

        bool HasListeners(params string[] names) => envoy[DeltaClient.Listeners].Keys.Order(StringComparer.Ordinal).SequenceEqual(names);

        Task WriteTcpRouteAsync(string name) =>
            WriteAsync("config", $$"""{"Kind":"tcp-route","Name":"{{name}}","Parents":[{"Name":"api-gateway"}],"Services":[{"Name":"store"}]}""");

        Task UntilReasonAsync(string entry, string reason) => Until.True(
            async () => (await mesh.Client.Api.Get($"/v1/config/{entry}?{ClosedCluster.Manager}")).Text.Contains($"\"Reason\":\"{reason}\"", StringComparison.Ordinal),
            $"{entry} has the reason {reason}");
    }

    private static int[] FindPorts(DeltaClient envoy, string prefix) =>
    [
        .. envoy[DeltaClient.Endpoints].Values.Where(endpoints => endpoints.Name.StartsWith($"{prefix}.", StringComparison.Ordinal))
            .SelectMany(DeltaClient.GetPorts),
    ];

    /// <summary>The certificates in a resource are preceded by binary data, but must start on a new line to be parsed.</summary>
    private static string AsText(DeltaResource resource) =>
        Encoding.Latin1.GetString(resource.Encoded).Replace("-----BEGIN", "\n-----BEGIN", StringComparison.Ordinal);

    private async Task<AgentResponse> WriteAsync(string path, string body) =>
        (await mesh.Server.Api.Put($"/v1/{path}?{ClosedCluster.Manager}", body)).Expect(200);

    private Task<AgentResponse> RegisterAsync(string service, int port, string fields = """ "Tags":[] """) => WriteAsync(
        "catalog/register", $$"""{"Node":"external","Address":"127.0.0.9","Service":{"Service":"{{service}}","Port":{{port}},{{fields}} } }""");

    /// <summary>Registers a gateway with <c>connect envoy</c>, which must find the agent's TLS port, and connects as that gateway.</summary>
    /// <param name="rules">The rules of the gateway's token, besides those for the gateway itself, nodes and the agent.</param>
    private async Task<DeltaClient> ConnectAsync(string kind, string rules, params string[] flags)
    {
        rules += $$""" service "{{kind}}-gateway" { policy = "write" } node_prefix "" { policy = "read" } agent "c1" { policy = "read" }""";
        await WriteAsync("acl/policy", JsonSerializer.Serialize(new { Name = kind, Rules = rules }));
        string token = (await WriteAsync("acl/token", $$"""{"Policies":[{"Name":"{{kind}}"}]}""")).Json.GetProperty("SecretID").GetString()!;
        CommandResult run = await mesh.Client.Run(
        [
            "connect", "envoy", "-bootstrap", $"-gateway={kind}", "-register", $"-proxy-id={kind}-proxy", $"-address={Loopback.ClosedPort()}",
            $"-token={token}", .. flags,
        ]);
        Assert.True(run.Exit == 0, run.Error);
        Assert.All(
            [$"\"port_value\": {mesh.GrpcPort}", "UpstreamTlsContext", token], text => Assert.Contains(text, run.Out, StringComparison.Ordinal));
        return mesh.Connect(kind, token);
    }
}
