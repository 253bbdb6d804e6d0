using System.Globalization;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Names;

namespace Consul.Fast.Daemon.Server.Peering.Wire;

/// <summary>The <c>host:port</c> addresses of a peer's servers or gateways.</summary>
internal static class PeerServerAddress
{
    private const int HostLengthMax = 253;

    /// <returns>An error, or null if the address is valid.</returns>
    public static string? Split(string address, out string host, out ushort port)
    {
        port = 0;
        bool isValid = HostPort.Divide(address, out host, out string digits) is null && host.Length is > 0 and <= HostLengthMax
            && !host.AsSpan().ContainsAnyExceptInRange('!', '~')
            && ushort.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out port) && port > 0;
        return isValid ? null : $"the address {GoText.Quote(address)} is not a host with a port";
    }
}
