using System.Net.Sockets;
using Consul.Fast.Net.Datagrams;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Platform.Portable;

internal sealed class PortableSocketCalls : ISocketCalls
{
    public bool IsEdgeTriggered => false;

    public IDescriptorTable Descriptors { get; } = new UnlimitedTable();

    public ISocketEvents CreateEvents(int eventsMax) => new SelectEvents();

    public IDatagramEndpoint CreateEndpoint(Socket socket, DatagramOptions options, ILogger logger) =>
        new PortableDatagramEndpoint(socket, logger);

    public int GetReceiveBufferSize(Socket socket) => socket.ReceiveBufferSize;

    public void LimitUnsent(Socket socket, int bytes)
    {
        // .NET has no such option.
    }

    public SendProgress GetSendProgress(Socket socket) => default;

    private sealed class UnlimitedTable : IDescriptorTable
    {
        public int Limit => int.MaxValue;

        public int NextFree() => 0;
    }
}
