using System.Net;

namespace Consul.Fast.Net.Rpc;

/// <summary>A server's address and identity, as learned from gossip.</summary>
/// <param name="Datacenter">The server's datacenter, which determines whether TLS is used.</param>
/// <param name="Node">
/// Member name without the datacenter suffix. Part of the pool key, and the name expected in the server's certificate.
/// </param>
/// <param name="ProtocolVersion">The <c>vsn</c> tag. Multiplexing requires version 2 or later.</param>
public sealed record RpcServerAddress(string Datacenter, string Node, IPEndPoint EndPoint, int ProtocolVersion);
