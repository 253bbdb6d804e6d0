using System.Net.Sockets;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Pools;

/// <summary>Notifies systemd that the agent is ready.</summary>
/// <param name="socketPath">Value of <c>NOTIFY_SOCKET</c>: a path, or <c>@name</c> for an abstract one; empty for none.</param>
/// <param name="patience">Time-out; null for the default.</param>
internal sealed class SystemdNotifier(string socketPath, TimeSpan? patience = null)
{
    /// <summary>Variable with the path of the socket.</summary>
    public const string Variable = "NOTIFY_SOCKET";

    private const string Network = "unixgram";

    private static readonly ReadOnlyMemory<byte> s_ready = "READY=1"u8.ToArray();

    /// <summary>Null on success, otherwise the error.</summary>
    public async Task<string?> ReadyAsync()
    {
        if (socketPath.Length == 0) return "No socket";
        using var limit = new CancellationTokenSource(patience ?? TimeSpan.FromSeconds(5));
        try
        {
            string path = socketPath[0] == '@' ? "\0" + socketPath[1..] : socketPath;
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), limit.Token).ConfigureAwait(false);
            await socket.SendAsync(s_ready, limit.Token).ConfigureAwait(false);
            return null;
        }
        catch (SocketException fault)
        {
            return GoErrors.Dial(Network, socketPath, fault);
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
