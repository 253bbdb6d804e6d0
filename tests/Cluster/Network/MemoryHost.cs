using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Consul.Fast.Net.Datagrams;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Cluster.Tests;

/// <summary>The sockets of one agent process, from its start to its end. Thread safe.</summary>
internal sealed class MemoryHost(MemoryNetwork network, IPAddress address, TimeProvider time) : INetwork
{
    private const int FirstEphemeralPort = 32768;

    private readonly Dictionary<int, Listener> _listeners = [];
    private int _connections;
    private int _assignedPorts;

    public TimeProvider Time => time;

    public MemoryNetwork Network => network;

    /// <summary>Whether data for this host is held back.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Whether the process has ended. Its remaining code can no longer send or receive.</summary>
    public bool IsDead { get; private set; }

    internal HashSet<MemorySocket> Sockets { get; } = [];

    internal Dictionary<int, MemoryDatagramEndpoint> Endpoints { get; } = [];

    public ITcpListener Listen(EndPoint endPoint)
    {
        var requested = (IPEndPoint)endPoint;
        int port = requested.Port > 0 ? requested.Port : FirstEphemeralPort - Interlocked.Increment(ref _assignedPorts);
        var listener = new Listener(this, new IPEndPoint(requested.Address, port));
        IPAddress local = listener.LocalEndPoint.Address;
        lock (network.Gate)
        {
            if (!local.Equals(address) && !local.Equals(IPAddress.Any)) throw new SocketException((int)SocketError.AddressNotAvailable);
            if (!_listeners.TryAdd(listener.LocalEndPoint.Port, listener)) throw new SocketException((int)SocketError.AddressAlreadyInUse);
        }

        return listener;
    }

    public async ValueTask<ITcpSocket> ConnectAsync(IPEndPoint endPoint, IPAddress? source, CancellationToken cancellation)
    {
        var connected = new TaskCompletionSource<ITcpSocket>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (network.Gate)
        {
            if (IsDead) throw new SocketException((int)SocketError.NetworkDown);
            network.Send(new Link(address, endPoint.Address), () => Establish(endPoint, connected));
        }

        await using CancellationTokenRegistration registration = cancellation.Register(() =>
        {
            lock (network.Gate) connected.TrySetCanceled(cancellation);
        });
        return await connected.Task;
    }

    public IDatagramEndpoint BindUdp(DatagramOptions options, ILogger logger)
    {
        var endpoint = new MemoryDatagramEndpoint(this, options.LocalEndPoint);
        lock (network.Gate)
        {
            if (!Endpoints.TryAdd(options.LocalEndPoint.Port, endpoint)) throw new SocketException((int)SocketError.AddressAlreadyInUse);
        }

        return endpoint;
    }

    /// <summary>Closes all sockets, as the kernel does for a killed process.</summary>
    public void Kill()
    {
        lock (network.Gate)
        {
            (IsDead, IsPaused) = (true, false);
            _listeners.Clear();
            Endpoints.Clear();
            foreach (MemorySocket socket in Sockets.ToArray()) socket.Dispose();
            network.DeliverWaiting();
        }
    }

    private void Establish(IPEndPoint remote, TaskCompletionSource<ITcpSocket> connected)
    {
        if (connected.Task.IsCompleted) return;
        if (IsDead || network.IsRejected(address, remote) || network.FindHost(remote.Address) is not { } peer
            || !peer._listeners.TryGetValue(remote.Port, out Listener? listener))
        {
            connected.SetException(new SocketException((int)SocketError.ConnectionRefused));
            return;
        }

        var local = new IPEndPoint(address, FirstEphemeralPort + (_connections++ % FirstEphemeralPort));
        (MemorySocket near, MemorySocket far) = MemorySocket.CreatePair(this, local, peer, remote);
        listener.Backlog.Writer.TryWrite(far);
        connected.SetResult(near);
    }

    private sealed class Listener(MemoryHost host, IPEndPoint endPoint) : ITcpListener
    {
        public IPEndPoint LocalEndPoint => endPoint;

        public Channel<ITcpSocket> Backlog { get; } = Channel.CreateUnbounded<ITcpSocket>();

        public ValueTask<ITcpSocket> AcceptAsync(CancellationToken cancellation) => Backlog.Reader.ReadAsync(cancellation);

        public void Dispose()
        {
            lock (host.Network.Gate)
            {
                host._listeners.Remove(endPoint.Port);
                while (Backlog.Reader.TryRead(out ITcpSocket? socket)) socket.Abort();
                Backlog.Writer.TryComplete();
            }
        }
    }
}
