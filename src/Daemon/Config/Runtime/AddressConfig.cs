using System.Net;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Runtime;

/// <summary>The agent's addresses, with templates expanded and defaults derived.</summary>
internal sealed record AddressConfig
{
    /// <summary>The bind address for cluster traffic; may be the wildcard address.</summary>
    public IPAddress Bind { get; init; } = IPAddress.Any;

    /// <summary>The address advertised to LAN members; never the wildcard address.</summary>
    public IPAddress AdvertiseLan { get; init; } = IPAddress.Loopback;

    public IPAddress AdvertiseWan { get; init; } = IPAddress.Loopback;

    /// <summary>The default bind addresses of the HTTP, HTTPS, gRPC and DNS listeners.</summary>
    public IReadOnlyList<ListenAddress> Client { get; init; } = [ListenAddress.Ip(IPAddress.Loopback, 0)];

    /// <summary>Server RPC listener.</summary>
    public IPEndPoint RpcBind { get; init; } = new(IPAddress.Any, 8300);

    /// <summary>The RPC and Raft address advertised to other servers.</summary>
    public IPEndPoint RpcAdvertise { get; init; } = new(IPAddress.Loopback, 8300);

    public IPEndPoint SerfLanBind { get; init; } = new(IPAddress.Any, 8301);

    public IPEndPoint SerfLanAdvertise { get; init; } = new(IPAddress.Loopback, 8301);

    /// <summary>Null if WAN federation is disabled.</summary>
    public IPEndPoint? SerfWanBind { get; init; } = new(IPAddress.Any, 8302);

    public IPEndPoint? SerfWanAdvertise { get; init; } = new(IPAddress.Loopback, 8302);

    /// <summary>The HTTP listeners. Like the other listener lists, empty if the port is disabled.</summary>
    public IReadOnlyList<ListenAddress> Http { get; init; } = [ListenAddress.Ip(IPAddress.Loopback, 8500)];

    public IReadOnlyList<ListenAddress> Https { get; init; } = [];

    public IReadOnlyList<ListenAddress> Grpc { get; init; } = [];

    /// <summary>The DNS listeners; each serves both UDP and TCP.</summary>
    public IReadOnlyList<IPEndPoint> Dns { get; init; } = [new IPEndPoint(IPAddress.Loopback, 8600)];

    /// <summary>
    /// The node's tagged addresses: <c>lan</c>, <c>lan_ipv4</c>, <c>wan</c>, <c>wan_ipv4</c> and so on, plus any configured tags.
    /// </summary>
    public SortedMap<string> Tagged { get; init; } = SortedMap<string>.Empty;
}

/// <summary>The configured ports; -1 means disabled.</summary>
internal sealed record PortConfig
{
    public int Dns { get; init; } = 8600;

    public int Http { get; init; } = 8500;

    public int Https { get; init; } = -1;

    public int Grpc { get; init; } = -1;

    public int SerfLan { get; init; } = 8301;

    public int SerfWan { get; init; } = 8302;

    public int Server { get; init; } = 8300;

    /// <summary>The inclusive range for automatically assigned sidecar ports; both bounds are 0 if disabled.</summary>
    public int SidecarMin { get; init; } = 21000;

    public int SidecarMax { get; init; } = 21255;

    /// <summary>The inclusive port range for automatically exposed checks; both bounds are 0 if disabled.</summary>
    public int ExposeMin { get; init; } = 21500;

    public int ExposeMax { get; init; } = 21755;
}
