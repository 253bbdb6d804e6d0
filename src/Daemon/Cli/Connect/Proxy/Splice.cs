using System.Net.Security;
using System.Net.Sockets;
using Consul.Fast.Net.Tls;

namespace Consul.Fast.Daemon.Cli.Connect.Proxy;

/// <summary>Copies data between two connections in both directions, until both sides have finished sending.</summary>
internal static class Splice
{
    public static async Task RunAsync(End plain, End secure, CancellationToken cancellation)
    {
        using var broken = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await Task.WhenAll(CopyAsync(plain, secure, broken), CopyAsync(secure, plain, broken));
    }

    /// <summary>Copies one direction and propagates EOF as a half-close. An error also cancels the other direction.</summary>
    private static async Task CopyAsync(End from, End to, CancellationTokenSource broken)
    {
        try
        {
            await from.Stream.CopyToAsync(to.Stream, broken.Token);
            if (to.Stream is SslStream secure) await secure.SendCloseNotifyAsync();
            to.Socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception ex) when (ex is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
        {
            await broken.CancelAsync();
        }
    }

    /// <param name="Stream">The stream to read and write, which may be a TLS stream.</param>
    /// <param name="Socket">The underlying socket.</param>
    internal readonly record struct End(Stream Stream, Socket Socket);
}
