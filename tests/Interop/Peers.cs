using Consul.Fast.Interop.Tests.Dns;
using Consul.Fast.Interop.Tests.Envoy;
using Consul.Fast.Interop.Tests.Programs;
using Consul.Fast.Interop.Tests.Proxyless;
using Consul.Fast.Interop.Tests.State;

namespace Consul.Fast.Interop.Tests;

/// <summary>Detects which third-party programs are installed on this machine.</summary>
internal static class Peers
{
    private const string Variable = "CONSUL_FAST_REQUIRE_PEERS";

    /// <summary>True when a missing peer is a failure.</summary>
    public static bool Required => Environment.GetEnvironmentVariable(Variable) == "1";

    /// <summary>
    /// Returns the reason to skip a test that needs the peer, or null if the test runs. Peers that Debian does not package are always
    /// optional.
    /// </summary>
    public static string? SkipReason(string peer) => Required && !IsOptional(peer) ? null : Missing(peer);

    /// <summary>Returns the reason a peer is unavailable, or null if it is available.</summary>
    public static string? Missing(string peer) => peer switch
    {
        PythonConsul.Name => PythonConsul.Missing,
        NodePackages.Name => NodePackages.Missing,
        GrpcClient.Node or GrpcClient.Python or GrpcClient.Go => GrpcClient.Missing(peer),
        EnvoyProgram.Name => EnvoyProgram.Missing,
        GoPrograms.Name => GoPrograms.Missing,
        SerfAgent.Name => SerfAgent.Missing,
        ConsulAgent.Name => ConsulAgent.Missing,
        ConsulAgent.Older => ConsulAgent.OlderMissing,
        PeerStateMachine.Name => PeerStateMachine.Missing,
        EarlierVersion.Name => EarlierVersion.Missing,
        PeerProgram.Nomad or PeerProgram.Vault or PeerProgram.Traefik or PeerProgram.Nginx or PeerProgram.Prometheus =>
            PeerProgram.Missing(peer),
        PeerProgram.Moto or PeerProgram.FullPrometheus => PeerProgram.Missing(peer),
        PeerProgram.KubeApiServer => PeerProgram.Missing(peer) ?? PeerProgram.Missing(PeerProgram.Etcd),
        _ => DnsProgram.Missing(peer),
    };

    private static bool IsOptional(string peer) =>
        peer is ConsulAgent.Name or ConsulAgent.Older or PeerStateMachine.Name or EarlierVersion.Name or EnvoyProgram.Name
        || PeerProgram.IsOptional(peer) || GrpcClient.IsOptional(peer);
}
