using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Net.Names;

/// <summary>The system resolver: the hosts file, DNS, and any other configured source.</summary>
internal static class SystemNames
{
    /// <summary>Resolves a host name synchronously. Blocks for many seconds if a name server is unresponsive.</summary>
    public static NameLookupResult Find(string host)
    {
        try
        {
            return new NameLookupResult(Dns.GetHostAddresses(host), null);
        }
        catch (SocketException error)
        {
            bool isUnknown = error.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData;
            return NameLookupResult.Failed(host, isUnknown ? "no such host" : "server misbehaving");
        }
        catch (ArgumentException)
        {
            // The name is too long or contains invalid characters.
            return NameLookupResult.Failed(host, "no such host");
        }
    }
}
