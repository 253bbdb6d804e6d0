using System.Net.Security;

namespace Consul.Fast.Net.Transport;

/// <summary>ALPN names that replace the mode byte when a connection starts directly with TLS.</summary>
internal static class RpcAlpn
{
    /// <summary>All protocols that a server offers, including those it then rejects.</summary>
    public static readonly List<SslApplicationProtocol> Offered =
    [
        new("consul/rpc-single"), new("consul/raft"), new("consul/rpc-multi"), new("consul/rpc-snapshot"),
        new("consul/rpc-gossip"), new("consul/rpc-grpc"), new("consul/wan-gossip/packet"), new("consul/wan-gossip/stream"),
    ];

    /// <summary>Maps an ALPN name to a mode. Returns false for a missing or unknown name, and for the WAN gossip protocols.</summary>
    public static bool TryGetMode(string? name, out ProtocolMode mode)
    {
        mode = name switch
        {
            "consul/rpc-single" => ProtocolMode.Rpc,
            "consul/raft" => ProtocolMode.Raft,
            "consul/rpc-multi" => ProtocolMode.Multiplexed,
            "consul/rpc-snapshot" => ProtocolMode.Snapshot,
            "consul/rpc-gossip" => ProtocolMode.Gossip,
            "consul/rpc-grpc" => ProtocolMode.Grpc,
            _ => ProtocolMode.OldMultiplexer,
        };
        return mode != ProtocolMode.OldMultiplexer;
    }
}
