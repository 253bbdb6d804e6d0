using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Envoy;

/// <summary>Two peered clusters, which both export a TCP and an HTTP service and use the other's in every possible way.</summary>
internal static class PeeringScenario
{
    public static readonly string[] Proxies = ["web-proxy", "db-proxy", "api-proxy", "gateway"];

    private static readonly string[] s_entries =
    [
        """{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}""",
        """{"Kind": "service-resolver", "Name": "api", "Failover": {"*": {"Targets": [{"Peer": "other"}]}}}""",
        """{"Kind": "exported-services", "Name": "default", "Services": [{"Name": "api", "Consumers": [{"Peer": "other"}]}, {"Name": "db", "Consumers": [{"Peer": "other"}]}]}""",
        """
        {"Kind": "service-intentions", "Name": "*", "Sources": [{"Name": "web", "Peer": "other", "Action": "allow"},
          {"Name": "*", "Peer": "other", "Action": "deny"}, {"Name": "admin", "Action": "deny"}]}
        """,
    ];

    private static readonly string[] s_services =
    [
        """{"Name": "db-proxy", "Kind": "connect-proxy", "Port": 21001, "Proxy": {"DestinationServiceName": "db", "LocalServicePort": 1}}""",
        """{"Name": "api-proxy", "Kind": "connect-proxy", "Port": 21002, "Proxy": {"DestinationServiceName": "api", "LocalServicePort": 2}}""",
        """{"Name": "gateway", "Kind": "mesh-gateway", "Port": 8443, "TaggedAddresses": {"wan": {"Address": "gateway.example", "Port": 443}}}""",
        """
        {"Name": "web-proxy", "Kind": "connect-proxy", "Port": 21000, "Proxy": {"DestinationServiceName": "web", "LocalServicePort": 3,
          "Mode": "transparent", "Upstreams": [{"DestinationName": "api", "LocalBindPort": 9001},
          {"DestinationName": "db", "DestinationPeer": "other", "LocalBindPort": 9002, "MeshGateway": {"Mode": "local"}}]}}
        """,
    ];

    public static async Task WriteAsync(Agent acceptor, Agent dialer)
    {
        await PeeringSetup.EstablishAsync(acceptor.Api, "other", dialer.Api, "other");
        foreach (Agent agent in new[] { acceptor, dialer })
        {
            foreach (string entry in s_entries) (await agent.Api.Put("/v1/config", entry)).Expect(200);
            foreach (string service in s_services) (await agent.Api.Put("/v1/agent/service/register", service)).Expect(200);
        }

        foreach (string service in new[] { "api", "db" })
        {
            await Until.True(
                async () => (await dialer.Api.Get($"/v1/health/connect/{service}?peer=other")).Text.Contains("PeerMeta", StringComparison.Ordinal),
                $"{service} is imported");
        }

        (await dialer.Api.Put("/v1/config", """{"Kind": "mesh", "Peering": {"PeerThroughMeshGateways": true}}""")).Expect(200);
    }
}
