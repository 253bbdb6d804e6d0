using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>
/// Opens a tunnel to a target through an HTTP CONNECT or SOCKS5 proxy. Throws <see cref="DialException"/> if the proxy rejects the request.
/// </summary>
internal static class Tunnel
{
    private const int ResponseBytesMax = 64 * 1024;
    private const byte SocksVersion = 5;
    private const byte NoCredentials = 0;
    private const byte WithCredentials = 2;
    private const byte ConnectCommand = 1;
    private const byte ShortAddress = 1;
    private const byte DomainName = 3;
    private const byte LongAddress = 4;

    private static readonly string[] SocksErrors =
    [
        "general SOCKS server failure", "connection not allowed by ruleset", "network unreachable", "host unreachable",
        "connection refused", "TTL expired", "command not supported", "address type not supported",
    ];

    public static async Task OpenAsync(Stream stream, Route route, string userAgent, CancellationToken deadline)
    {
        string target = route.Host.Contains(':', StringComparison.Ordinal) ? $"[{route.Host}]:{route.Port}" : $"{route.Host}:{route.Port}";
        string credentials = route.Proxy?.Credentials is { } own ? $"Proxy-Authorization: {own}\r\n" : "";
        string request = $"CONNECT {target} HTTP/1.1\r\nHost: {target}\r\nUser-Agent: {userAgent}\r\n{credentials}\r\n";
        await stream.WriteAsync(Encoding.UTF8.GetBytes(request), deadline).ConfigureAwait(false);

        string response = await ReadResponseAsync(stream, deadline).ConfigureAwait(false);
        string[] words = response.Split("\r\n", 2)[0].Split(' ', 3);
        if (words.Length < 2 || !words[0].StartsWith("HTTP/", StringComparison.Ordinal)) throw new DialException("malformed HTTP response");
        if (words[1] != "200") throw new DialException(words.Length > 2 ? words[2] : "unknown status code");
    }

    public static async Task OpenSocksAsync(Stream stream, Route route, CancellationToken deadline)
    {
        string[]? credentials = route.Proxy?.UserInfo?.Split(':', 2);
        byte[] greeting = credentials is null ? [SocksVersion, 1, NoCredentials] : [SocksVersion, 2, NoCredentials, WithCredentials];
        await stream.WriteAsync(greeting, deadline).ConfigureAwait(false);
        var response = new byte[4];
        await stream.ReadExactlyAsync(response.AsMemory(0, 2), deadline).ConfigureAwait(false);
        if (response[0] != SocksVersion || !greeting.AsSpan(2).Contains(response[1]))
            throw CreateError("no acceptable authentication methods");
        if (credentials is not null && response[1] == WithCredentials)
        {
            byte[] login = [1, .. Text(credentials[0]), .. Text(credentials.Length > 1 ? credentials[1] : "")];
            await stream.WriteAsync(login, deadline).ConfigureAwait(false);
            await stream.ReadExactlyAsync(response.AsMemory(0, 2), deadline).ConfigureAwait(false);
            if (response[1] != 0) throw CreateError("username/password authentication failed");
        }

        var port = new byte[2];
        BinaryPrimitives.WriteUInt16BigEndian(port, (ushort)route.Port);
        byte[] host = !IPAddress.TryParse(route.Host, out IPAddress? address) ? [DomainName, .. Text(route.Host)]
            : [address.AddressFamily == AddressFamily.InterNetwork ? ShortAddress : LongAddress, .. address.GetAddressBytes()];
        byte[] request = [SocksVersion, ConnectCommand, 0, .. host, .. port];
        await stream.WriteAsync(request, deadline).ConfigureAwait(false);
        await stream.ReadExactlyAsync(response, deadline).ConfigureAwait(false);
        if (response[1] != 0)
            throw CreateError(response[1] <= SocksErrors.Length ? SocksErrors[response[1] - 1] : $"unknown code: {response[1]}");
        // Skip the proxy's bound address and port. The fourth byte of the reply gives the address type.
        int length = response[3] switch { ShortAddress => 4, LongAddress => 16, _ => -1 };
        if (length < 0)
        {
            await stream.ReadExactlyAsync(response.AsMemory(0, 1), deadline).ConfigureAwait(false);
            length = response[0];
        }

        await stream.ReadExactlyAsync(new byte[length + port.Length], deadline).ConfigureAwait(false);

        DialException CreateError(string reason) => new($"socks connect tcp {route.Proxy?.Host}->{route.Host}:{route.Port}: {reason}");
    }

    /// <summary>Reads the proxy's response up to the empty line and no further, because any later bytes come from the target.</summary>
    private static async Task<string> ReadResponseAsync(Stream stream, CancellationToken deadline)
    {
        var response = new StringBuilder();
        var one = new byte[1];
        while (response.Length < ResponseBytesMax)
        {
            await stream.ReadExactlyAsync(one, deadline).ConfigureAwait(false);
            response.Append((char)one[0]);
            if (one[0] == '\n' && response.Length >= 4 && response[^2] == '\r' && response[^3] == '\n') return response.ToString();
        }

        throw new DialException("the proxy's response headers are not terminated");
    }

    /// <summary>Encodes a length-prefixed string of at most 255 bytes.</summary>
    private static byte[] Text(string text)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(Uri.UnescapeDataString(text));
        return bytes.Length <= byte.MaxValue ? [(byte)bytes.Length, .. bytes] : throw new DialException("FQDN too long");
    }
}
