using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Builds Envoy's <c>Address</c> and <c>CidrRange</c> messages.</summary>
internal static class Addresses
{
    public const string Loopback = "127.0.0.1";
    public const string Any = "0.0.0.0";

    public static JsonObject Socket(string address, long port) =>
        new() { ["socket_address"] = new JsonObject { ["address"] = address, ["port_value"] = port } };

    /// <param name="mode">The file mode, or zero for the default.</param>
    public static JsonObject Pipe(string path, int mode = 0) => new() { ["pipe"] = new JsonObject { ["path"] = path, ["mode"] = mode } };

    /// <param name="length">The prefix length. By default, the range contains only the address.</param>
    public static JsonObject Range(string address, int? length = null) => new()
    {
        ["address_prefix"] = address,
        ["prefix_len"] = length ?? (address.Contains(':', StringComparison.Ordinal) ? 128 : 32),
    };

    /// <summary>Returns whether Envoy accepts the text as an IP address. .NET also accepts forms such as <c>10.1</c>.</summary>
    public static bool IsIp(string address) => IPAddress.TryParse(address, out IPAddress? parsed)
        && (parsed.AddressFamily == AddressFamily.InterNetworkV6 ? address[0] != '[' : parsed.ToString() == address);

    public static bool IsHostName(string text) =>
        text.Length > 0 && text.All(static character => char.IsAsciiLetterOrDigit(character) || character is '.' or '-' or '_');
}
