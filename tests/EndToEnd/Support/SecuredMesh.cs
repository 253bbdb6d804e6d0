using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A server and a client agent with TLS and default-deny ACLs. The client serves xDS with its <c>auto_encrypt</c> certificate.</summary>
public sealed class SecuredMesh : IAsyncLifetime, IDisposable
{
    private const string Manager = ClosedCluster.Manager;

    private readonly ClosedCluster _cluster = new();
    private readonly X509ChainPolicy _trust = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };

    internal Agent Server { get; private set; } = null!;

    internal Agent Client { get; private set; } = null!;

    internal int GrpcPort { get; } = Ports.Free();

    public async ValueTask InitializeAsync()
    {
        Server = await Agent.StartAsync(new AgentOptions { Flags = [_cluster.ServerFlag, "-hcl=auto_encrypt { allow_tls = true }"] });
        Client = ClosedCluster.Launch(
            "c1", _cluster.TrustFlag, $"-encrypt={ClosedCluster.GossipKey}", $"-retry-join={Server.LanAddress}", "-retry-interval=1s",
            $"-server-port={Server.ServerPort}", $"-grpc-tls-port={GrpcPort}", "-hcl=auto_encrypt { tls = true } tls { grpc { use_auto_cert = true } }",
            "-hcl=telemetry { prometheus_retention_time = \"1h\" }",
            $$"""-hcl=acl { enabled = true default_policy = "deny" token_ttl = "1s" policy_ttl = "1s" tokens { agent = "{{Manager[6..]}}" } }""");
        await ClosedCluster.WritesAsync(Client.Api, Client.Output);
        _trust.CustomTrustStore.ImportFromPem((await Server.Api.Get("/v1/connect/ca/roots")).Json.GetProperty("Roots")[0].GetProperty("RootCert").GetString());
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return default;
    }

    public void Dispose()
    {
        Client?.Dispose();
        Server?.Dispose();
        _cluster.Dispose();
    }

    /// <summary>Connects the proxy of a service to the client agent.</summary>
    internal DeltaClient Connect(string service, string token, Version? envoy = null) =>
        new(new AdsTarget(GrpcPort) { Token = token, Tls = new SslClientAuthenticationOptions { CertificateChainPolicy = _trust.Clone() } }, $"{service}-proxy")
        {
            Envoy = envoy ?? new Version(1, 35, 0),
            ReadAgentLog = () => Client.Output.Text,
        };

    /// <summary>Creates a token with the identity of a service, and returns its secret.</summary>
    internal async Task<string> CreateTokenAsync(string service)
    {
        AgentResponse token = await Server.Api.Put(
            $"/v1/acl/token?{Manager}", $$"""{"ServiceIdentities":[{"ServiceName":"{{service}}"}]}""");
        return token.Json.GetProperty("SecretID").GetString()!;
    }

    internal async Task DeleteTokenAsync(string secret)
    {
        string accessor = (await Server.Api.Get($"/v1/acl/token/self?token={secret}")).Json.GetProperty("AccessorID").GetString()!;
        (await Server.Api.Delete($"/v1/acl/token/{accessor}?{Manager}")).Expect(200);
    }

    /// <summary>Registers the proxy of a service, whose upstream is the service's name followed by <c>-db</c>.</summary>
    /// <param name="destination">The service that the proxy represents, if it is not the one in its ID.</param>
    internal async Task RegisterProxyAsync(string service, string? destination = null, string config = "{}") =>
        (await Client.Api.Put($"/v1/agent/service/register?{Manager}", $$"""
            {"Kind":"connect-proxy","Name":"{{service}}-proxy","Port":21000,"Proxy":{"DestinationServiceName":"{{destination ?? service}}",
             "LocalServicePort":8080,"Config":{{config}},"Upstreams":[{"DestinationName":"{{service}}-db","LocalBindPort":9191}]} }
            """)).Expect(200);

    /// <summary>Adds an instance to the upstream of a service.</summary>
    internal async Task AddEndpointAsync(string service, int port) => (await Server.Api.Put($"/v1/catalog/register?{Manager}", $$"""
        {"Node":"external","Address":"127.0.0.1","Service":{"ID":"{{service}}-db-{{port}}","Service":"{{service}}-db-proxy",
         "Kind":"connect-proxy","Port":{{port}},"Proxy":{"DestinationServiceName":"{{service}}-db"} } }
        """)).Expect(200);

    internal async Task AllowAsync(string source, string destination) => (await Server.Api.Put(
        $"/v1/connect/intentions/exact?source={source}&destination={destination}&{Manager}", """{"Action":"allow"}""")).Expect(200);
}
