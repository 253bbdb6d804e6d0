using System.Text.Json;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Tests.Config;

namespace Consul.Fast.Daemon.Tests.Http;

/// <summary>Checks that the definitions in DebugConfig match the output of Consul 1.10.12 for the same file, except for secrets.</summary>
public sealed class DebugConfigDefinitionTests
{
    private const string File = """
        services = [
          {
            name = "px", id = "px", kind = "connect-proxy", port = 21, token = "t"
            proxy {
              destination_service_name = "web", mode = "transparent", config { a = 1 }
              upstreams = [{ destination_name = "db", local_bind_port = 5, config { z = "y" }, mesh_gateway { mode = "local" } }]
              expose { checks = true, paths = [{ path = "/x", listener_port = 9, local_path_port = 8 }] }
              transparent_proxy { outbound_listener_port = 7 }
              mesh_gateway { mode = "remote" }
            }
            check { id = "c", ttl = "10s", header { a = ["b"] } }
          },
          { name = "web", port = 3, connect { sidecar_service { port = 4, proxy { upstreams = [{ destination_name = "u", local_bind_port = 1 }] } } } }
        ]
        check { id = "d", args = ["true"], interval = "10s", token = "x" }
        enable_script_checks = true
        """;

    [Fact]
    public void Every_field_is_shown()
    {
        AgentConfig config = ConfigSetup.Server(File).Config;
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer)) DebugConfigJson.Write(writer, config);
        using JsonDocument dump = JsonDocument.Parse(buffer.ToArray());
        JsonElement services = dump.RootElement.GetProperty("Services");
        Assert.Equal(
            """{"AccessLogs":null,"Config":{"a":1},"DestinationServiceID":"","DestinationServiceName":"web","EnvoyExtensions":[],"Expose":{"Checks":true,"Paths":[{"ListenerPort":9,"LocalPathPort":8,"ParsedFromCheck":false,"Path":"/x","Protocol":""}]},"LocalServiceAddress":"","LocalServicePort":0,"LocalServiceSocketPath":"","MeshGateway":{"Mode":"remote"},"Mode":"transparent","MutualTLSMode":"","TransparentProxy":{"DialedDirectly":false,"OutboundListenerPort":7},"Upstreams":[{"CentrallyConfigured":false,"Config":{"z":"y"},"Datacenter":"","DestinationName":"db","DestinationNamespace":"","DestinationPeer":"","DestinationType":"service","IngressHosts":[],"LocalBindAddress":"","LocalBindPort":5,"LocalBindSocketMode":"","LocalBindSocketPath":"","MeshGateway":{"Mode":"local"}}]}""",
            services[0].GetProperty("Proxy").GetRawText());
        Assert.Equal(
            """{"AliasNode":"","AliasService":"","Body":"","CheckID":"c","DeregisterCriticalServiceAfter":"0s","DisableRedirects":false,"DockerContainerID":"","FailuresBeforeCritical":0,"FailuresBeforeWarning":0,"GRPC":"","GRPCUseTLS":false,"H2PING":"","H2PingUseTLS":false,"HTTP":"","Header":{"a":["hidden"]},"Interval":"0s","Method":"","Name":"","Notes":"","OutputMaxSize":4096,"ProxyGRPC":"","ProxyHTTP":"","ScriptArgs":[],"Shell":"","Status":"","SuccessBeforePassing":0,"TCP":"","TCPUseTLS":false,"TLSServerName":"","TLSSkipVerify":false,"TTL":"10s","Timeout":"0s","UDP":""}""",
            services[0].GetProperty("Checks")[0].GetRawText());
        Assert.Equal(
            """{"AccessLogs":null,"Config":{},"DestinationServiceID":"","DestinationServiceName":"","EnvoyExtensions":[],"Expose":{"Checks":false,"Paths":[]},"LocalServiceAddress":"","LocalServicePort":0,"LocalServiceSocketPath":"","MeshGateway":{"Mode":""},"Mode":"","MutualTLSMode":"","TransparentProxy":{"DialedDirectly":false,"OutboundListenerPort":0},"Upstreams":[{"CentrallyConfigured":false,"Config":{},"Datacenter":"","DestinationName":"u","DestinationNamespace":"","DestinationPeer":"","DestinationType":"service","IngressHosts":[],"LocalBindAddress":"","LocalBindPort":1,"LocalBindSocketMode":"","LocalBindSocketPath":"","MeshGateway":{"Mode":""}}]}""",
            services[1].GetProperty("Connect").GetProperty("SidecarService").GetProperty("Proxy").GetRawText());
        Assert.Equal(
            """{"AliasNode":"","AliasService":"","Body":"","DeregisterCriticalServiceAfter":"0s","DisableRedirects":false,"DockerContainerID":"","EnterpriseMeta":{},"FailuresBeforeCritical":0,"FailuresBeforeWarning":0,"GRPC":"","GRPCUseTLS":false,"H2PING":"","H2PingUseTLS":false,"HTTP":"","Header":{},"ID":"d","Interval":"10s","Method":"","Name":"","Notes":"","OutputMaxSize":4096,"ScriptArgs":["true"],"ServiceID":"","Shell":"","Status":"","SuccessBeforePassing":0,"TCP":"","TCPUseTLS":false,"TLSServerName":"","TLSSkipVerify":false,"TTL":"0s","Timeout":"0s","Token":"hidden","UDP":""}""",
            dump.RootElement.GetProperty("Checks")[0].GetRawText());
    }
}
