using System.Net.Sockets;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Released;

/// <summary>Stored agents find each other at fixed loopback addresses and ports, which only one test on a machine may use.</summary>
internal static class StoredAddresses
{
    /// <summary>Waits until no other process uses the addresses of an archive's folder. Disposing the result releases them.</summary>
    public static async Task<IDisposable> ClaimAsync(string folder)
    {
        var claim = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await Until.True(TryBind, $"the addresses of {folder} are free", 20 * Until.Deadline);
        return claim;

        bool TryBind()
        {
            try
            {
                claim.Bind(new UnixDomainSocketEndPoint($"\0consul-fast-test-released-{folder}"));
                return true;
            }
            catch (SocketException ex) when (ex.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                return false;
            }
        }
    }
}
