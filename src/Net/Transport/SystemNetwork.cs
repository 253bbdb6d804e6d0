using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.Datagrams;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Transport;

/// <summary>The operating system's network.</summary>
public sealed class SystemNetwork : INetwork
{
    /// <summary>The listen backlog. The kernel's cap (somaxconn) is usually lower.</summary>
    private const int Backlog = 4096;

    public static SystemNetwork Instance { get; } = new();

    public TimeProvider Time => TimeProvider.System;

    /// <summary>Takes ownership of a connected socket.</summary>
    public static ITcpSocket Wrap(Socket socket) => new SystemSocket(socket);

    public ITcpListener Listen(EndPoint endPoint)
    {
        ProtocolType protocol = endPoint is IPEndPoint ? ProtocolType.Tcp : ProtocolType.Unspecified;
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, protocol);
        try
        {
            if (endPoint is IPEndPoint ip && ip.Address.Equals(IPAddress.IPv6Any)) socket.DualMode = true;
            socket.Bind(endPoint);
            socket.Listen(Backlog);
            return new Listener(new SystemSocket(socket));
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public ValueTask<ITcpSocket> ConnectAsync(IPEndPoint endPoint, IPAddress? source, CancellationToken cancellation) =>
        ConnectAsync(endPoint, source, poller: null, cancellation);

    public async ValueTask<ITcpSocket> ConnectAsync(
        IPEndPoint endPoint, IPAddress? source, SocketPoller? poller, CancellationToken cancellation)
    {
        var socket = new SystemSocket(new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp));
        try
        {
            if (source is not null) socket.Native.Bind(new IPEndPoint(source, 0));
            socket.UsePoller(poller);
            await socket.ConnectAsync(endPoint, cancellation);
            SocketTuning.Apply(socket.Native);
            return socket;
        }
        catch (Exception ex)
        {
            bool isBound = source is null || socket.Native.IsBound;
            socket.Dispose();
            if (isBound) throw;
            throw new IOException($"bind: {CloseReason.FromException(ex)}");
        }
    }

    public IDatagramEndpoint BindUdp(DatagramOptions options, ILogger logger) => DatagramEndpoint.Bind(options, logger);

    private sealed class Listener(SystemSocket socket) : ITcpListener
    {
        public IPEndPoint LocalEndPoint { get; } = socket.LocalEndPoint;

        public async ValueTask<ITcpSocket> AcceptAsync(CancellationToken cancellation) => Wrap(await socket.AcceptAsync(cancellation));

        public void UsePoller(SocketPoller? poller) => socket.UsePoller(poller);

        public void Dispose() => socket.Dispose();
    }
}
