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
    public static ITcpSocket Wrap(Socket socket) => new Connected(socket);

    public ITcpListener Listen(EndPoint endPoint)
    {
        ProtocolType protocol = endPoint is IPEndPoint ? ProtocolType.Tcp : ProtocolType.Unspecified;
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, protocol);
        try
        {
            if (endPoint is IPEndPoint ip && ip.Address.Equals(IPAddress.IPv6Any)) socket.DualMode = true;
            socket.Bind(endPoint);
            socket.Listen(Backlog);
            return new Listener(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public async ValueTask<ITcpSocket> ConnectAsync(IPEndPoint endPoint, IPAddress? source, CancellationToken cancellation)
    {
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (source is not null) socket.Bind(new IPEndPoint(source, 0));
            await socket.ConnectAsync(endPoint, cancellation);
            SocketTuning.Apply(socket);
            return new Connected(socket);
        }
        catch (Exception ex)
        {
            bool isBound = source is null || socket.IsBound;
            socket.Dispose();
            if (isBound) throw;
            throw new IOException($"bind: {CloseReason.FromException(ex)}");
        }
    }

    public IDatagramEndpoint BindUdp(DatagramOptions options, ILogger logger) => DatagramEndpoint.Bind(options, logger);

    private sealed class Listener(Socket socket) : ITcpListener
    {
        public IPEndPoint LocalEndPoint { get; } = SocketTuning.Plain(socket.LocalEndPoint);

        public async ValueTask<ITcpSocket> AcceptAsync(CancellationToken cancellation) => Wrap(await socket.AcceptAsync(cancellation));

        public void Dispose() => socket.Dispose();
    }

    private sealed class Connected(Socket socket) : ITcpSocket
    {
        public INetwork Network => Instance;

        public IPEndPoint LocalEndPoint => SocketTuning.Plain(socket.LocalEndPoint);

        public IPEndPoint RemoteEndPoint => SocketTuning.Plain(socket.RemoteEndPoint);

        public Socket Native => socket;

        public Stream OpenStream(bool forTls) => forTls ? new SocketStream(socket) : new NetworkStream(socket, ownsSocket: true);

        public ValueTask<int> ReceiveAsync(Memory<byte> buffer, SocketFlags flags) => socket.ReceiveAsync(buffer, flags);

        public void Shutdown(SocketShutdown how) => socket.Shutdown(how);

        public void Abort() => socket.Close(0);

        public void Dispose() => socket.Dispose();
    }
}
