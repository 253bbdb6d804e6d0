using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.Names;

namespace Consul.Fast.Daemon.Telemetry.Metrics;

/// <summary>Resolves a host name to its addresses.</summary>
internal delegate ValueTask<NameLookupResult> ResolveName(string host, CancellationToken cancellation);

/// <summary>
/// A UDP, TCP or Unix datagram connection to a metrics server. It reconnects when the server's name resolves to a new address. Not thread
/// safe. No method blocks a thread, and errors are returned rather than thrown.
/// </summary>
/// <param name="host">A name, an IP address, or <see cref="UnixScheme"/> and a path.</param>
internal sealed class MetricsServer(string host, int port, bool tcp, ResolveName resolve, TimeProvider time) : IDisposable
{
    public const string UnixScheme = "unix://";

    /// <summary>The datagram size that fits in an Ethernet frame together with the headers.</summary>
    private const int DatagramSize = 1400;

    /// <summary>The timeout for connecting and for sending one 100 ms batch. A slower server is considered hung.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LookupInterval = TimeSpan.FromSeconds(30);

    private Socket? _socket;
    private IPAddress? _address;
    private Task<NameLookupResult>? _lookup;
    private long _lastLookupAt;
    private int _failures;

    public bool IsOpen => _socket is not null;

    public string Address => IsUnix ? host : $"{host}:{port}";

    private bool IsUnix => host.StartsWith(UnixScheme, StringComparison.Ordinal);

    /// <summary>Resolves the server and connects. Returns an error message, or null on success.</summary>
    public async ValueTask<string?> OpenAsync(CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Limit);
        Socket? socket = null;
        try
        {
            if (IsUnix)
            {
                socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(host[UnixScheme.Length..]), limit.Token);
                _socket = socket;
                return null;
            }

            _lastLookupAt = time.GetTimestamp();
            NameLookupResult result = await resolve(host, limit.Token);
            if (result.Error is not null) return result.Error;
            // Prefer IPv4, because most servers listen only on IPv4. After a failure, try the next address.
            IPAddress[] addresses = [.. result.Addresses.OrderBy(static address => address.AddressFamily == AddressFamily.InterNetworkV6)];
            IPAddress address = addresses[_failures % addresses.Length];
            socket = tcp
                ? new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
                : new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            await socket.ConnectAsync(new IPEndPoint(address, port), limit.Token);
            (_socket, _address) = (socket, address);
            return null;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            socket?.Dispose();
            _failures++;
            return Text(e);
        }
    }

    /// <summary>Sends complete lines. On error, closes the connection and returns the unsent data.</summary>
    public async ValueTask<(string? Error, ReadOnlyMemory<byte> Unsent)> SendAsync(
        ReadOnlyMemory<byte> lines, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Limit);
        try
        {
            while (!lines.IsEmpty)
            {
                int length = tcp ? lines.Length : DatagramLength(lines.Span);
                lines = lines[await _socket!.SendAsync(lines[..length], limit.Token)..];
            }

            return (null, lines);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            Dispose();
            _failures++;
            return (Text(e), lines);
        }
    }

    /// <summary>Closes the connection if the server has closed it, or if the server's name no longer resolves to its address.</summary>
    public void CloseOnDisconnect(CancellationToken cancellation)
    {
        if (_socket is null || IsUnix) return;
        // A readable socket with no data has been closed. Data from the server is ignored.
        if (tcp && _socket.Poll(0, SelectMode.SelectRead) && _socket.Available == 0) Dispose();
        else if (_lookup is { IsCompleted: true }) ApplyLookup(_lookup);
        else if (_lookup is null && time.GetElapsedTime(_lastLookupAt) >= LookupInterval) _lookup = resolve(host, cancellation).AsTask();
    }

    /// <summary>Closes the connection; it can be opened again.</summary>
    public void Dispose()
    {
        _socket?.Dispose();
        _socket = null;
    }

    private void ApplyLookup(Task<NameLookupResult> done)
    {
        _lookup = null;
        _lastLookupAt = time.GetTimestamp();
        // Keep the connection if the DNS lookup failed.
        if (done.IsCompletedSuccessfully && done.Result.Error is null && !done.Result.Addresses.Contains(_address!)) Dispose();
    }

    private static int DatagramLength(ReadOnlySpan<byte> lines)
    {
        if (lines.Length <= DatagramSize) return lines.Length;
        int end = lines[..DatagramSize].LastIndexOf((byte)'\n');
        return (end < 0 ? lines.IndexOf((byte)'\n') : end) + 1;
    }

    private static string Text(Exception ex) => ex is OperationCanceledException ? "i/o timeout" : ex.Message;
}
