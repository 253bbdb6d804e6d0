using System.Net.Sockets;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Pools;

/// <summary>Notifies systemd that the agent is ready.</summary>
/// <param name="socketPath">The value of <c>NOTIFY_SOCKET</c>: a path, <c>@name</c> for an abstract socket, or empty if unset.</param>
/// <param name="timeout">The timeout; null for the default.</param>
internal sealed class SystemdNotifier(string socketPath, TimeSpan? timeout = null)
{
    /// <summary>The environment variable that holds the socket path.</summary>
    public const string Variable = "NOTIFY_SOCKET";

    private const string Network = "unixgram";

    private static readonly ReadOnlyMemory<byte> s_ready = "READY=1"u8.ToArray();

    /// <summary>Sends <c>READY=1</c>. Returns the error, or null on success.</summary>
    public async Task<string?> ReadyAsync()
    {
        if (socketPath.Length == 0) return "No socket";
        using var limit = new CancellationTokenSource(timeout ?? TimeSpan.FromSeconds(5));
        try
        {
            string path = socketPath[0] == '@' ? "\0" + socketPath[1..] : socketPath;
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), limit.Token).ConfigureAwait(false);
            await socket.SendAsync(s_ready, limit.Token).ConfigureAwait(false);
            return null;
        }
        catch (SocketException ex)
        {
            return GoErrors.Dial(Network, socketPath, ex);
        }
        catch (ArgumentOutOfRangeException)
        {
            return $"dial {Network} {socketPath}: connect: invalid argument";
        }
        catch (OperationCanceledException)
        {
            return $"write {Network} {socketPath}: i/o timeout";
        }
    }
}
