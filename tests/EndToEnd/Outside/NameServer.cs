using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Outside;

/// <summary>
/// A mock DNS server that resolves every name to loopback. Agents started with <see cref="Wrapper"/> run in their own mount namespace,
/// where it is the only name server. Requires root.
/// </summary>
internal sealed class NameServer : IDisposable
{
    private const int NamePort = 53;
    private const int HeaderBytes = 12;
    private const int Refused = 5;
    private const int TypeA = 1;
    private static readonly TimeSpan s_slowness = TimeSpan.FromSeconds(2);

    private readonly Socket _socket;
    private readonly string _file;
    private volatile DependencyBehavior _mood = DependencyBehavior.Working;
    private volatile int _calls;

    public NameServer()
    {
        _socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        IPAddress address = Bind(_socket);
        _file = Path.Combine(Leftovers.NewFolder("names"), "resolv.conf");
        File.WriteAllText(_file, $"nameserver {address}\n");
        _ = RespondAsync();
    }

    public int Calls => _calls;

    /// <summary>The command prefix for starting an agent.</summary>
    public string[] Wrapper => ["unshare", "--mount", "sh", "-c", "mount --bind \"$0\" /etc/resolv.conf && exec \"$@\"", _file];

    public void Be(DependencyBehavior behavior) => _mood = behavior;

    public void Dispose() => _socket.Dispose();

    /// <summary>Binds to a free loopback address, because the port must always be 53.</summary>
    private static IPAddress Bind(Socket socket)
    {
        for (int attempt = 0; ; attempt++)
        {
            IPAddress address = new([127, 53, (byte)Random.Shared.Next(256), (byte)Random.Shared.Next(1, 255)]);
            try
            {
                socket.Bind(new IPEndPoint(address, NamePort));
                return address;
            }
            catch (SocketException inUse) when (inUse.SocketErrorCode == SocketError.AddressAlreadyInUse && attempt < 10)
            {
                // Another test run has picked the same address.
            }
        }
    }

    private async Task RespondAsync()
    {
        byte[] buffer = new byte[1500];
        try
        {
            while (true)
            {
                SocketReceiveFromResult got = await _socket.ReceiveFromAsync(buffer, new IPEndPoint(IPAddress.Any, 0));
                Interlocked.Increment(ref _calls);
                if (_mood == DependencyBehavior.Silent || got.ReceivedBytes <= HeaderBytes) continue;
                _ = SendAsync(CreateResponse(buffer.AsSpan(0, got.ReceivedBytes), _mood == DependencyBehavior.Refusing), got.RemoteEndPoint,
                    _mood == DependencyBehavior.Slow);
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The test is over.
        }
    }

    private async Task SendAsync(byte[] response, EndPoint to, bool later)
    {
        if (later) await Task.Delay(s_slowness);
        try
        {
            await _socket.SendToAsync(response, to);
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The client is gone, or the test is over.
        }
    }

    /// <summary>Builds the response: the question plus one A record, no records for other query types, or REFUSED.</summary>
    private static byte[] CreateResponse(ReadOnlySpan<byte> query, bool rejects)
    {
        int end = HeaderBytes;
        while (query[end] != 0) end += query[end] + 1;
        bool hasAddress = !rejects && BinaryPrimitives.ReadUInt16BigEndian(query[(end + 1)..]) == TypeA;
        ReadOnlySpan<byte> record = [0xC0, HeaderBytes, 0, TypeA, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, 1];
        byte[] response = [.. query[..(end + 5)], .. hasAddress ? record : []];
        response[2] = 0x81;
        response[3] = (byte)(0x80 | (rejects ? Refused : 0));
        response.AsSpan(6, 6).Clear();
        response[7] = (byte)(hasAddress ? 1 : 0);
        return response;
    }
}
