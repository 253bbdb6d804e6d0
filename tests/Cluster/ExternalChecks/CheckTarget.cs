using System.Net;
using System.Net.Sockets;

namespace Consul.Fast.Cluster.Tests.ExternalChecks;

/// <summary>A TCP port on loopback that can die and return. Checks dial real sockets, also in virtual time.</summary>
internal sealed class CheckTarget : IDisposable
{
    private TcpListener _listener;
    private int _connections;

    public CheckTarget()
    {
        (_listener = new TcpListener(Loopback.PrivateAddress(), 0)).Start();
        EndPoint = (IPEndPoint)_listener.LocalEndpoint;
    }

    public IPEndPoint EndPoint { get; }

    /// <summary>Returns the number of connections so far, and closes them.</summary>
    public int CountConnections()
    {
        for (; _listener.Pending(); _connections++) _listener.AcceptSocket().Dispose();
        return _connections;
    }

    public Task<Socket> AcceptAsync() => _listener.AcceptSocketAsync();

    public void Kill() => _listener.Stop();

    public void Revive() => (_listener = new TcpListener(EndPoint)).Start();

    public void Dispose() => _listener.Dispose();
}
