using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Tests.Envoy;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Envoy;

/// <summary>Gives Consul and this agent the same mesh, and compares what they send to each proxy.</summary>
public sealed partial class ConsulXdsTests
{
    [PeerFact(ConsulAgent.Name)]
    public async Task Resources_differ_from_Consuls_only_as_intended()
    {
        int consulPort = Ports.Free();
        using ConsulAgent consul = await ConsulAgent.StartAsync(
            "n1", "-server", "-bootstrap", $"-grpc-port={consulPort}", "-hcl=connect{enabled=true}");
        using MeshFixture mesh = await MeshFixture.StartAsync();
        await Task.WhenAll(MeshScenario.WriteAsync(consul.Api), MeshScenario.WriteAsync(mesh.Agent.Api));

        string[] differences = [];
        // Consul sends partial snapshots while it loads, so the comparison is repeated.
        await Until.True(
            async () =>
            {
                differences =
                [
                    .. (await Task.WhenAll(
                        from proxy in MeshScenario.Proxies
                        from minor in new[] { 20, 35 }
                        select CompareAsync(consulPort, mesh.GrpcPort, proxy, new EnvoyVersion(minor)))).SelectMany(static lines => lines),
                ];
                return differences.Length == 0;
            },
            () => $"the resources are equal:\n{string.Join('\n', differences.Distinct())}");
    }

    private static async Task<IEnumerable<string>> CompareAsync(int consulPort, int ownPort, string proxy, EnvoyVersion version)
    {
        List<ServedResource> consuls = await MeshFixture.FetchAsync(consulPort, proxy, version);
        string[] expected =
        [
            .. consuls.SelectMany(resource => Flatten(resource.Label, RecordedResources.Upgrade(resource.Message, resource.Decode(), version))),
            .. consuls.SelectMany(resource => RecordedResources.ExtractRoutes(resource.Decode(), version))
                .SelectMany(routes => Flatten($"{proxy} RouteConfiguration {routes["name"]}", routes)),
        ];
        List<ServedResource> own = await MeshFixture.FetchAsync(ownPort, proxy, version);
        string[] actual =
        [
            .. own.SelectMany(static resource => Flatten(resource.Label, resource.Decode()))
                .Where(static line => !NewerFeature().IsMatch(line)),
        ];
        return expected.Except(actual).Select(static line => $"- {line}")
            .Concat(actual.Except(expected).Select(static line => $"+ {line}"));
    }

    /// <summary>Returns one line per value, without the certificates and the trust domain, which differ between clusters.</summary>
    private static IEnumerable<string> Flatten(string path, JsonNode? node) => node switch
    {
        JsonObject { Count: > 0 } message => message.SelectMany(member => Flatten($"{path}.{member.Key}", member.Value)),
        JsonArray { Count: > 0 } list => list.SelectMany((item, index) => Flatten($"{path}[{index}]", item)),
        _ => [ClusterSpecific().Replace($"{path} = {node}", "*")],
    };

    /// <summary>
    /// Matches what Consul 1.10 lacks: an automatic virtual IP, HTTP/2 from a terminating gateway to its service, and the transport sockets
    /// of failover targets.
    /// </summary>
    [GeneratedRegex(
        @"^clear-proxy Listener outbound.*prefix_ranges\[1\]|^out Cluster legacy.*typed_extension_protocol_options|transport_socket_match")]
    private static partial Regex NewerFeature();

    [GeneratedRegex(@"[0-9a-f-]{36}\.consul|(?<=-----\n)[A-Za-z0-9+/=\n]+(?=-----END)")]
    private static partial Regex ClusterSpecific();
}
