using System.Net;
using System.Net.Sockets;
using Consul.Fast.Net.Datagrams;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Tests.Transport;

/// <summary>The system's network, except that the first accepts of each listener fail with the given errors.</summary>
internal sealed class FailingAccepts(params SocketError[] errors) : INetwork
{
    public TimeProvider Time => TimeProvider.System;

    public ITcpListener Listen(EndPoint endPoint) => new Listener(SystemNetwork.Instance.Listen(endPoint), new Queue<SocketError>(errors));

    public ValueTask<ITcpSocket> ConnectAsync(IPEndPoint endPoint, IPAddress? source, CancellationToken cancellation) =>
        SystemNetwork.Instance.ConnectAsync(endPoint, source, cancellation);

    public IDatagramEndpoint BindUdp(DatagramOptions options, ILogger logger) => SystemNetwork.Instance.BindUdp(options, logger);

    private sealed class Listener(ITcpListener inner, Queue<SocketError> errors) : ITcpListener
    {
        public IPEndPoint LocalEndPoint => inner.LocalEndPoint;

        public ValueTask<ITcpSocket> AcceptAsync(CancellationToken cancellation) =>
            errors.TryDequeue(out SocketError error) ? throw new SocketException((int)error) : inner.AcceptAsync(cancellation);

        public void Dispose() => inner.Dispose();
    }
}
