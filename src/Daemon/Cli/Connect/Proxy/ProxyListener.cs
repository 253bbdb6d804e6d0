using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Cli.Connect.Proxy;

/// <summary>Accepts connections and passes each to a handler, until cancelled.</summary>
internal sealed class ProxyListener(string name, ILogger logger) : IDisposable
{
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(100);

    private Socket? _socket;

    /// <summary>Starts listening. Returns an error message, or null on success.</summary>
    /// <param name="otherwise">The address to bind to if no host is specified.</param>
    public string? Listen(ProxyAddress bind, IPAddress otherwise)
    {
        IPAddress? address = otherwise;
        if (bind.Host == "localhost") address = IPAddress.Loopback;
        else if (bind.Host.Length > 0 && !IPAddress.TryParse(bind.Host, out address)) return $"listen tcp: {bind}: not an IP address";
        if (bind.Port is < 0 or > ushort.MaxValue) return $"listen tcp: address {bind.Port}: invalid port";
        var endPoint = new IPEndPoint(address, bind.Port);
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(endPoint);
            socket.Listen();
        }
        catch (SocketException ex)
        {
            socket.Dispose();
            return $"listen tcp {endPoint}: bind: {GoErrors.SystemText(ex.NativeErrorCode)}";
        }

        _socket = socket;
        ProxyLog.Listening(logger, name, socket.LocalEndPoint!.ToString()!);
        return null;
    }

    /// <param name="serve">Handles a connection until it closes. Must not throw.</param>
    public async Task RunAsync(Func<Socket, CancellationToken, Task> serve, CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                Socket client = await _socket!.AcceptAsync(cancellation);
                client.NoDelay = true;
                _ = serve(client, cancellation);
            }
            catch (SocketException ex)
            {
                // Usually too many open files. Back off while other connections close.
                ProxyLog.NotAccepted(logger, name, GoErrors.SystemText(ex.NativeErrorCode));
                await Task.Delay(s_retryInterval, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    public void Dispose() => _socket?.Dispose();
}
