using System.Net;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Net.Tls;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>Creates the dialer that this agent uses to connect to servers.</summary>
internal static class ServerDialers
{
    /// <summary>
    /// Creates a dialer that uses the agent's bind address as the source address, so that servers can tell where RPCs come from.
    /// </summary>
    public static TcpDialer Create(AgentConfig config, TlsSource tls, INetwork network)
    {
        IPAddress bind = config.Addresses.RpcBind.Address;
        bool isAny = bind.Equals(IPAddress.Any) || bind.Equals(IPAddress.IPv6Any);
        return new TcpDialer(tls, isAny ? null : bind) { Network = network };
    }
}
