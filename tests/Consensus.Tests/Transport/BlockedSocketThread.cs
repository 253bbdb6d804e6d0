using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Consensus.Tests.Transport;

/// <summary>Blocks the runtime's only socket thread until disposed. Only for tests that run in their own process.</summary>
internal sealed class BlockedSocketThread : IDisposable
{
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
    private readonly TaskCompletionSource _released = new();
    private volatile bool _isBlocked;

    public BlockedSocketThread()
    {
        _socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _ = BlockAsync();
        _socket.SendTo([1], _socket.LocalEndPoint!);
        SaturatedPool.WaitUntil(() => _isBlocked, "the socket thread to block");
    }

    /// <summary>Selects inline completions, as the agent does, on one thread. Must be called before the first socket is opened.</summary>
    public static void Configure()
    {
        Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
        Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT", "1");
    }

    public void Dispose()
    {
        _released.SetResult();
        _socket.Dispose();
    }

    private async Task BlockAsync()
    {
        await _socket.ReceiveAsync(new byte[1].AsMemory()).ConfigureAwait(false);
        _isBlocked = true;
        _released.Task.Wait();
    }
}
