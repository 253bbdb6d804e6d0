using System.Net.Sockets;
using Consul.Fast.Net.Datagrams;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Platform.Linux;

internal sealed class LinuxSocketCalls : ISocketCalls
{
    private const int ProtocolTcp = 6;
    private const int TcpInfo = 11;
    private const int NotSentLowWater = 25;

    public bool IsEdgeTriggered => true;

    public IDescriptorTable Descriptors { get; } = new DescriptorTable();

    public ISocketEvents CreateEvents(int eventsMax) => new Epoll(eventsMax);

    public IDatagramEndpoint CreateEndpoint(Socket socket, DatagramOptions options, ILogger logger)
    {
        if (options.ReportsLocalAddress) PacketOrigin.Enable(socket);
        return options.Mode != DatagramMode.Portable && CanBatch(socket, logger)
            ? new BatchedDatagramEndpoint(socket, logger) { ReportsOrigin = options.ReportsLocalAddress }
            : new PortableDatagramEndpoint(socket, logger);
    }

    /// <summary>Linux reports twice the requested size; the other half is its own overhead.</summary>
    public int GetReceiveBufferSize(Socket socket) => socket.ReceiveBufferSize / 2;

    public void LimitUnsent(Socket socket, int bytes) =>
        socket.SetRawSocketOption(ProtocolTcp, NotSentLowWater, BitConverter.GetBytes(bytes));

    /// <summary>Reads <c>struct tcp_info</c>, which has these fields since Linux 4.19.</summary>
    public SendProgress GetSendProgress(Socket socket)
    {
        const int Acknowledged = 120, Unsent = 144, Sent = 200, Retransmitted = 208;
        Span<byte> info = stackalloc byte[Retransmitted + sizeof(long)];
        if (socket.GetRawSocketOption(ProtocolTcp, TcpInfo, info) < info.Length) return default;
        uint unsent = BitConverter.ToUInt32(info[Unsent..]);
        long written = BitConverter.ToInt64(info[Sent..]) - BitConverter.ToInt64(info[Retransmitted..]) + unsent;
        return new SendProgress(written, BitConverter.ToInt64(info[Acknowledged..]), HasUnsent: unsent > 0);
    }

    private static bool CanBatch(Socket socket, ILogger logger)
    {
        string? reason = NativeMessages.GetUnavailableReason(socket.SafeHandle);
        if (reason is not null) Log.DatagramBatchingUnavailable(logger, reason);
        return reason is null;
    }
}
