using Consul.Fast.Net.Transport;

namespace Consul.Fast.Net.Rpc;

/// <summary>
/// Opens connections to servers. Chooses plaintext or TLS, and sends everything that precedes the selected protocol's first byte. Thread
/// safe.
/// </summary>
public sealed class RpcDialer(TcpDialer dialer)
{
    /// <summary>Returns a connection or an error. Network failures are never thrown.</summary>
    public ValueTask<DialResult> DialAsync(RpcServerAddress server, ProtocolMode mode, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(server);
        return dialer.DialAsync(server.EndPoint, server.Datacenter, mode, cancellation);
    }
}
