using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Demo;

/// <summary>The names, ports and settings of a demo's agents. All share 127.0.0.1, the only loopback address on some platforms.</summary>
internal sealed class DemoLayout
{
    public const int DefaultBasePort = 18_500;
    public const int PortsPerAgent = 10;
    public const string PrimaryDatacenter = "dc1";

    private readonly int _servers;

    /// <param name="basePort">The first port of all agents. If it is null, the first agent has Consul's default ports.</param>
    public DemoLayout(int datacenters, int servers, int clients, int? basePort)
    {
        _servers = servers;
        BasePort = basePort;
        Datacenters = [.. Enumerable.Range(1, datacenters).Select(static number => $"dc{number}")];
        List<DemoNode> nodes = [];
        foreach (string datacenter in Datacenters)
        {
            for (int i = 1; i <= clients; i++) nodes.Add(new DemoNode($"{datacenter}-client-{i}", datacenter, false, GetNextPorts()));
            for (int i = 1; i <= servers; i++) nodes.Add(new DemoNode($"{datacenter}-server-{i}", datacenter, true, GetNextPorts()));
        }

        Nodes = nodes;

        DemoPorts GetNextPorts() => nodes.Count == 0 && basePort is null
            ? DemoPorts.Default : DemoPorts.StartAt((basePort ?? DefaultBasePort) + (nodes.Count * PortsPerAgent));
    }

    public int? BasePort { get; }

    public IReadOnlyList<string> Datacenters { get; }

    public IReadOnlyList<DemoNode> Nodes { get; }

    /// <summary>Returns the last port of the first agent's range, which that agent does not use.</summary>
    public static int GetControlPort(int? basePort) => (basePort ?? DefaultBasePort) + PortsPerAgent - 1;

    /// <summary>Returns an agent's configuration file, without its data directory.</summary>
    public string FormatConfig(DemoNode node)
    {
        DemoNode[] servers = [.. Nodes.Where(other => other.IsServer && other != node)];
        string lan = FormatAddresses(from other in servers where other.Datacenter == node.Datacenter select other.Ports.SerfLan);
        string wan = FormatAddresses(from other in servers where other.Datacenter != node.Datacenter select other.Ports.SerfWan);
        DemoPorts ports = node.Ports;
        string common = $$"""
            node_name          = "{{node.Name}}"
            datacenter         = "{{node.Datacenter}}"
            primary_datacenter = "{{PrimaryDatacenter}}"
            api_version        = "{{ApiVersion.V121}}"
            bind_addr          = "127.0.0.1"
            client_addr        = "127.0.0.1"
            retry_join         = [{{lan}}]
            retry_interval     = "100ms"
            ui_config { enabled = true }
            datacenter_groups { global = ["*"] }
            ports {
              http     = {{ports.Http}}
              dns      = {{ports.Dns}}
              grpc     = {{ports.Grpc}}
              grpc_tls = {{(node.IsServer ? ports.GrpcTls : -1)}}
              serf_lan = {{ports.SerfLan}}
              serf_wan = {{ports.SerfWan}}
              server   = {{ports.Rpc}}
            }

            # All agents and benchmarks connect from one address.
            limits { http_max_conns_per_client = 0, rpc_max_conns_per_client = 0 }

            {{DemoExternalService.Settings}}

            # The agent exits as soon as the demo does.
            stop_on_stdin_close     = true
            skip_leave_on_interrupt = true

            """;
        return !node.IsServer ? common : common + $$"""

            server             = true
            bootstrap_expect   = {{_servers}}
            retry_join_wan     = [{{wan}}]
            retry_interval_wan = "100ms"
            gossip_wan { gossip_interval = "100ms" }
            performance { raft_multiplier = 1, leave_drain_time = "100ms" }

            # A killed server stays a voter, so that starting it can restore the quorum.
            autopilot { min_quorum = {{_servers}}, server_stabilization_time = "1s" }

            """;
    }

    private static string FormatAddresses(IEnumerable<int> ports) =>
        string.Join(", ", ports.Select(static port => $"\"127.0.0.1:{port}\""));
}

internal sealed record DemoNode(string Name, string Datacenter, bool IsServer, DemoPorts Ports)
{
    public string HttpAddress => $"127.0.0.1:{Ports.Http}";

    public string RpcAddress => $"127.0.0.1:{Ports.Rpc}";

    public int[] TcpPorts =>
        IsServer ? [Ports.Http, Ports.Grpc, Ports.GrpcTls, Ports.Rpc, .. UdpPorts] : [Ports.Http, Ports.Grpc, .. UdpPorts];

    public int[] UdpPorts => IsServer ? [Ports.Dns, Ports.SerfLan, Ports.SerfWan] : [Ports.Dns, Ports.SerfLan];
}

internal sealed record DemoPorts(int Http, int Dns, int Grpc, int GrpcTls, int Rpc, int SerfLan, int SerfWan)
{
    public static DemoPorts Default { get; } = new(8500, 8600, 8502, 8503, 8300, 8301, 8302);

    public static DemoPorts StartAt(int first) => new(first, first + 1, first + 2, first + 3, first + 4, first + 5, first + 6);
}
