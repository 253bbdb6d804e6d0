using System.Net;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>The agent's addresses, with templates expanded and defaults derived.</summary>
internal sealed record AddressConfig
{
    private static readonly IPAddress s_bind = IPAddress.Parse(KeyDefaults.Text("bind_addr"));
    private static readonly IPAddress s_client = IPAddress.Parse(KeyDefaults.Text("client_addr"));
    private static readonly PortConfig s_ports = new();

    /// <summary>The bind address for cluster traffic; may be the wildcard address.</summary>
    public IPAddress Bind { get; init; } = s_bind;

    /// <summary>The address advertised to LAN members; never the wildcard address.</summary>
    public IPAddress AdvertiseLan { get; init; } = IPAddress.Loopback;

    public IPAddress AdvertiseWan { get; init; } = IPAddress.Loopback;

    /// <summary>The default bind addresses of the HTTP, HTTPS, gRPC and DNS listeners.</summary>
    public IReadOnlyList<ListenAddress> Client { get; init; } = [ListenAddress.Ip(s_client, 0)];

    /// <summary>Server RPC listener.</summary>
    public IPEndPoint RpcBind { get; init; } = new(s_bind, s_ports.Server);

    /// <summary>The RPC and Raft address advertised to other servers.</summary>
    public IPEndPoint RpcAdvertise { get; init; } = new(IPAddress.Loopback, s_ports.Server);

    public IPEndPoint SerfLanBind { get; init; } = new(s_bind, s_ports.SerfLan);

    public IPEndPoint SerfLanAdvertise { get; init; } = new(IPAddress.Loopback, s_ports.SerfLan);

    /// <summary>Null if WAN federation is disabled.</summary>
    public IPEndPoint? SerfWanBind { get; init; } = new(s_bind, s_ports.SerfWan);

    public IPEndPoint? SerfWanAdvertise { get; init; } = new(IPAddress.Loopback, s_ports.SerfWan);

    /// <summary>The HTTP listeners. Like the other listener lists, empty if the port is disabled.</summary>
    public IReadOnlyList<ListenAddress> Http { get; init; } = [ListenAddress.Ip(s_client, s_ports.Http)];

    public IReadOnlyList<ListenAddress> Https { get; init; } = [];

    public IReadOnlyList<ListenAddress> Grpc { get; init; } = [];

    public IReadOnlyList<ListenAddress> GrpcTls { get; init; } = [];

    /// <summary>The DNS listeners; each serves both UDP and TCP.</summary>
    public IReadOnlyList<IPEndPoint> Dns { get; init; } = [new IPEndPoint(s_client, s_ports.Dns)];

    /// <summary>
    /// The node's tagged addresses: <c>lan</c>, <c>lan_ipv4</c>, <c>wan</c>, <c>wan_ipv4</c> and so on, plus any configured tags.
    /// </summary>
    public SortedMap<string> Tagged { get; init; } = SortedMap<string>.Empty;
}

/// <summary>The configured ports; -1 means disabled.</summary>
internal sealed record PortConfig
{
    public int Dns { get; init; } = KeyDefaults.Int("ports.dns");

    public int Http { get; init; } = KeyDefaults.Int("ports.http");

    public int Https { get; init; } = KeyDefaults.Int("ports.https");

    public int Grpc { get; init; } = KeyDefaults.Int("ports.grpc");

    public int GrpcTls { get; init; } = ApiVersion.V110.DefaultGrpcTlsPort;

    public bool GrpcTlsIsConfigured { get; init; }

    /// <summary>Whether no source sets <c>ports.grpc_tls</c>. If a default port is in use, the agent starts without it.</summary>
    public bool GrpcTlsIsDefault => !GrpcTlsIsConfigured;

    public int SerfLan { get; init; } = KeyDefaults.Int("ports.serf_lan");

    public int SerfWan { get; init; } = KeyDefaults.Int("ports.serf_wan");

    public int Server { get; init; } = KeyDefaults.Int("ports.server");

    /// <summary>The inclusive range for automatically assigned sidecar ports; both bounds are 0 if disabled.</summary>
    public int SidecarMin { get; init; } = KeyDefaults.Int("ports.sidecar_min_port");

    public int SidecarMax { get; init; } = KeyDefaults.Int("ports.sidecar_max_port");

    /// <summary>The inclusive port range for automatically exposed checks; both bounds are 0 if disabled.</summary>
    public int ExposeMin { get; init; } = KeyDefaults.Int("ports.expose_min_port");

    public int ExposeMax { get; init; } = KeyDefaults.Int("ports.expose_max_port");
}
